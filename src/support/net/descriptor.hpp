#pragma once

// Owns a file descriptor, and closes it on destruction.

#include <cstddef>
#include <utility>

#include "support/base/result.hpp"

namespace quorate::net {

class Descriptor {
 public:
  Descriptor() = default;
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor() { reset(); }

  void reset();
  [[nodiscard]] int number() const { return number_; }
  [[nodiscard]] bool is_open() const { return number_ >= 0; }

 private:
  int number_ = -1;
};

// Raises this process's limit of open descriptors to the hard limit. Returns the resulting limit.
std::size_t raise_descriptor_limit();

// Converts an errno value to an Error with the matching code and the message "<what>: <system message>".
Error system_error(const char* what, int error_number);

}  // namespace quorate::net
