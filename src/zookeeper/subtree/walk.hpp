#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <list>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <vector>

#include "zookeeper/subtree/context.hpp"

namespace quorate::subtree {

struct WalkOptions {
  bool with_data = false;
  bool with_acl = false;                                            // Also read each ACL. Requires with_data.
  std::size_t max_depth = std::numeric_limits<std::size_t>::max();  // The root has depth 0.
  std::string skip{};                                               // A subtree to leave out.
  bool is_sample = false;  // Visit only the first few hundred children of each znode.
};

struct Visited {
  std::string path{};
  std::size_t depth = 0;
  bool is_last = true;  // Whether it is the last of its siblings.
  zk::Stat stat{};
  zk::Data data{};
  zk::Acl acl{};
  // The error, if the session may not read the znode. In that case only `path`, `depth` and `is_last` are valid.
  std::optional<zk::Error> denied{};
  // `is_container` and `ttl_ms` are valid only if WalkOptions::with_data and Context::knows_kinds() are both true.
  bool is_container = false;
  std::int64_t ttl_ms = 0;
  std::int64_t wide_counter = 0;  // As in client::WholeZnode.

  // The sequence counter, if the server counts children as ZooKeeper does (KE-801).
  [[nodiscard]] std::int64_t counter() const;
};

// Converts `znode` to a ZnodeImage. The data and the ACL are moved out of `znode`.
[[nodiscard]] zk::ZnodeImage take_image(Visited& znode);
// The reverse, for a znode with this many children. The stat has no pzxid.
[[nodiscard]] Visited visited_of(const std::string& path, zk::ZnodeImage image, std::int32_t children);

// Reads a subtree with pipelined requests: parents before their children, and siblings in bytewise order. A walk is
// not a snapshot. Each znode is read at its own moment, and those that are deleted meanwhile are left out.
class Walk : Machine<std::vector<Visited>> {
 public:
  // A visitor returns false to end the walk early.
  using Visitor = std::function<zk::Result<bool>(Visited&)>;

  Walk(Context& context, const std::string& root, WalkOptions options);

  // Passes `done` the next znodes, or an empty vector at the end. Fails with no_node if the root is missing, or with an
  // error of the client.
  void next(zk::Callback<std::vector<Visited>> done);
  // Passes all remaining znodes to `visit`. Fails with an error of next() or of `visit`.
  void visit_all(Visitor visit, zk::Callback<void> done);
  // Whether some children were left out because of WalkOptions::is_sample.
  [[nodiscard]] bool has_sampled() const { return has_sampled_; }

 private:
  struct Entry {
    std::string path{};
    std::size_t depth = 0;
    bool is_last = true;
    std::unique_ptr<Visited> read{};  // The result of reading the znode. Null until the read has started.
  };
  using Position = std::list<Entry>::iterator;
  struct Listing;

  void read_round();
  void read_entry(Position position, zk::Callback<void> done);
  void list_children(const std::shared_ptr<Listing>& listing);
  zk::Result<void> take_entry(Position position, const zk::Result<void>& result);
  void hand_over();

  const WalkOptions options_;
  // The znodes that were discovered but not yet passed to the caller, in visiting order. read_round() reads a batch of
  // unread znodes from the front, and inserts each znode's children right after it.
  std::list<Entry> queue_;
  std::vector<Position> round_;
  std::size_t held_znodes_ = 0;  // The number of znodes that were read but not yet passed to the caller.
  std::size_t held_bytes_ = 0;
  bool has_sampled_ = false;
};

}  // namespace quorate::subtree
