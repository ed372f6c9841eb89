#pragma once

namespace quorate::raft {

// A reference from one part of a Core to another part of the same Core.
//
// The model checker copies whole cores. With plain references, the parts of a copy would still use those of the
// original. Assigning to a PartRef leaves it unchanged, so assigning one Core to another copies only their state.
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
