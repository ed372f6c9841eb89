#include "zookeeper/http_api/sessions/gateway.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace quorate::http_api {

namespace {

std::string link_key_of(const GatewayCall& call) {
  const Caller& caller = call.request().caller();
  const std::string purpose = call.owns_session() ? "own " + call.continuation_key() : call.token() ? "new" : "shared";
  return fmt::format("{} {} {} {} {}", call.request().parameter("session").value_or(purpose), caller.ip,
                     caller.is_super(), caller.identity ? caller.identity->permit : "", caller.login_key());
}

}  // namespace

void Gateway::submit(const std::shared_ptr<GatewayCall>& call) {
  if (!call->may_skip_link()) {
    use_link(call);
    return;
  }
  for (auto [each, last] = links_.equal_range(link_key_of(*call)); each != last; ++each) {
    each->second->make_way_for(*call);
  }
  direct_.add(call);
}

void Gateway::use_link(const std::shared_ptr<GatewayCall>& call) {
  if (call->refuse_if_abandoned()) {
    return;  // Resuming the session here would take it from the server to which the caller has moved.
  }
  GatewayLink* const link = link_for(*call);
  if (link == nullptr) {
    call->fail({503, "Busy", "Too many sessions have requests in progress. Try again."});
    return;
  }
  link->add(call);
  if (call->token().transform([](const SessionToken& token) { return token.id; }) == 0) {
    link->retire();  // Each session/open needs a session of its own.
  }
}

void Gateway::submit(const std::shared_ptr<OperationCall>& call, CallTurns& turns) {
  turns.add(call->request(), [this, call](const CallTurns::Turn& turn, bool is_late) {
    if (is_late) {
      call->give_up();
    } else {
      call->keep_turn(turn);
      submit(call);
    }
  });
}

// A call without a session takes only an idle link, so that a write which waits for a cap delays no other.
GatewayLink* Gateway::link_for(const GatewayCall& call) {
  const std::string key = link_key_of(call);
  // Without a leader, a write on an open link would end in doubt. A new link fails before it sends the write.
  const bool has_leader = host_.has_leader();
  for (auto [each, last] = links_.equal_range(key); each != last; ++each) {
    if (!has_leader) {
      each->second->retire();
    } else if (!each->second->is_retired() && (call.token() || each->second->is_idle())) {
      return each->second.get();
    }
  }
  if (!make_room()) {
    return nullptr;
  }
  const auto place = links_.emplace(key, nullptr);
  place->second = std::make_shared<GatewayLink>(gate_, call, [this, place](const GatewayLink::Calls& interrupted) {
    for (const auto& each : interrupted) {
      restart(each);
    }
    links_.erase(place);
  });
  return place->second.get();
}

// There may be one link for each HTTP connection. An idle link can be dropped, because its session does not depend on
// it.
bool Gateway::make_room() {
  if (links_.size() < host_.settings().requests_max) {
    return true;
  }
  const auto idle = std::ranges::find_if(links_, [](const auto& each) { return each.second->is_idle(); });
  if (idle == links_.end()) {
    return false;
  }
  links_.erase(idle);
  return true;
}

// Two servers with requests of one session take it away from each other. A random, growing pause lets one of them
// finish.
void Gateway::restart(const std::shared_ptr<GatewayCall>& call) {
  constexpr std::uint32_t doublings_max = 6;
  const std::uint64_t pause_ms = host_.random() % (4U << std::min(call->count_restart(), doublings_max));
  host_.after(static_cast<std::int64_t>(pause_ms), [this, call] { submit(call); });
}

}  // namespace quorate::http_api
