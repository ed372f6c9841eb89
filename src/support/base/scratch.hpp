#pragma once

// Support for containers that are filled and emptied in each iteration of an event loop.

#include <cstddef>

namespace quorate {

// Empties the container. It keeps its memory for reuse, unless it has grown unusually large.
template <class Container>
void clear_scratch(Container& container) {
  constexpr std::size_t kept_bytes = 4U << 20;
  if (container.capacity() * sizeof(typename Container::value_type) > kept_bytes) {
    Container().swap(container);
  } else {
    container.clear();
  }
}

}  // namespace quorate
