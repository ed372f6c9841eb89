#include "zookeeper/client/recipes/locks/lock.hpp"

#include <quorate/lock.hpp>
#include <utility>

#include "zookeeper/client/public/holding.hpp"
#include "zookeeper/client/recipes/locks/contenders.hpp"
#include "zookeeper/client/recipes/locks/semaphore.hpp"

namespace quorate::zk {

struct Lock::Impl : client::Hosted<client::recipes::Lockable> {
  using Machine = client::recipes::Lockable;
  using Acquired = std::optional<client::recipes::Hold>;

  // `which` is the LockKind for a Lock, or the number of slots for a Semaphore.
  template <class Recipe, class Which>
  static std::unique_ptr<Impl> make(Client& owner, std::string lock_path, Which which, LockOptions options) {
    auto impl = std::make_unique<Impl>(owner, [&](client::Session& session, const client::Deliverer& deliver) {
      client::recipes::LockSettings settings{.identifier = std::move(options.identifier),
                                             .events = client::to_hold_events(std::move(options.callbacks), deliver)};
      return std::make_unique<Recipe>(session, lock_path, which, std::move(settings));
    });
    impl->path = std::move(lock_path);
    return impl;
  }

  using Hosted::Hosted;

  [[nodiscard]] Result<Acquired> acquire(client::recipes::Blocking blocking, Duration timeout) const {
    return wait<Acquired>(
        timeout,
        [blocking](Machine& lock, client::Finish<Acquired> finish) { lock.acquire(blocking, std::move(finish)); },
        [this](Machine& lock) { lock.give_up(client::wait_timed_out(path, "the lock")); });
  }

  std::string path;
};

Lock::Lock(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Lock::Lock(Lock&& other) noexcept = default;
Lock& Lock::operator=(Lock&& other) noexcept = default;
Lock::~Lock() = default;

Result<Grant> Lock::acquire() {
  return acquire(forever);
}

Result<Grant> Lock::acquire(Duration timeout) {
  const Result<Impl::Acquired> hold = impl_->acquire(client::recipes::Blocking::yes, timeout);
  if (!hold) {
    return std::unexpected(hold.error());
  }
  return client::to_grant(**hold);
}

Result<std::optional<Grant>> Lock::try_acquire(Duration timeout) {
  const Result<Impl::Acquired> hold = impl_->acquire(client::recipes::Blocking::no, timeout);
  if (!hold) {
    return std::unexpected(hold.error());
  }
  return *hold ? std::optional(client::to_grant(**hold)) : std::nullopt;
}

Result<void> Lock::acquire_async(Callback<Grant> done) {
  return impl_->run([&](Impl::Machine& lock) {
    lock.acquire(client::recipes::Blocking::yes,
                 [report = impl_->on_callback_thread(std::move(done))](const Result<Impl::Acquired>& hold) mutable {
                   if (hold) {
                     report(client::to_grant(**hold));
                   } else {
                     report(std::unexpected(hold.error()));
                   }
                 });
  });
}

Result<void> Lock::release(Duration timeout) {
  return impl_->wait<void>(timeout,
                           [](Impl::Machine& lock, client::Finish<void> finish) { lock.release(std::move(finish)); });
}

std::optional<Grant> Lock::held() const {
  Impl::Acquired hold;
  (void)impl_->run([&hold](const Impl::Machine& lock) { hold = lock.held(); });
  return client::to_live_grant(hold);
}

Mutex::Mutex(Client& client, std::string path, LockOptions options)
    : Lock(Impl::make<client::recipes::Lock>(client, std::move(path), client::recipes::LockKind::mutex,
                                             std::move(options))) {}

ReadLock::ReadLock(Client& client, std::string path, LockOptions options)
    : Lock(Impl::make<client::recipes::Lock>(client, std::move(path), client::recipes::LockKind::reader,
                                             std::move(options))) {}

WriteLock::WriteLock(Client& client, std::string path, LockOptions options)
    : Lock(Impl::make<client::recipes::Lock>(client, std::move(path), client::recipes::LockKind::writer,
                                             std::move(options))) {}

Semaphore::Semaphore(Client& client, std::string path, std::uint32_t slots, LockOptions options)
    : Lock(Impl::make<client::recipes::Semaphore>(client, std::move(path), slots, std::move(options))) {}

Result<std::vector<Contender>> list_contenders(Client& client, std::string_view path, Duration timeout) {
  const std::string parent(path);
  return client::wait_in_scope<std::vector<Contender>>(
      *client::Runtime::of(client), timeout, client::wait_timed_out(parent, "the list of contenders"),
      [&](client::Scope& scope, auto finish) { client::recipes::list_contenders(scope, parent, std::move(finish)); });
}

Result<std::vector<Contender>> list_semaphore_contenders(Client& client, std::string_view path, std::uint32_t slots,
                                                         Duration timeout) {
  const std::string parent(path);
  return client::wait_in_scope<std::vector<Contender>>(
      *client::Runtime::of(client), timeout, client::wait_timed_out(parent, "the list of contenders"),
      [&](client::Scope& scope, auto finish) {
        client::recipes::list_semaphore_contenders(scope, parent, slots, std::move(finish));
      });
}

}  // namespace quorate::zk
