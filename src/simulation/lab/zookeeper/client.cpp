#include "simulation/lab/zookeeper/client.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorate::lab::zookeeper {
namespace {

constexpr Time retry_interval = ms(100);

}  // namespace

// ---- The session

void Client::connect() {
  is_connected_ = false;
  connection_ = Connection{.id = random().next_u64()};
  cancel_timer("ping");
  set_timer("connection", retry_interval);
  send(ensemble_id, Connect{{.connection = connection_.id, .session = session_}});
}

// Like ZooKeeper's clients, this one pings after a third of the session timeout, and reconnects after two thirds of
// silence.
void Client::ask(Message message) {
  if (is_connected_) {
    Frame& frame = *part_of<Frame>(message);
    frame.connection = connection_.id;
    frame.sequence = ++connection_.sent;
    set_timer("ping", options_.session_timeout / 3);
    send(ensemble_id, std::move(message));
  }
}

void Client::on_timer(std::string_view name, std::uint64_t /*key*/) {
  if (name == "ping") {
    ask(Ping{});
  } else if (name == "connection") {
    connect();
  } else {
    // The client does not notice if it was paused during its work, so it may write after it has lost the lock.
    stage_ = stage_ == Stage::working ? Stage::writing : stage_;
    call_resource();
  }
}

void Client::on_message(Id /*from*/, const Message& message) {
  const auto* frame = part_of<const Frame>(message);
  if (frame == nullptr) {
    on_access(message, *part_of<const Access>(message));
  } else if (frame->connection != connection_.id) {
    return;
  } else if (std::holds_alternative<Expired>(message)) {
    on_expired();
  } else if (std::holds_alternative<Reset>(message) || frame->sequence > connection_.received + 1) {
    connect();
  } else if (frame->sequence > connection_.received) {
    ++connection_.received;
    set_timer("connection", 2 * options_.session_timeout / 3);
    on_frame(message, *frame);
  }
}

void Client::on_frame(const Message& message, const Frame& frame) {
  if (std::holds_alternative<Connected>(message)) {
    is_connected_ = true;
    session_ = frame.session;
    set_timer("ping", options_.session_timeout / 3);
    for (const std::string& path : std::exchange(watched_, {})) {
      say("{} has reconnected. This model forgets its watch on {}. A real client sets the watch again, and gets the "
          "event "
          "that it has missed.",
          name(), path);
    }
    resume_recipe();
  } else if (std::holds_alternative<Event>(message) && !frame.path.starts_with(lock_prefix)) {
    watched_.erase(frame.path);
  } else if (std::holds_alternative<Reply>(message)) {
    on_reply(frame);
  } else if (std::holds_alternative<Event>(message) && frame.path.starts_with(lock_prefix) &&
             stage_ == Stage::waiting) {
    // The predecessor may have died without ever holding the lock, so the client must list the children again.
    if (options_.variant == "no-second-look") {
      acquire();
    } else {
      ask(List{{.path = "/lock"}});
    }
  }
}

void Client::on_expired() {
  say("{} learns that its session {} has expired.", name(), session_);
  is_connected_ = false;
  if (is_holder()) {
    release(false, "its session has expired");
  }
  stage_ = stage_ == Stage::releasing ? Stage::idle : stage_;
  session_ = 0;
  watched_.clear();
  own_ = {};
  connect();
}

// ---- The lock recipe

void Client::on_request(const Request& request) {
  if (request.is_read || stage_ != Stage::idle) {
    reply(request.id, false, "a client makes one write at a time");
    return;
  }
  request_ = request.id;
  stage_ = Stage::waiting;
  ask(Create{{.path = own_prefix(), .is_ephemeral = true}});
}

// After a lost connection, the client does not know whether its last request took effect, and has no watches.
void Client::resume_recipe() {
  if (stage_ == Stage::releasing) {
    ask(Delete{{.path = own_.path}});
  } else if (stage_ == Stage::waiting && own_.path.empty() && options_.variant == "create-again") {
    ask(Create{{.path = own_prefix(), .is_ephemeral = true}});
  } else if (stage_ == Stage::waiting) {
    ask(List{{.path = "/lock"}});
  }
}

void Client::on_reply(const Frame& answer) {
  if (answer.about == List::type) {
    on_children(answer.children);
  } else if (!answer.path.starts_with(lock_prefix)) {
    if (!answer.error.empty()) {
      say("The {} of {} by {} fails: {}.", answer.about, answer.path, name(), answer.error);
    } else if (answer.about == Get::type) {
      last_read_ = answer.data;
      if (answer.sets_watch) {
        watched_.insert(answer.path);
      }
      say("{} reads {} from {}.", name(), answer.data, answer.path);
    }
  } else if (answer.about == Delete::type) {
    stage_ = Stage::idle;
    own_ = {};
  } else if (answer.about == Create::type || !answer.error.empty()) {
    own_.path = answer.about == Create::type ? answer.path : own_.path;
    ask(List{{.path = "/lock"}});
  }
}

void Client::on_children(const std::vector<Child>& children) {
  if (stage_ != Stage::waiting) {
    return;
  }
  const auto own = std::ranges::find_if(children, [this](const Child& child) {
    return own_.path.empty() ? child.path.starts_with(own_prefix()) : child.path == own_.path;
  });
  if (own == children.end()) {
    ask(Create{{.path = own_prefix(), .is_ephemeral = true}});
    return;
  }
  own_ = *own;
  if (own == children.begin()) {
    acquire();
  } else {
    ask(Get{{.path = (options_.variant == "watch-the-holder" ? children.begin() : std::prev(own))->path,
             .sets_watch = true}});
  }
}

void Client::acquire() {
  say("{} holds the lock, with token {}.", name(), own_.czxid);
  stage_ = Stage::reading;
  call_resource();
}

void Client::call_resource() {
  const Access access{.token = own_.czxid, .counter = stage_ == Stage::reading ? 0 : counter_ + 1};
  send(options_.resource, stage_ == Stage::reading ? Message{Read{access}} : Message{Write{access}});
  set_timer("work", retry_interval);
}

void Client::on_access(const Message& message, const Access& access) {
  if (!is_holder() || access.token != own_.czxid) {
    return;
  }
  if (std::holds_alternative<Refused>(message)) {
    release(false, "the resource refused a stale token");
  } else if (std::holds_alternative<Written>(message)) {
    release(true, "written");
  } else if (stage_ == Stage::reading) {
    say_detail("{} reads the counter {}, and starts to work.", name(), access.counter);
    counter_ = access.counter;
    stage_ = Stage::working;
    set_timer("work", options_.work);
  }
}

void Client::release(bool is_ok, std::string_view result) {
  cancel_timer("work");
  stage_ = Stage::releasing;
  reply(request_, is_ok, result);
  ask(Delete{{.path = own_.path}});
}

void Client::describe(NodeState& state) const {
  const std::string_view otherwise = stage_ == Stage::waiting ? "waiting" : is_connected_ ? "idle" : "connecting";
  state.role = is_holder() ? "holder" : otherwise;
  state.fields.add("session", session_ == 0 ? "none" : std::to_string(session_));
  if (is_holder()) {
    state.fields.add("token", own_.czxid);
  }
  if (!last_read_.empty()) {
    state.fields.add("read", last_read_);
  }
}

}  // namespace quorate::lab::zookeeper
