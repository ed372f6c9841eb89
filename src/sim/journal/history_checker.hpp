#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <quorate/changes.hpp>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "history/net_changes.hpp"
#include "sim/zookeeper/chronicle.hpp"
#include "wire/zookeeper/client/changes.hpp"

namespace quorate::sim {

// Compares the history that servers and clients report with Chronicle, the reference model of the tree (H-701).
class HistoryChecker {
 public:
  HistoryChecker(Judges& judges, const Chronicle& chronicle);

  // Call it after Chronicle has applied the entry.
  void committed(const raft::Entry& entry, const Written& written);

  // Checks a page that a server is about to send. The server has applied everything up to `applied`.
  void check_page(const wire::ChangesRequest& request, const zk::ChangePage& page, tree::CredentialsView credentials,
                  std::int64_t applied);
  // `changes` must be all changes that match the request from `start` to just before `end`, oldest first.
  void check_all(RuleId rule, const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                 zk::Position start, zk::Position end);
  // `subtree` must have the znodes, data, ACLs and kinds that `top` had at `zxid`. Its sequence counters may be higher.
  void check_subtree(RuleId rule, const history::Subtree& subtree, const std::string& top, std::int64_t zxid);

  [[nodiscard]] std::int64_t last() const { return static_cast<std::int64_t>(entries_.size()) - 1; }
  [[nodiscard]] std::int64_t time_of(std::int64_t zxid) const { return entry(zxid).time; }
  [[nodiscard]] history::Subtree subtree_at(const std::string& top, std::int64_t zxid) const;
  // The zxid of the newest change within `top`, or 0.
  [[nodiscard]] std::int64_t last_change(std::string_view top) const;
  // Whether a server has deleted a container or a TTL znode within `top` after `zxid`.
  [[nodiscard]] bool has_cleaned_up(std::string_view top, std::int64_t zxid) const;

  struct Change {
    zk::ChangeType type{};
    std::string path{};
    // Whether the change's position within its entry is known. The end of a session deletes its ephemerals in any
    // order, so the first server that reports them fixes the order.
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
  using Versions = std::map<std::int64_t, std::optional<zk::ZnodeImage>>;  // Keyed by each version's first zxid.

  void remember(const std::string& path);
  [[nodiscard]] bool is_true(const zk::Change& change);
  [[nodiscard]] bool has_true_images(const zk::Change& change) const;
  // Describes the first matching change in the range that `changes` lacks. Returns an empty string if none is missing.
  [[nodiscard]] std::string find_missing(const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                                         zk::Position start, zk::Position end) const;
  void check_changes(RuleId rule, const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                     zk::Position start, zk::Position end);
  void check_start(const zk::ChangeQuery& query, const zk::ChangePage& page, std::int64_t applied);
  void check_erasures(const zk::ChangePage& page, std::int64_t applied);
  void check_permissions(const zk::Change& change, tree::CredentialsView credentials, std::int64_t applied);

  Judges& judges_;
  const Chronicle& chronicle_;
  std::vector<Entry> entries_;                     // Indexed by zxid.
  std::map<std::int64_t, std::int64_t> erasures_;  // Maps the zxid of each erasure to its cutoff time.
  std::map<std::string, Versions> znodes_;
};

}  // namespace quorate::sim
