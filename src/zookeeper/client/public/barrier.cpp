#include "zookeeper/client/recipes/barrier.hpp"

#include <quorate/barrier.hpp>
#include <utility>

#include "zookeeper/client/public/holding.hpp"
#include "zookeeper/client/recipes/double_barrier.hpp"

namespace quorate::zk {

struct Barrier::Impl {
  using Operation = void (*)(client::Scope&, const std::string&, Callback<void>);

  [[nodiscard]] Result<void> call(Operation operation, Duration timeout, std::string_view what, Outcome outcome) const {
    return client::wait_in_scope<void>(
        *runtime, timeout, client::wait_timed_out(path, what, outcome),
        [&](client::Scope& scope, client::Finish<void> finish) { operation(scope, path, std::move(finish)); });
  }

  std::shared_ptr<client::Runtime> runtime;
  std::string path;
};

Barrier::Barrier(Client& client, std::string path)
    : impl_(std::make_unique<Impl>(Impl{.runtime = client::Runtime::of(client), .path = std::move(path)})) {}
Barrier::Barrier(Barrier&& other) noexcept = default;
Barrier& Barrier::operator=(Barrier&& other) noexcept = default;
Barrier::~Barrier() = default;

Result<void> Barrier::close(Duration timeout) {
  return impl_->call(client::recipes::close_barrier, timeout, "the server", Outcome::unknown);
}

Result<void> Barrier::open(Duration timeout) {
  return impl_->call(client::recipes::open_barrier, timeout, "the server", Outcome::unknown);
}

Result<void> Barrier::wait(Duration timeout) {
  return impl_->call(client::recipes::wait_for_barrier, timeout, "the barrier to open", Outcome::not_executed);
}

struct DoubleBarrier::Impl : client::Hosted<client::recipes::DoubleBarrier> {
  using Machine = client::recipes::DoubleBarrier;
  using Hosted::Hosted;

  std::string path;
};

DoubleBarrier::DoubleBarrier(Client& client, std::string path, std::uint32_t members,
                             std::function<void(const Error&)> on_lost) {
  impl_ = std::make_unique<Impl>(client, [&](client::Session& session, const client::Deliverer& deliver) {
    const auto user = deliver.lend(std::make_shared<std::function<void(const Error&)>>(std::move(on_lost)));
    return std::make_unique<Impl::Machine>(session, path, members, [user, deliver](const Error& loss) {
      if (*user) {
        deliver([user, loss] { (*user)(loss); });
      }
    });
  });
  impl_->path = std::move(path);
}

DoubleBarrier::DoubleBarrier(DoubleBarrier&& other) noexcept = default;
DoubleBarrier& DoubleBarrier::operator=(DoubleBarrier&& other) noexcept = default;
DoubleBarrier::~DoubleBarrier() = default;

Result<void> DoubleBarrier::enter(Duration timeout) {
  return impl_->wait<void>(
      timeout, [](Impl::Machine& member, client::Finish<void> finish) { member.enter(std::move(finish)); },
      [this](Impl::Machine& member) { member.give_up(client::wait_timed_out(impl_->path, "the others to enter")); });
}

Result<void> DoubleBarrier::leave(Duration timeout) {
  return impl_->wait<void>(
      timeout, [](Impl::Machine& member, client::Finish<void> finish) { member.leave(std::move(finish)); },
      [this](Impl::Machine& member) { member.give_up(client::wait_timed_out(impl_->path, "the others to leave")); });
}

}  // namespace quorate::zk
