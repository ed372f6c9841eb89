#pragma once

namespace quorate {

// The base of a class that can be neither copied nor moved, because it owns a resource or others point to it.
class Immovable {
 public:
  Immovable(const Immovable&) = delete;
  Immovable& operator=(const Immovable&) = delete;

 protected:
  Immovable() = default;
  ~Immovable() = default;
};

}  // namespace quorate
