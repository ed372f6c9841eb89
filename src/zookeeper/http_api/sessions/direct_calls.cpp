#include "zookeeper/http_api/sessions/direct_calls.hpp"

#include <vector>

namespace quorate::http_api {

void DirectCalls::add(const std::shared_ptr<GatewayCall>& call) {
  const std::int64_t session = call->token().value_or(SessionToken()).id;
  for (auto each = entries_.lower_bound({session, 0}); each != entries_.end() && each->first.first == session; ++each) {
    supersede(*call, *each->second.call);
  }
  const Key key{session, ++last_serial_};
  begin_asking(key, entries_.emplace(key, Entry{.call = call}).first->second);
  keep_ticking();
}

void DirectCalls::begin_asking(Key key, Entry& entry) {
  entry.place.reset();
  entry.answer_by = after_ms(host_.now(), leaderless_ms_max(entry.call->token().value_or(SessionToken())));
  ask(key, entry);
}

void DirectCalls::ask(Key key, Entry& entry) {
  const GatewayCall& call = *entry.call;
  SessionQuery query{.token = call.token().value_or(SessionToken()),
                     .caller = call.request().caller(),
                     .lock = std::string(call.exclusive_key()),
                     .names_holder = host_.now() >= call.wait_end()};
  entry.is_asking = true;
  gate_.enter(ReadLevel::session, [this, key, asked = std::move(query)](const ReadGate::Entry& loop) {
    const auto report = [this, key](SessionStatus found) {
      host_.post([this, key, status = std::move(found)] { on_status(key, status); });
    };
    if (loop) {
      find_session_status(**loop, host_, asked, report);
    } else {
      report({.state = SessionStatus::State::cut_off});
    }
  });
}

void DirectCalls::on_status(Key key, const SessionStatus& status) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.call->is_answered()) {
    return;
  }
  const std::shared_ptr<GatewayCall> call = found->second.call;
  found->second.is_asking = false;
  if (status.state == SessionStatus::State::unknown) {
    return;  // The next tick asks again.
  }
  if (status.state == SessionStatus::State::cut_off) {
    call->give_up();
  } else if (status.state == SessionStatus::State::ended) {
    call->on_session_ended();
  } else if (call->take_status(status) == GatewayCall::Next::use_link) {
    use_link_(call);
  } else if (!call->is_answered()) {
    found->second.place = std::make_shared<Place>(Place{.owner = key, .key = status.key});
    return;
  }
  entries_.erase(found);
}

void DirectCalls::keep_ticking() {
  constexpr std::int64_t tick_ms = 20;
  if (!entries_.empty() && !std::exchange(is_ticking_, true)) {
    host_.after(tick_ms, [this] {
      is_ticking_ = false;
      tick();
      keep_ticking();
    });
  }
}

// A waiting request keeps its session alive, so it must end soon after its caller is gone.
void DirectCalls::tick() {
  const MonoTime now = host_.now();
  for (auto& [key, entry] : entries_) {
    GatewayCall& call = *entry.call;
    if (call.is_answered()) {
      continue;
    }
    if (entry.place ? call.request().has_hung_up() : now >= entry.answer_by) {
      call.give_up();
    } else if (entry.place && now >= call.wait_end()) {
      begin_asking(key, entry);
    } else if (!entry.place && !entry.is_asking) {
      ask(key, entry);
    }
  }
  std::erase_if(entries_, [](const auto& each) { return each.second.call->is_answered(); });
  if (poll_.expired()) {
    poll();
  }
}

// One task keeps all waiting sessions alive, and finds those that must ask again.
void DirectCalls::poll() {
  const auto places = std::make_shared<std::vector<std::shared_ptr<Place>>>();
  for (const auto& [key, entry] : entries_) {
    if (entry.place) {
      places->push_back(entry.place);
    }
  }
  if (places->empty()) {
    return;
  }
  poll_ = places;
  const auto keep_those_to_wake = [this, places](MainLoop& loop) {
    const tree::Tree& tree = loop.replica().tree();
    return std::erase_if(*places, [&, now = host_.now()](const std::shared_ptr<Place>& place) {
      const tree::Session* const session = tree.sessions().find(SessionId{place->owner.first});
      if (loop.is_stale() || session == nullptr || session->is_revoked()) {
        return false;
      }
      loop.replica().touch(session->id, now);
      return std::exchange(place->checked_at, tree.last_zxid()) == tree.last_zxid() ||
             is_still_waiting(tree, place->key);
    });
  };
  // If the gate refuses, each waiting call asks again by itself, and so gets the refusal.
  gate_.ask(ReadLevel::session, keep_those_to_wake, [this, places](const auto& /*still_waiting*/) {
    for (const std::shared_ptr<Place>& place : *places) {
      if (const auto found = entries_.find(place->owner); found != entries_.end() && found->second.place == place) {
        begin_asking(found->first, found->second);
      }
    }
  });
}

}  // namespace quorate::http_api
