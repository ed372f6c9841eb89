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

// Compares what servers and clients say about the past with the chronicle's model of the tree (H-701).
class HistoryChecker {
 public:
  HistoryChecker(Judges& judges, const Chronicle& chronicle);

  // After the chronicle has carried out the entry.
  void committed(const raft::Entry& entry, const Written& written);

  // A page as it leaves a server that has applied everything up to `applied`.
  void check_page(const wire::ChangesRequest& request, const zk::ChangePage& page, tree::CredentialsView credentials,
                  std::int64_t applied);
  // `changes` must be all changes that match the request from `start` to just before `end`, oldest first.
  void check_all(RuleId rule, const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                 zk::Position start, zk::Position end);
  // `subtree` must have the znodes, data, ACLs and kinds that `top` had at `zxid`, and no lower counter.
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
    bool has_place = true;  // The end of a session deletes in any order, and the first server to show it decides.
  };
  struct Entry {
    std::int64_t time = 0;
    std::int64_t session = 0;  // Of a client's request, else 0.
    bool is_cleanup = false;
    std::vector<Change> changes{};
  };
  [[nodiscard]] const Entry& entry(std::int64_t zxid) const { return entries_.at(static_cast<std::size_t>(zxid)); }
  // Null if there was no such znode.
  [[nodiscard]] const zk::ZnodeImage* image_at(const std::string& path, std::int64_t zxid) const;

 private:
  using Versions = std::map<std::int64_t, std::optional<zk::ZnodeImage>>;  // By the zxid from which each holds.

  void remember(const std::string& path);
  [[nodiscard]] bool is_true(const zk::Change& change);
  [[nodiscard]] bool has_true_images(const zk::Change& change) const;
  // Empty if `changes` has every matching change of the range.
  [[nodiscard]] std::string find_missing(const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                                         zk::Position start, zk::Position end) const;
  void check_changes(RuleId rule, const wire::ChangesRequest& request, std::span<const zk::Change> changes,
                     zk::Position start, zk::Position end);
  void check_start(const zk::ChangeQuery& query, const zk::ChangePage& page, std::int64_t applied);
  void check_erasures(const zk::ChangePage& page, std::int64_t applied);
  void check_permissions(const zk::Change& change, tree::CredentialsView credentials, std::int64_t applied);

  Judges& judges_;
  const Chronicle& chronicle_;
  std::vector<Entry> entries_;                     // By zxid.
  std::map<std::int64_t, std::int64_t> erasures_;  // The time before which the entry with this zxid erases.
  std::map<std::string, Versions> znodes_;
};

}  // namespace quorate::sim
