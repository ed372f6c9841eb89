#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <quorate/changes.hpp>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/zookeeper/chronicle.hpp"
#include "zookeeper/history/net_changes.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::sim {

// Compares the history that servers and clients report with Chronicle, the reference model of the tree (H-701).
class HistoryChecker {
 public:
  HistoryChecker(Judges& judges, const Chronicle& chronicle);

  // Records the changes of a committed entry. The reference model must already have applied the entry.
  void committed(const raft::Entry& entry, const Written& written);

  // Checks a page of changes that a server is about to send. `applied` is the last zxid that the server has applied.
  void check_page(const wire::ChangesRequest& request, const zk::ChangePage& page, tree::CredentialsView credentials,
                  std::int64_t applied);
  // Checks that a page for a remote client without a login shows nothing that was removed up to the zxid `arrival`.
  void check_stranger(const zk::ChangePage& page, std::int64_t arrival);
  // Checks that `changes` holds exactly the changes in [start, end) that match the request, oldest first.
  void check_all(RuleId rule, const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                 zk::Position start, zk::Position end);
  // Checks that `subtree` equals the subtree at the path `top` as of `zxid`, in znodes, data, ACLs and kinds. Only the
  // sequence counters in `subtree` may be higher.
  void check_subtree(RuleId rule, const history::Subtree& subtree, const std::string& top, std::int64_t zxid);

  [[nodiscard]] std::int64_t last() const { return static_cast<std::int64_t>(entries_.size()) - 1; }
  // Returns the zxid of the newest committed erasure, or 0 if there is none.
  [[nodiscard]] std::int64_t last_erasure() const { return erasures_.empty() ? 0 : erasures_.rbegin()->first; }
  [[nodiscard]] std::int64_t time_of(std::int64_t zxid) const { return entry(zxid).time; }
  [[nodiscard]] history::Subtree subtree_at(const std::string& top, std::int64_t zxid) const;
  // Returns the zxid of the newest change in the subtree at `top`, or 0 if there is none.
  [[nodiscard]] std::int64_t last_change(std::string_view top) const;
  // Whether a server has deleted a container or a TTL znode within `top` after `zxid`.
  [[nodiscard]] bool has_cleaned_up(std::string_view top, std::int64_t zxid) const;

  struct Change {
    zk::ChangeType type{};
    std::string path{};
    // Whether the change's position within its entry is known. When a session ends, its ephemerals may be deleted in
    // any order, so the checker adopts the order from the first server that reports these deletes.
    bool has_place = true;
  };
  struct Entry {
    std::int64_t time = 0;
    std::int64_t session = 0;  // The session of a client's request, or 0 for other entries.
    bool is_cleanup = false;
    std::vector<Change> changes{};
  };
  [[nodiscard]] const Entry& entry(std::int64_t zxid) const { return entries_.at(static_cast<std::size_t>(zxid)); }
  // Returns the znode as of `zxid`, or null if it did not exist then.
  [[nodiscard]] const zk::ZnodeImage* image_at(const std::string& path, std::int64_t zxid) const;

 private:
  // The versions of one znode, keyed by the zxid at which each version began.
  using Versions = std::map<std::int64_t, std::optional<zk::ZnodeImage>>;

  void remember(const std::string& path);
  [[nodiscard]] bool is_true(const zk::Change& change);
  [[nodiscard]] bool has_true_images(const zk::Change& change) const;
  // Describes the first change in [start, end) that matches the request but is missing from `changes`. Returns an empty
  // string if none is missing.
  [[nodiscard]] std::string find_missing(const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                                         zk::Position start, zk::Position end) const;
  void check_changes(RuleId rule, const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                     zk::Position start, zk::Position end);
  void check_start(const zk::ChangeQuery& query, const zk::ChangePage& page, std::int64_t applied);
  void check_erasures(const zk::ChangePage& page, std::int64_t applied);
  void check_permissions(const zk::Change& change, tree::CredentialsView credentials, std::int64_t applied);

  Judges& judges_;
  const Chronicle& chronicle_;
  std::vector<Entry> entries_;  // Indexed by zxid.
  // The requests to erase history. Maps the zxid of each request to the time before which it erases changes.
  std::map<std::int64_t, std::int64_t> erasures_;
  std::map<std::string, Versions> znodes_;
};

}  // namespace quorate::sim
