#pragma once

// Holds a callable that runs once. It is stored in a buffer of fixed size, so it needs no allocation.

#include <array>
#include <cstddef>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

#include "support/base/generic/immovable.hpp"

namespace quorate::sim {

class Action : private Immovable {
 public:
  ~Action() { clear(); }

  // Stores `call`, and destroys any previous callable.
  template <class Call>
  void set(Call&& call) {
    using Stored = std::remove_cvref_t<Call>;
    static_assert(sizeof(Stored) <= bytes && alignof(Stored) <= alignof(std::max_align_t));
    clear();
    std::construct_at(static_cast<Stored*>(place()), std::forward<Call>(call));
    act_ = [](void* stored, Do what) {
      auto* held = std::launder(static_cast<Stored*>(stored));
      if (what == Do::run) {
        (*held)();
      }
      std::destroy_at(held);
    };
  }

  // Runs the callable and then destroys it. The callable must not call set() on this object.
  void run() {
    act_(place(), Do::run);
    act_ = nullptr;
  }
  void clear() {
    if (act_ != nullptr) {
      std::exchange(act_, nullptr)(place(), Do::destroy);
    }
  }

 private:
  static constexpr std::size_t bytes = 192;  // Large enough for a peer message with its sender and receiver.
  enum class Do : bool { destroy, run };

  void* place() { return bytes_.data(); }

  void (*act_)(void* stored, Do what) = nullptr;
  alignas(std::max_align_t) std::array<std::byte, bytes> bytes_{};
};

}  // namespace quorate::sim
