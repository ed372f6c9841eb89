#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "zookeeper/subtree/source.hpp"
#include "zookeeper/subtree/steps.hpp"

namespace quorate::subtree {

// Deletes the source of a move (U-403). Each znode is compared with its copy, and then deleted in a multi that fails if
// either has changed since. The multi checks their stats ("guards") if the server supports that, and otherwise only
// their versions. Znodes that other clients have deleted are skipped.
class SourceRemover : Machine<void> {
 public:
  // `copies[i]` describes the copy of `znodes[i]`, and `state` receives the progress. These three arguments must
  // outlive this object. Set `hides_copies` if the copies did not get their sources' ACLs, and so may be unreadable for
  // the session.
  SourceRemover(Context& context, std::span<const Source::Znode> znodes, std::span<const PlannedZnode> copies,
                bool hides_copies, MoveState& state)
      : Machine(context), znodes_(znodes), copies_(copies), hides_copies_(hides_copies), state_(state) {}

  // The next two methods fail with bad_version or not_empty if a znode has changed, or with an error of the client.
  // Checks that the source has not changed since it was read. Writes nothing.
  void check_unchanged(zk::Callback<void> done);
  // Deletes the source, and stops at the first failure. If `with_counters` is set and a source znode's sequence counter
  // has risen since it was copied, the copy's counter is raised to match.
  void remove(std::size_t request_bytes_max, bool with_counters, zk::Callback<void> done);

  // Returns the number of multis that remove() would send.
  [[nodiscard]] std::size_t requests(std::size_t request_bytes_max) const;
  // The source znodes that other clients deleted during the move. Their copies are kept.
  [[nodiscard]] const std::vector<std::string>& deleted_by_others() const { return deleted_by_others_; }

 private:
  struct Pair {
    std::size_t position = 0;
    std::optional<zk::Stat> source{};  // The source znode's current stat. Empty if that znode is gone.
    std::optional<zk::Stat> copy{};    // The copy's current stat. Empty if the copy is missing or unreadable.
    bool has_equal_copy = false;
  };

  // Batches are taken from the back of znodes_. Returns the start of the batch that ends at `end`, exclusive.
  [[nodiscard]] std::size_t batch_before(std::size_t end, std::size_t request_bytes_max) const;
  [[nodiscard]] zk::Result<void> compare(const Source::Znode& read, const zk::Stat& now);
  void next_batch();
  void read_batch();
  void read_pair(std::size_t index, zk::Callback<void> done);
  [[nodiscard]] zk::Result<Transaction> transaction_of_batch();
  void on_removed(const Transaction& sent, zk::Result<void> removed);

  const std::span<const Source::Znode> znodes_;
  const std::span<const PlannedZnode> copies_;
  const bool hides_copies_;
  MoveState& state_;
  std::size_t request_bytes_max_ = 0;
  bool with_counters_ = false;
  std::size_t remaining_ = 0;  // The number of znodes left for later batches.
  std::vector<Pair> batch_;    // The znodes to delete in the next multi, children first.
  int attempts_ = 0;  // The failed attempts to delete this batch. Reset when another client deletes one of its znodes.
  std::vector<std::string> deleted_by_others_;
};

// Fails with no_auth unless the session may delete all of `znodes`, which must outlive the call. It changes nothing.
void check_may_delete(Context& context, std::span<const Source::Znode> znodes, zk::Callback<void> done);

// Returns a check for a multi, which fails if the znode's data, ACL or children have changed since `stat` was read.
[[nodiscard]] client::Guard guard_of(std::string_view path, const zk::Stat& stat);

}  // namespace quorate::subtree
