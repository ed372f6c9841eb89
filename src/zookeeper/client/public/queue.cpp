#include <quorate/queue.hpp>
#include <utility>

#include "zookeeper/client/public/holding.hpp"
#include "zookeeper/client/recipes/queues/queue_consumer.hpp"
#include "zookeeper/client/recipes/queues/queue_producer.hpp"

namespace quorate::zk {
namespace {

using TakenItem = std::optional<client::recipes::ClaimedItem>;

QueueItem to_queue_item(client::recipes::ClaimedItem item) {
  return {.name = std::move(item.name),
          .data = std::move(item.data),
          .attempt = item.attempt,
          .claim = client::to_grant(item.claim)};
}

}  // namespace

struct Queue::Impl {
  using Consumer = client::recipes::QueueConsumer;

  Impl(Client& owner, std::string queue_path, QueueOptions options)
      : path(std::move(queue_path)),
        producer(path),
        consumer(owner, [&](client::Session& session, const client::Deliverer& deliver) {
          const client::recipes::RetryDelay delay{.first = options.retry_delay, .longest = options.max_retry_delay};
          return std::make_unique<Consumer>(session, path, options.max_attempts,
                                            client::to_hold_events(std::move(options.callbacks), deliver), delay);
        }) {}

  [[nodiscard]] Result<TakenItem> take(client::recipes::Blocking blocking, Duration timeout) const {
    return consumer.wait<TakenItem>(
        timeout,
        [blocking](Consumer& queue, client::Finish<TakenItem> finish) { queue.take(blocking, std::move(finish)); },
        [this](Consumer& queue) { queue.give_up(client::wait_timed_out(path, "an item")); });
  }

  std::string path;
  client::recipes::QueueProducer producer;  // Used on the I/O thread only.
  client::Hosted<Consumer> consumer;
};

Queue::Queue(Client& client, std::string path, QueueOptions options)
    : impl_(std::make_unique<Impl>(client, std::move(path), std::move(options))) {}
Queue::Queue(Queue&& other) noexcept = default;
Queue& Queue::operator=(Queue&& other) noexcept = default;
Queue::~Queue() = default;

Result<std::string> Queue::put(std::string_view data, std::uint32_t priority, Duration timeout) {
  return client::wait_in_scope<std::string>(
      impl_->consumer.runtime(), timeout, client::wait_timed_out(impl_->path, "the server", Outcome::unknown),
      [&](client::Scope& scope, auto finish) {
        impl_->producer.put(scope, std::string(data), priority, std::move(finish));
      });
}

Result<Op> Queue::prepare_put(std::string_view data, std::uint32_t priority, Duration timeout) {
  return client::wait_in_scope<Op>(impl_->consumer.runtime(), timeout,
                                   client::wait_timed_out(impl_->path, "the server"),
                                   [&](client::Scope& scope, auto finish) {
                                     impl_->producer.prepare_put(scope, std::string(data), priority, std::move(finish));
                                   });
}

Result<std::size_t> Queue::size(Duration timeout) {
  return client::wait_in_scope<std::size_t>(
      impl_->consumer.runtime(), timeout, client::wait_timed_out(impl_->path, "the server"),
      [&](client::Scope& scope, auto finish) { impl_->producer.size(scope, std::move(finish)); });
}

Result<QueueItem> Queue::take(Duration timeout) {
  Result<TakenItem> item = impl_->take(client::recipes::Blocking::yes, timeout);
  if (!item) {
    return std::unexpected(item.error());
  }
  return to_queue_item(std::move(**item));
}

Result<std::optional<QueueItem>> Queue::try_take(Duration timeout) {
  Result<TakenItem> item = impl_->take(client::recipes::Blocking::no, timeout);
  if (!item) {
    return std::unexpected(item.error());
  }
  return *item ? std::optional(to_queue_item(std::move(**item))) : std::nullopt;
}

Result<void> Queue::take_async(Callback<QueueItem> done) {
  return impl_->consumer.run([&](Impl::Consumer& queue) {
    queue.take(client::recipes::Blocking::yes,
               [report = impl_->consumer.on_callback_thread(std::move(done))](Result<TakenItem> item) mutable {
                 if (item) {
                   report(to_queue_item(std::move(**item)));
                 } else {
                   report(std::unexpected(item.error()));
                 }
               });
  });
}

Result<void> Queue::complete(const std::vector<Op>& also, Duration timeout) {
  return impl_->consumer.wait<void>(
      timeout, [&also](Impl::Consumer& queue, client::Finish<void> finish) { queue.complete(also, std::move(finish)); },
      [this](Impl::Consumer& queue) { queue.give_up(client::wait_timed_out(impl_->path, "the server")); });
}

Result<void> Queue::release(Duration timeout) {
  return impl_->consumer.wait<void>(
      timeout, [](Impl::Consumer& queue, client::Finish<void> finish) { queue.release(std::move(finish)); });
}

std::optional<Grant> Queue::held() const {
  std::optional<client::recipes::Hold> claim;
  (void)impl_->consumer.run([&claim](const Impl::Consumer& queue) { claim = queue.held(); });
  return client::to_live_grant(claim);
}

}  // namespace quorate::zk
