#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "history/pages.hpp"

namespace quorate::history {

// The details of a change that are needed to tell which command it belongs to.
struct Footprint {
  std::string path{};
  zk::ChangeType type{};
  bool is_ephemeral = false;
  std::int32_t data_length = 0;    // The length after the change or, for a delete, before it.
  std::uint64_t acl_checksum = 0;  // For an ACL change, the checksum of the new ACL.
};

struct Transaction {
  std::int64_t zxid = 0;
  std::int64_t time_ms = 0;
  std::optional<std::int64_t> session{};  // Empty if an ACL hides the author.
  bool shows_all_authors = false;         // The author is visible in every one of the changes.
  std::vector<Footprint> changes{};

  // Whether all changes have this type, ignoring raised counters.
  [[nodiscard]] bool is_all(zk::ChangeType type) const;
  // Whether the transaction is close to the size limit of a request. If so, the command that sent it may have continued
  // in another transaction.
  [[nodiscard]] bool is_full() const;
  [[nodiscard]] bool may_be_of(std::optional<std::int64_t> other) const {
    return !session || !other || session == other;
  }
  // The root of the smallest subtree that contains all changes, ignoring raised counters.
  [[nodiscard]] std::string_view top() const;
};

// The transactions that one session made shortly before and after a given transaction, and that could therefore belong
// to the same command (H-508). A burst also includes transactions with a hidden author, and nearby deletes of other
// sessions.
struct Burst {
  std::optional<std::int64_t> session{};   // Empty if an ACL hides the author.
  std::deque<Transaction> transactions{};  // Oldest first.
  bool is_cut_off = false;                 // Reading stopped at a gap or a limit, so the burst may be incomplete.
  bool is_clipped = false;  // Reading stopped because the session kept making small writes, as applications do.
  bool has_hidden = false;  // An ACL or history.exclude hides some changes in the burst's time range.
};

// Reads bursts from the history of the whole tree, without values.
class BurstReader {
 public:
  // The reader examines at most `changes_max` changes in total, over all bursts.
  BurstReader(PageSource pages, std::size_t changes_max) : pages_(std::move(pages)), changes_left_(changes_max) {}

  // Reads the burst around transaction `zxid`. Fails with bad_arguments unless that is a client's request that changed
  // a znode at or below `path`. Other errors are history_gap, limit_reached and those of the PageSource.
  [[nodiscard]] zk::Result<Burst> read(const std::string& path, std::int64_t zxid);
  // Like read(), but the burst has only the transaction `zxid`.
  [[nodiscard]] zk::Result<Burst> read_one(const std::string& path, std::int64_t zxid);
  // Deducts `changes` from the `changes_max` budget, for work done outside this class. Returns whether any budget is
  // left.
  bool spend(std::size_t changes);

 private:
  class Direction;

  // Reads transaction `zxid` into `burst`. An ACL may hide it from a query for "/", so this tries each path from the
  // root down to `path`. Returns the first path whose history shows the transaction.
  [[nodiscard]] zk::Result<std::string> read_anchor(const std::string& path, std::int64_t zxid, Burst& burst);
  [[nodiscard]] zk::Result<std::vector<zk::Change>> read_transaction(const std::string& top, std::int64_t zxid,
                                                                     Burst& burst);
  [[nodiscard]] zk::Result<void> extend(const std::string& top, bool is_backwards, Burst& burst);

  PageSource pages_;
  std::size_t changes_left_;
};

}  // namespace quorate::history
