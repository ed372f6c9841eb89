#pragma once

// Reads a subtree with pipelined requests. A walk is not a snapshot: each znode is read at its own moment.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <quorate/client.hpp>
#include <string>

namespace quorate::cli::znodes {

struct WalkOptions {
  bool with_data = false;
  bool with_acl = false;
  std::size_t max_depth = std::numeric_limits<std::size_t>::max();  // The root has depth 0.
  std::string skip{};                                               // A subtree to leave out.
};

struct Visited {
  std::string path{};
  std::size_t depth = 0;
  bool is_last = true;  // Of its siblings.
  zk::Stat stat{};
  zk::Data data{};
  zk::Acl acl{};
  std::optional<zk::Error> denied{};  // It may not be read. Only its place in the tree is known.
  bool is_container = false;          // Only a backup or the history shows these two.
  std::int64_t ttl_ms = 0;
};

using Visitor = std::function<zk::Result<void>(const Visited&)>;

// Visits parents before their children, and siblings in bytewise order. Znodes that are deleted meanwhile are left out,
// and reads are repeated after a broken connection. Errors: no_node (the root), those of `visit` and of the client.
[[nodiscard]] zk::Result<void> walk(zk::Client& client, const std::string& root, const WalkOptions& options,
                                    const Visitor& visit);

}  // namespace quorate::cli::znodes
