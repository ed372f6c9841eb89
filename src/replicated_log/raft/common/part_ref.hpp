#pragma once

namespace quorate::raft {

// A reference from one component of a Core to another component of the same Core.
//
// The model checker copies whole cores. With plain references, the components of a copy would still refer to those of
// the original. Assigning to a PartRef does nothing, so assigning one Core to another copies only the state.
template <class Part>
class PartRef {
 public:
  PartRef(Part& part) : part_(&part) {}
  PartRef(const PartRef&) = delete;
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): it assigns nothing.
  PartRef& operator=(const PartRef& /*other*/) noexcept { return *this; }

  Part* operator->() { return part_; }
  const Part* operator->() const { return part_; }
  Part& operator*() { return *part_; }
  const Part& operator*() const { return *part_; }

 private:
  Part* part_;
};

}  // namespace quorate::raft
