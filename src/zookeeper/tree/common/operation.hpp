#pragma once

// What requests ask of the tree. The protocol's code includes this instead of the whole tree.

#include <cstdint>
#include <string_view>
#include <variant>

#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::tree {

using Operation = std::variant<Create, Delete, SetData, SetAcl, Check, RaiseCounter>;

// The outcome of one operation. `path` is valid until the next call that changes the tree.
struct OperationResult {
  Status status = Status::ok;
  bool is_no_op = false;  // A conditional create or delete that succeeded without changing anything.
  std::string_view path;  // The created path, including any sequence number.
  Stat stat;              // The znode's Stat right after a create, setData or setACL.
};

// The kinds of watch that requests can set (protocol 7.1). Setting the same (watcher, path, kind) again changes
// nothing.
enum class WatchKind : std::uint8_t {
  data,                  // getData, exists, setWatches data and exist lists: one-shot, data registry.
  child,                 // getChildren(2), setWatches child list: one-shot, child registry.
  persistent,            // addWatch mode 0: both registries, re-arms itself.
  persistent_recursive,  // addWatch mode 1: data registry, the path and everything below it.
};

// The watch type in checkWatches and removeWatches requests, with its wire values (protocol 3.11).
enum class WatcherType : std::int32_t { children = 1, data = 2, any = 3, persistent = 4, persistent_recursive = 5 };

}  // namespace quorate::tree
