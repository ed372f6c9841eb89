#pragma once

// A work queue with redelivery, shared with kazoo's LockingQueue. A consumer claims an item, works, and completes it.
// If it dies first, the item goes to another consumer, so every item is delivered at least once.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <quorate/client.hpp>
#include <quorate/holding.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::zk {

struct QueueOptions {
  // An item that was claimed this often without being completed is moved to the queue at PATH/failed. Only claims by
  // consumers that set this option or retry_delay are counted. 0: an item keeps its place for good.
  std::uint32_t max_attempts = 0;
  HolderCallbacks callbacks{};  // For the claim.
  // After a claim has ended without complete(), the item is skipped for this long, and the items behind it go first.
  // The delay doubles with each attempt. Consumers without this option do not wait. 0: an item is retried at once.
  Duration retry_delay{0};
  // The delay stops growing here. take() fails with bad_arguments unless this is between retry_delay and 7 days.
  Duration max_retry_delay{300'000};
};

struct QueueItem {
  std::string name{};  // Such as "entry-100-0000000007".
  std::string data{};
  std::uint32_t attempt = 0;  // 1 for the first claim; 0 without QueueOptions::max_attempts and retry_delay.
  // The next claim of this item has the same path, so Grant::check() fences only together with Grant::session_id.
  Grant claim{};
};

// A producer, a consumer, or both. One object holds one claim at a time. Methods may be called from any thread, and a
// timeout of 0 means Options::call_timeout. Besides the errors named, each can fail with deadline_exceeded,
// session_expired, closed, no_auth and bad_arguments.
class Queue {
 public:
  static constexpr std::uint32_t default_priority = 100;

  Queue(Client& client, std::string path, QueueOptions options = {});
  Queue(Queue&& other) noexcept;
  Queue& operator=(Queue&& other) noexcept;
  ~Queue();  // Releases without waiting. No callback runs after it has returned.

  // Adds an item and returns its name. Items are taken by priority (0 to 999, lowest first), then in order of arrival.
  // An item is never added twice: if the reply is lost, the error has Outcome::unknown.
  // Errors: limit_reached (the sequence numbers are used up).
  Result<std::string> put(std::string_view data, std::uint32_t priority = default_priority,
                          Duration timeout = Duration(0));
  // Returns the operation that adds an item, for Client::multi() or complete(). The item is then added if and only if
  // the other operations take effect, and its name ends OpResult::path. This call adds no item, but creates the queue's
  // path and checks its sequence numbers, so make it for each item. Errors: those of put(), all with not_executed.
  [[nodiscard]] Result<Op> prepare_put(std::string_view data, std::uint32_t priority = default_priority,
                                       Duration timeout = Duration(0));

  // Waits for an item that nobody has claimed, and claims it. Errors: invalid_state (waiting, or the last item was
  // neither completed nor released), cancelled (by release()), reply_too_large (the list of items exceeds
  // Options::max_reply_bytes). An item is skipped while its retry delay lasts.
  Result<QueueItem> take(Duration timeout = forever);
  // The same, but returns nullopt if there is no such item.
  Result<std::optional<QueueItem>> try_take(Duration timeout = Duration(0));
  // take() without a timeout and without blocking. `done` runs on the callback thread. Errors: forked.
  Result<void> take_async(Callback<QueueItem> done);

  // Deletes the item and its claim in one multi, together with `also`, which thus takes effect exactly once for an
  // item. It succeeds even after on_lost if the claim is still there. Whatever the result, the claim is given up.
  // Errors: invalid_state (no item), lost (the claim is gone; see Error::outcome), that of an operation in `also`.
  Result<void> complete(const std::vector<Op>& also = {}, Duration timeout = Duration(0));
  // Gives up the claim, so that the item keeps its place, or ends a take(). Does nothing if there is neither.
  // It starts the item's retry delay.
  Result<void> release(Duration timeout = Duration(0));

  // The claim with its present deadline; nullopt if there is none or it is lost.
  [[nodiscard]] std::optional<Grant> held() const;
  // The number of items, claimed and delayed ones included.
  Result<std::size_t> size(Duration timeout = Duration(0));

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk
