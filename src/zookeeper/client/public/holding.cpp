#include "zookeeper/client/public/holding.hpp"

#include "support/net/clock.hpp"

namespace quorate::client {
namespace {

zk::Deadline to_deadline(const recipes::DeadlineTimes& times) {
  const auto point = [](MonoTime time) { return zk::BootClock::time_point(zk::BootClock::duration(raw(time))); };
  return {.stop_at = point(times.stop_at), .end_at = point(times.end_at)};
}

}  // namespace

zk::Grant to_grant(const recipes::Hold& hold) {
  return {
      .fence = hold.fence, .path = hold.path, .session_id = hold.session_id, .deadline = to_deadline(hold.deadline)};
}

std::optional<zk::Grant> to_live_grant(const std::optional<recipes::Hold>& hold) {
  if (!hold || net::monotonic_now() >= hold->deadline.stop_at) {
    return std::nullopt;
  }
  return to_grant(*hold);
}

recipes::HoldEvents to_hold_events(zk::HolderCallbacks callbacks, const Deliverer& deliver) {
  const auto user = deliver.lend(std::make_shared<zk::HolderCallbacks>(std::move(callbacks)));
  recipes::HoldEvents events;
  if (user->on_deadline) {
    events.on_deadline = [user, deliver](const recipes::DeadlineTimes& times) {
      deliver([user, deadline = to_deadline(times)] { user->on_deadline(deadline); });
    };
  }
  if (user->on_lost) {
    events.on_lost = [user, deliver](const recipes::HoldLoss& lost) {
      const zk::Loss loss{.reason = lost.reason, .message = lost.message, .deadline = to_deadline(lost.deadline)};
      deliver([user, loss] { user->on_lost(loss); });
    };
  }
  if (user->on_warning) {
    events.on_warning = [user, deliver](const std::string& message) {
      deliver([user, message] { user->on_warning(message); });
    };
  }
  return events;
}

zk::Error wait_timed_out(const std::string& path, std::string_view what, zk::Outcome outcome) {
  return {.code = zk::Code::deadline_exceeded,
          .message = path + ": timed out waiting for " + std::string(what),
          .outcome = outcome};
}

}  // namespace quorate::client

namespace quorate::zk {

BootClock::time_point BootClock::now() {
  return time_point(duration(raw(net::monotonic_now())));
}

}  // namespace quorate::zk
