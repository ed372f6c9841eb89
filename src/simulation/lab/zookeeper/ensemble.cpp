#include "simulation/lab/zookeeper/ensemble.hpp"

#include <algorithm>
#include <utility>

namespace quorate::lab::zookeeper {
namespace {

constexpr std::size_t znodes_max = 100;

}  // namespace

// No client could reach the ensemble while it was down, so every session gets its whole timeout again.
void Ensemble::start() {
  for (const auto& [session, client] : database_.sessions) {
    set_timer("session", options_.session_timeout, session);
  }
}

void Ensemble::on_message(Id from, const Message& message) {
  if (const auto* request = std::get_if<Connect>(&message)) {
    connect(from, *request);
    return;
  }
  const Frame& frame = *part_of<const Frame>(message);
  const auto found = peers_.find(from);
  if (found == peers_.end() || found->second.connection.id != frame.connection ||
      frame.sequence > found->second.connection.received + 1) {
    send(from, Reset{{.connection = frame.connection}});
    return;
  }
  Peer& peer = found->second;
  if (frame.sequence <= peer.connection.received) {
    return;
  }
  ++peer.connection.received;
  set_timer("session", options_.session_timeout, peer.session);
  if (std::holds_alternative<Ping>(message)) {
    tell(from, PingReply{});
  } else {
    tell(from, Reply{serve(from, message, frame)});
  }
}

void Ensemble::connect(Id client, const Connect& request) {
  if (peers_.contains(client) && peers_[client].connection.id == request.connection) {
    return;  // A duplicate.
  }
  std::uint64_t session = request.session;
  if (session == 0) {
    session = ++database_.last_session;
    ++database_.zxid;
    database_.sessions[session] = client;
    say_detail("The ensemble opens session {} for {}.", session, world().name(client));
  } else if (!database_.sessions.contains(session)) {
    send(client, Expired{{.connection = request.connection, .session = session}});
    return;
  }
  peers_[client] = Peer{.connection = {.id = request.connection}, .session = session, .watches = {}};
  set_timer("session", options_.session_timeout, session);
  tell(client, Connected{{.session = session}});
}

// `reply` begins as a copy of the request.
Frame Ensemble::serve(Id client, const Message& message, Frame reply) {
  reply.about = std::visit([](const auto& one) { return one.type; }, message);
  const auto found = database_.znodes.find(reply.path);
  if (std::holds_alternative<Create>(message)) {
    return create(client, std::move(reply));
  }
  if (found == database_.znodes.end()) {
    reply.error = "no-node";
  } else if (std::holds_alternative<List>(message)) {
    for (const auto& [path, znode] : database_.znodes) {
      if (path.starts_with(lock_prefix)) {
        reply.children.push_back({.path = path, .czxid = znode.czxid});
      }
    }
    std::ranges::sort(reply.children, {}, &Child::czxid);
  } else if (std::holds_alternative<Get>(message)) {
    reply.data = found->second.data;
    if (reply.sets_watch) {
      peers_[client].watches.insert(reply.path);
      say("{} watches {}.", world().name(client), reply.path);
    }
  } else if (std::holds_alternative<Set>(message)) {
    ++database_.zxid;
    found->second.data = reply.data;
    say("{} sets {} to {}.", world().name(client), reply.path, reply.data);
    fire_watches(reply.path, "changed");
  } else {
    ++database_.zxid;
    say("{} deletes {}.", world().name(client), reply.path);
    remove(reply.path);
  }
  return reply;
}

Frame Ensemble::create(Id client, Frame reply) {
  const bool is_sequential = reply.path.starts_with(lock_prefix);
  reply.path += is_sequential ? std::to_string(++database_.last_sequence) : "";
  if (database_.znodes.contains(reply.path) || (!is_sequential && database_.znodes.size() >= znodes_max)) {
    reply.error = database_.znodes.contains(reply.path) ? "node-exists" : "too-many-znodes";
    return reply;
  }
  database_.znodes[reply.path] =
      Znode{.data = reply.data, .owner = reply.is_ephemeral ? peers_[client].session : 0, .czxid = ++database_.zxid};
  say("{} creates the {} znode {} at zxid {}.", world().name(client), reply.is_ephemeral ? "ephemeral" : "persistent",
      reply.path, database_.zxid);
  return reply;
}

void Ensemble::remove(const std::string& path) {
  database_.znodes.erase(path);
  const std::size_t woken = fire_watches(path, "deleted");
  largest_herd_ = std::max(largest_herd_, path.starts_with(lock_prefix) ? woken : 0);
}

std::size_t Ensemble::fire_watches(const std::string& path, std::string_view what) {
  std::size_t fired = 0;
  for (auto& [client, peer] : peers_) {
    if (peer.watches.erase(path) > 0) {
      ++fired;
      say("The watch of {} fires: {} is {}.", world().name(client), path, what);
      tell(client, Event{{.about = what, .path = path}});
    }
  }
  return fired;
}

void Ensemble::on_timer(std::string_view /*name*/, std::uint64_t session) {
  say("Session {} of {} expires.", session, world().name(database_.sessions[session]));
  world().count("expiries", 1);
  ++database_.zxid;
  database_.sessions.erase(session);
  std::erase_if(peers_, [session](const auto& peer) { return peer.second.session == session; });
  for (const auto& [path, znode] : std::map(database_.znodes)) {
    if (znode.owner == session && options_.variant != "keep-ephemerals") {
      say("The ensemble deletes the ephemeral znode {}.", path);
      remove(path);
    }
  }
}

void Ensemble::tell(Id client, Message message) {
  Connection& connection = peers_[client].connection;
  Frame& frame = *part_of<Frame>(message);
  frame.connection = connection.id;
  frame.sequence = ++connection.sent;
  send(client, std::move(message));
}

// In all lists except `znodes`, each item has the form KEY@VALUE.
void Ensemble::describe(NodeState& state) const {
  std::vector<std::pair<std::uint64_t, std::string>> by_age;
  Words data;
  Words ephemerals;
  Words czxids;
  for (const auto& [path, znode] : database_.znodes) {
    by_age.emplace_back(path.starts_with(lock_prefix) ? znode.czxid : 0, path);
    czxids.push_back(fmt::format("{}@{}", path, znode.czxid));
    if (!znode.data.empty()) {
      data.push_back(fmt::format("{}@{}", path, znode.data));
    }
    if (znode.owner != 0) {
      ephemerals.push_back(fmt::format("{}@{}", path, znode.owner));
    }
  }
  std::ranges::sort(by_age);
  Words paths(by_age.size());
  std::ranges::transform(by_age, paths.begin(), [](const auto& one) { return one.second; });
  Words sessions;
  for (const auto& [session, client] : database_.sessions) {
    sessions.push_back(fmt::format("{}@{}", session, world().name(client)));
  }
  Words watches;
  for (const auto& [client, peer] : peers_) {
    for (const std::string& path : peer.watches) {
      watches.push_back(fmt::format("{}@{}", path, world().name(client)));
    }
  }
  state.role = "ensemble";
  state.fields.add("zxid", database_.zxid).add("sessions", sessions).add("znodes", paths).add("ephemerals", ephemerals);
  state.fields.add("watches", watches).add("data", data).add("czxids", czxids);
}

}  // namespace quorate::lab::zookeeper
