#pragma once

// The consumer of kazoo's LockingQueue at path P. It claims an item by creating an ephemeral znode with the item's name
// below P/taken, and completes it by deleting the claim and the item in one multi (T-16). All claims of an item have
// the same path, so a claim is ours only if our session owns it and it holds this attempt's token (T-05).
//
// With `max_attempts` or a retry delay, the multi that claims an item also rewrites its data. The item's version thus
// counts the claims, including those of consumers that died.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "support/base/text.hpp"
#include "zookeeper/client/recipes/locks/tenure.hpp"
#include "zookeeper/client/recipes/locks/ticket.hpp"
#include "zookeeper/client/recipes/queues/retry_schedule.hpp"

namespace quorate::client::recipes {

// The internal form of zk::QueueItem, which uses the session's clock.
struct ClaimedItem {
  std::string name{};
  std::string data{};
  std::uint32_t attempt = 0;
  Hold claim{};
};

// Implements the consuming methods of zk::Queue. invalid_state and bad_arguments are reported synchronously.
class QueueConsumer {
 public:
  QueueConsumer(Session& session, std::string path, std::uint32_t max_attempts = 0, HoldEvents events = {},
                RetryDelay delay = {});
  ~QueueConsumer() { remove_claim({}); }

  // With Blocking::no, `done` gets nullopt if no item is free.
  void take(Blocking blocking, zk::Callback<std::optional<ClaimedItem>> done);
  void complete(std::vector<zk::Op> also, zk::Callback<void> done);
  // Ends a pending take() or complete() with this error, at once. Does nothing if there is none.
  void give_up(const zk::Error& error);
  // Gives up the claim, and fails a pending take() or complete() with `cancelled` at once. See remove_in_background()
  // for `done`.
  void release(zk::Callback<void> done = {});
  [[nodiscard]] std::optional<Hold> held() const { return tenure_.held(); }

 private:
  void start();
  void look(bool watches);
  void list_items(bool watches);
  void choose(std::vector<std::string> items, std::vector<std::string> claims, bool watches);
  [[nodiscard]] std::optional<MonoTime> skip_delayed();
  void try_next();
  void try_counted();
  void claim(zk::Op guard);
  void set_aside(const zk::Data& item);
  void postpone(std::int32_t attempt);
  void refused(const zk::Error& error, bool lacks_parent);
  void read_claimed();
  void fail_take(const zk::Error& error);
  void end_take(zk::Result<std::optional<ClaimedItem>> result);

  void delete_both();
  void check_then_delete();
  void fail_complete(zk::Error error);

  void end_calls(zk::Error error, zk::Callback<void> removed);
  void remove_claim(zk::Callback<void> done);
  [[nodiscard]] bool is_last(std::int64_t attempt) const { return max_attempts_ != 0 && attempt >= max_attempts_; }
  [[nodiscard]] std::string item_path() const { return child_path(entries_, item_.name); }
  [[nodiscard]] std::string claim_path() const { return child_path(taken_, item_.name); }
  [[nodiscard]] Retrier calls() { return Retrier(scope_, session_id_); }

  std::string path_;
  std::string entries_;
  std::string taken_;
  std::string failed_;
  std::uint32_t max_attempts_;
  RetrySchedule retries_;

  Blocking blocking_ = Blocking::yes;
  zk::Callback<std::optional<ClaimedItem>> on_taken_;
  zk::Callback<void> on_completed_;
  std::deque<std::string> candidates_;  // The items that were unclaimed at the last listing, in queue order.
  bool has_backlog_ = false;            // The last listing was long, so the candidates are kept for the next take().
  std::int64_t session_id_ = 0;
  ClaimedItem item_;
  std::string token_;  // The claim's data. Empty if no claim of this object can exist.
  bool is_granted_ = false;
  std::vector<zk::Op> also_;
  bool may_be_completed_ = false;  // A multi of complete() got no reply.
  std::uint32_t tries_ = 0;        // The number of writes whose reply was lost, for the backoff.
  Tenure tenure_;
  Scope scope_;
};

}  // namespace quorate::client::recipes
