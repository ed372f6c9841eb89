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

// What is kept of a change in order to tell which command it belongs to.
struct Footprint {
  std::string path{};
  zk::ChangeType type{};
  bool is_ephemeral = false;
  std::int32_t data_length = 0;    // Afterwards, or of a znode that it deletes.
  std::uint64_t acl_checksum = 0;  // Of a new ACL.
};

struct Transaction {
  std::int64_t zxid = 0;
  std::int64_t time_ms = 0;
  std::optional<std::int64_t> session{};  // Empty: an ACL hides whose it is.
  bool shows_all_authors = false;         // Each of its changes names that session.
  std::vector<Footprint> changes{};

  // Raised counters aside, it has changes of this type only.
  [[nodiscard]] bool is_all(zk::ChangeType type) const;
  // It is about as large as a request can be, so a command may have had to go on in another one.
  [[nodiscard]] bool is_full() const;
  [[nodiscard]] bool may_be_of(std::optional<std::int64_t> other) const {
    return !session || !other || session == other;
  }
  // The lowest path that its changes are within, raised counters aside.
  [[nodiscard]] std::string_view top() const;
};

// One session's transactions around a given one, as far as they follow each other closely and could be the requests of
// one command (H-508). It also has the transactions whose author is hidden, and other sessions' deletes nearby.
struct Burst {
  std::optional<std::int64_t> session{};   // Empty: an ACL hides it.
  std::deque<Transaction> transactions{};  // Oldest first.
  bool is_cut_off = false;                 // A gap or a limit has ended it, and it may go on there.
  bool is_clipped = false;                 // It goes on with small writes, as applications make them.
  bool has_hidden = false;                 // Some changes of that time are hidden from the reader.
};

// Reads bursts from the history of the whole tree, without values.
class BurstReader {
 public:
  // It looks at `changes_max` changes at most, for all its bursts together.
  BurstReader(PageSource pages, std::size_t changes_max) : pages_(std::move(pages)), changes_left_(changes_max) {}

  // The transaction `zxid` has changed a znode at or below `path`. Errors: bad_arguments if it has not, or was no
  // client's request; history_gap; limit_reached; those of the pages.
  [[nodiscard]] zk::Result<Burst> read(const std::string& path, std::int64_t zxid);
  // The same, but the burst has only that transaction.
  [[nodiscard]] zk::Result<Burst> read_one(const std::string& path, std::int64_t zxid);
  // Counts other work against the limit, and returns whether that leaves any.
  bool spend(std::size_t changes);

 private:
  class Direction;

  // Finds the transaction at the highest ancestor of `path` whose history shows it, and returns that ancestor.
  [[nodiscard]] zk::Result<std::string> read_anchor(const std::string& path, std::int64_t zxid, Burst& burst);
  [[nodiscard]] zk::Result<std::vector<zk::Change>> read_transaction(const std::string& top, std::int64_t zxid,
                                                                     Burst& burst);
  [[nodiscard]] zk::Result<void> extend(const std::string& top, bool is_backwards, Burst& burst);

  PageSource pages_;
  std::size_t changes_left_;
};

}  // namespace quorate::history
