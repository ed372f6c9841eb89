#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <vector>

#include "zookeeper/history/net_changes.hpp"
#include "zookeeper/subtree/walk.hpp"

namespace quorate::subtree {

struct SnapshotOptions {
  bool with_acl = true;
  std::size_t max_depth = SIZE_MAX;  // This and `skip` are as in WalkOptions.
  std::string skip{};
  std::size_t znodes_max = SIZE_MAX;
  std::size_t bytes_max = SIZE_MAX;  // The limit on the total size of paths, values and ACLs.
  // The user accepts znodes from different moments. They are then passed on as they arrive, and not held in memory.
  bool allows_inconsistent = false;
};

// Reads a subtree with its data as it was at one moment during the read (U-407). It walks the subtree into memory, and
// takes back what the history shows to have changed meanwhile. Where no history can tell, it compares every znode's
// stat once more, and starts again if one differs. No znode is passed on before all are known to belong to one state.
class Snapshot : Machine<std::vector<Visited>> {
 public:
  Snapshot(Context& context, std::string root, SnapshotOptions options);

  // Like Walk::next(), but the znodes lack `is_last`, and those from the history lack a pzxid. Further errors: no_auth
  // for an unreadable znode, limit_reached, and bad_version with Cause::keeps_changing.
  void next(zk::Callback<std::vector<Visited>> done);
  // A zxid at which the subtree had this state. It is valid once next() has succeeded, without allows_inconsistent.
  [[nodiscard]] std::int64_t zxid() const { return zxid_; }

 private:
  // What is kept of a Visited, in half of its size. Neighbors mostly have the same ACL, and then share it.
  struct Held {
    std::string path{};
    std::string data{};
    std::shared_ptr<const zk::Acl> acl{};
    zk::Stat stat{};
    std::int64_t ttl_ms = 0;
    std::int64_t wide_counter = 0;
    bool is_null = false;
    bool is_container = false;
  };

  void begin_attempt();
  void read_more();
  [[nodiscard]] zk::Result<void> admit(const Visited& znode);
  void hold(Visited znode);
  [[nodiscard]] Visited release_first();
  [[nodiscard]] std::size_t depth_of(const std::string& path) const;
  void settle();
  void read_changes(zk::Position from, std::int64_t through);
  void rewind();
  void count_children();
  void compare_stats();
  void retry();
  void hand_over();

  const std::string root_;
  const SnapshotOptions options_;
  std::optional<Walk> walk_;
  std::deque<Held> held_;  // In the order of a walk.
  std::size_t znodes_ = 0;
  std::size_t bytes_ = 0;
  history::NetChanges changes_;
  std::int64_t session_ = 0;  // The session in which the attempt began.
  std::int64_t zxid_ = 0;
  std::uint32_t attempts_ = 0;
  MonoTime began_{};
  std::string changed_;          // A znode that the attempt has found changed.
  std::string lack_of_history_;  // Why the history was of no use.
  bool is_settled_ = false;
};

}  // namespace quorate::subtree
