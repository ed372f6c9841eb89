#include "simulation/sim/zookeeper/chronicle.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <variant>

#include "replicated_log/formats/entry/configuration.hpp"
#include "support/base/ensure.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::sim {
namespace {

using tree::EventType;
using tree::Status;
using tree::testing::ModelSession;

// The id of an internal watcher that sees every change. It is a superuser with a recursive watch on the root.
constexpr std::uint32_t chronicler = 1;

std::int64_t session_id(NodeId server, Zxid zxid) {
  const std::uint64_t low = static_cast<std::uint64_t>(raw(zxid)) & ((std::uint64_t{1} << 56U) - 1);
  return static_cast<std::int64_t>(std::uint64_t{raw(server)} << 56U | low);
}

}  // namespace

Chronicle::Chronicle(Judges& judges) : judges_(judges), written_(1) {
  tree_.credentials[chronicler] = {{0, "super", ""}};
  tree_.changes.emplace();
  tree_.watches.insert({chronicler, "/", tree::WatchKind::persistent_recursive});
  for (const auto& [path, znode] : tree_.znodes) {
    remember_version(path, Zxid{});
  }
}

void Chronicle::begin_with_lock_hold(std::int32_t timeout_ms) {
  tree_.sessions[raw(replica::lock_hold_session)] = {.password = {}, .timeout_ms = -timeout_ms, .generation = 0};
}

const Written* Chronicle::find(Zxid zxid) const {
  return raw(zxid) > 0 && zxid <= last() ? &written_[static_cast<std::size_t>(raw(zxid))] : nullptr;
}

const ZnodeVersion* Chronicle::find(std::string_view path, Zxid at) const {
  const auto past = past_.find(path);
  if (past == past_.end()) {
    return nullptr;
  }
  const std::vector<ZnodeVersion>& versions = past->second.versions;
  const auto later = std::ranges::upper_bound(versions, at, {}, &ZnodeVersion::since);
  return later == versions.begin() || !std::prev(later)->exists ? nullptr : &*std::prev(later);
}

std::vector<std::string> Chronicle::children(std::string_view path, Zxid at) const {
  std::vector<std::string> names;
  const std::string top = path == "/" ? "/" : std::string(path) + "/";
  for (auto each = past_.upper_bound(top); each != past_.end() && each->first.starts_with(top); ++each) {
    const std::string_view name = std::string_view(each->first).substr(top.size());
    if (name.find('/') == std::string_view::npos && find(each->first, at) != nullptr) {
      names.emplace_back(name);
    }
  }
  return names;
}

std::optional<PathChange> Chronicle::first_change(std::string_view path, bool of_children, Zxid since) const {
  const auto past = past_.find(path);
  if (past == past_.end()) {
    return std::nullopt;
  }
  const std::vector<PathChange>& changes = of_children ? past->second.children : past->second.data;
  const auto first = std::ranges::upper_bound(changes, since, {}, &PathChange::zxid);
  return first == changes.end() ? std::nullopt : std::optional(*first);
}

const ModelSession* Chronicle::find_session(SessionId id) const {
  const auto session = tree_.sessions.find(raw(id));
  return session == tree_.sessions.end() ? nullptr : &session->second;
}

bool Chronicle::has_passing_znodes() const {
  constexpr WallTime end_of_days{std::int64_t{1} << 60U};
  return !tree_.expired(end_of_days, 0).empty();
}

// ---- Applying committed entries.

const Written& Chronicle::committed(const raft::Entry& entry) {
  ensure(raw(entry.index) == written_.size(), "the log is read in order");
  context_.zxid = Zxid{static_cast<std::int64_t>(raw(entry.index))};
  context_.time = entry.time;
  tree_.widens_counters = level_ >= formats::self_widening_level;
  Written& written = written_.emplace_back();
  if (entry.kind == raft::EntryKind::noop) {
    const bool is_wide = tree_.switches.has_wide_counters;
    const wire::TermStart start = *wire::decode_term_start(entry.command.view());
    level_ = std::max(level_, start.feature_level);
    tree_.switches = start.switches;
    tree_.switches.has_wide_counters = is_wide;
  } else if (entry.kind == raft::EntryKind::configuration) {
    configure(entry, written);
  } else {
    carry_out(entry, written);
  }
  remember(context_.zxid);
  return written;
}

void Chronicle::configure(const raft::Entry& entry, Written& written) {
  const MembersModel::Step step = members_.configure(*formats::decode_configuration(entry.command.view()), entry.index);
  std::erase_if(streams_, [this](const auto& stream) {
    const raft::Member* member = raft::find_member(members_.configuration(), stream.first);
    return member == nullptr || member->incarnation_high != stream.second.id.incarnation;
  });
  if (step.text) {
    tree_.publish_members(context_, *step.text);
  }
  end_change(step.end, written);
}

// If the entry completes or aborts a membership change, records the reply that the client's reconfig request must get.
void Chronicle::end_change(const std::optional<MembersModel::End>& end, Written& written) {
  if (end) {
    written.is_void = false;
    written.session = end->session;
    written.xid = end->xid;
    written.opcode = wire::Opcode::reconfig;
    written.status = end->status;
  }
}

bool Chronicle::may_come(SessionId id, std::int32_t xid, std::uint32_t generation) const {
  const ModelSession* session = find_session(id);
  const auto newest = newest_xid_.find(raw(id));
  return session != nullptr && session->generation == generation &&
         (newest == newest_xid_.end() || newest->second < xid);
}

void Chronicle::carry_out(const raft::Entry& entry, Written& written) {
  const wire::Command command = *wire::decode_command(entry.command.view(), identities_);
  written.kind = command.kind;
  written.session = command.session;
  written.xid = command.xid;
  written.opcode = command.opcode;
  if (command.kind == wire::CommandKind::client_request) {
    requests_.emplace(raw(command.session), command.xid);
  }
  if (!is_next_in_stream(command)) {
    const auto stream = streams_.find(command.stream.server);
    if (stream != streams_.end() && stream->second.number > 0) {
      written.stays = formats::StreamPosition{.stream = stream->second.id, .number = stream->second.number};
    }
    return;
  }
  context_.session = command.session;
  context_.credentials = command.credentials;
  switch (command.kind) {
    case wire::CommandKind::abandoned:
      with_abandoned_commands_.insert(command.stream.server);
      break;
    case wire::CommandKind::migration:  // No program that uses Chronicle runs a migration or corrects the time.
    case wire::CommandKind::correct_time:
      break;
    case wire::CommandKind::widen_counters:
      tree_.switches.has_wide_counters = has_level(command, wire::level_needed_by(command.kind));
      break;
    case wire::CommandKind::erase_history:
      written.erases_before_ms =
          has_level(command, wire::level_needed_by(command.kind)) ? *wire::decode_erasure_time(command.request) : 0;
      break;
    case wire::CommandKind::refuse_change:
      return end_change(members_.refuse(*formats::decode_change_refusal(command.request), entry.term), written);
    case wire::CommandKind::raise_level:
      written.level = *formats::decode_feature_level(command.request);
      level_ = std::max(level_, written.level);
      break;
    case wire::CommandKind::client_request:
      return request(command, written);
    case wire::CommandKind::create_session: {
      const wire::SessionRequest wanted = *wire::decode_session_request(command.request);
      const std::int64_t id = session_id(command.stream.server, context_.zxid);
      tree_.sessions[id] =
          ModelSession{.password = wanted.password, .timeout_ms = wanted.timeout_ms, .owner = command.stream.server};
      written.session = SessionId{id};
      written.is_void = false;
      break;
    }
    case wire::CommandKind::resume_session:
      return resume(command, written);
    case wire::CommandKind::expire_session:
      return expire(command, entry, written);
    case wire::CommandKind::delete_container:
      return clean_up(std::string(command.request), written);
  }
}

void Chronicle::clean_up(const std::string& path, Written& written) {
  const auto found = tree_.znodes.find(path);
  const bool has_ttl = found != tree_.znodes.end() && found->second.kind == tree::testing::ModelZnode::Kind::ttl;
  const std::int64_t ttl_ms = has_ttl ? found->second.owner_or_ttl : 0;
  written.ended_mzxid = has_ttl ? found->second.mzxid : Zxid{};
  written.status = tree_.delete_container(context_, path);
  written.ended_ttl_ms = written.status == Status::ok ? ttl_ms : 0;
  written.is_void = false;
}

// Returns whether the command may take effect. Each server gives its writes consecutive sequence numbers, and
// only the write with the next number takes effect. The numbers start again at 1 when the server restarts or gets a new
// disk. Writes from non-members have no effect.
bool Chronicle::is_next_in_stream(const wire::Command& command) {
  const formats::StreamId& id = command.stream;
  if (!members_.configuration().members.empty()) {
    const raft::Member* member = raft::find_member(members_.configuration(), id.server);
    if (member == nullptr || member->incarnation_high != id.incarnation) {
      return false;
    }
  }
  Stream& stream = streams_[id.server];
  const bool is_same = stream.id == id;
  const bool is_older = stream.id.incarnation == id.incarnation && id.start < stream.id.start;
  if (is_older || command.number != (is_same ? stream.number + 1 : 1)) {
    return false;
  }
  stream = Stream{.id = id, .number = command.number};
  return true;
}

void Chronicle::request(const wire::Command& command, Written& written) {
  const ModelSession* session = find_session(command.session);
  if (session != nullptr && session->generation != command.generation) {
    return;  // The write was sent before the session's latest reconnect, so it has no effect.
  }
  written.is_void = false;
  if (session != nullptr) {
    judge_order(command);
  }
  if (command.opcode == wire::Opcode::close_session) {
    tree_.close_session(context_, command.session);
  } else if (session == nullptr) {
    written.status = Status::session_expired;
  } else {
    operate(command, written);
    written.is_extension =
        wire::is_keeper_opcode(written.opcode) || std::ranges::any_of(written.opcodes, wire::is_keeper_opcode);
  }
}

// returns whether the level that the command needs is in force. A server may propose the command only behind a
// raise to that level.
bool Chronicle::has_level(const wire::Command& command, std::uint32_t needed) {
  const bool is_lacking = level_ < needed;
  const bool may_have_lost_raise = is_lacking && with_abandoned_commands_.contains(command.stream.server);
  if (needed > 0 && judges_.checks("R-121", unless("abandoned-raise", may_have_lost_raise)) && is_lacking) {
    judges_.violate("R-121",
                    fmt::format("entry {} needs feature level {}, which is not in force", raw(context_.zxid), needed));
  }
  return !is_lacking;
}

// Checks that a session's writes are executed in order and only once (I-202, I-205). Comparing xids is enough, because
// each client keeps counting them up across its reconnects.
void Chronicle::judge_order(const wire::Command& command) {
  std::int32_t& newest = newest_xid_[raw(command.session)];
  if (judges_.checks("I-202") && judges_.checks("I-205") && command.xid <= newest) {
    judges_.violate(command.xid == newest ? "I-205" : "I-202",
                    fmt::format("entry {} carries out write {} of session {:x} after its write {}", raw(context_.zxid),
                                command.xid, raw(command.session), newest));
  }
  newest = command.xid;
}

void Chronicle::operate(const wire::Command& command, Written& written) {
  written.status = wire::decode_request(command.opcode, command.request, scratch_, request_, wire::Dialect::keeper);
  if (written.status != Status::ok) {
    return;
  }
  if (!has_level(command, wire::level_needed_by(request_))) {
    written.status = Status::operation_timeout;
    return;
  }
  if (const auto* wanted = std::get_if<wire::ReconfigRequest>(&request_)) {
    written.status = members_.ask(command, *wanted, Index{static_cast<std::uint64_t>(raw(context_.zxid))});
    written.is_void = written.status == Status::ok;  // An accepted reconfig is answered when the change ends.
    return;
  }
  const tree::testing::AccessModel& rules = access(context_.zxid);
  if (const auto* change = std::get_if<tree::AccessChange>(&request_)) {
    written.status =
        rules.is_operator(command.credentials) ? (access_[context_.zxid] = rules).change(*change) : Status::no_auth;
    return;
  }
  if (const auto* multi = std::get_if<wire::MultiRequest>(&request_)) {
    if (!multi->plan.empty()) {
      return transactions_.apply(tree_, context_, *multi);
    }
    written.results = tree_.multi(context_, multi->operations);
    written.opcodes.assign(multi->opcodes.begin(), multi->opcodes.end());
    return;
  }
  std::visit(
      [&](const auto& operation) {
        if constexpr (std::is_constructible_v<tree::Operation, decltype(operation)>) {
          if (!rules.permits(command.credentials, operation.path, tree::Right::write)) {
            written.status = Status::no_auth;  // Only Tenants use guarded paths, and they send no multi.
            return;
          }
          written.results.push_back(tree_.apply(context_, operation));
          written.status = written.results.front().status;
        }
      },
      request_);
  if (const auto* changed = std::get_if<tree::SetAcl>(&request_); changed != nullptr && written.status == Status::ok) {
    // remember() learns of changes from watch events, and setACL fires none. So record the new version here.
    remember_version(std::string(changed->path), context_.zxid);
  }
}

void Chronicle::resume(const wire::Command& command, Written& written) {
  const wire::SessionRequest wanted = *wire::decode_session_request(command.request);
  const auto session = tree_.sessions.find(raw(command.session));
  if (session != tree_.sessions.end() && command.generation != 0 && session->second.generation != command.generation) {
    return;  // The session has been resumed elsewhere in the meantime.
  }
  written.is_void = false;
  if (session == tree_.sessions.end() || session->second.password != wanted.password) {
    written.status = Status::session_expired;
    return;
  }
  if (session->second.timeout_ms < 0) {
    judges_.violate("A-103", fmt::format("the revoked session {:x} is resumed (A-204)", raw(command.session)));
  }
  session->second.timeout_ms = wanted.timeout_ms;
  session->second.owner = command.stream.server;
  ++session->second.generation;
  if (relayed_.contains(command.session)) {
    newest_xid_.erase(raw(command.session));
  }
}

// a session expiry takes effect only if the leader decided on it in the same term in which it was logged, and
// the client has not resumed the session since that decision.
void Chronicle::expire(const wire::Command& command, const raft::Entry& entry, Written& written) {
  const ModelSession* session = find_session(command.session);
  outlived_ += session != nullptr && session->generation != command.generation ? 1U : 0U;
  if (session == nullptr || session->generation != command.generation ||
      *wire::decode_term(command.request) != entry.term) {
    return;
  }
  written.is_void = false;
  // The hold on locks is stored with a negated timeout, and must not end before that timeout has passed.
  written.timeout_ms = command.session == replica::lock_hold_session ? -session->timeout_ms : session->timeout_ms;
  tree_.close_session(context_, command.session);
}

// ---- Recording past states.

void Chronicle::remember(Zxid zxid) {
  written_.back().history = std::exchange(*tree_.changes, {});
  for (const tree::testing::ModelEvent& event : std::exchange(tree_.events, {})) {
    written_.back().changes.push_back({.type = event.type, .path = event.path});
    const std::string parent(tree::parent_of(event.path));
    past_[event.path].data.push_back({.zxid = zxid, .type = event.type});
    remember_version(event.path, zxid);
    if (event.type != EventType::data_changed) {
      past_[parent].children.push_back({.zxid = zxid, .type = EventType::children_changed});
      remember_version(parent, zxid);
    }
    if (event.type == EventType::deleted) {
      past_[event.path].children.push_back({.zxid = zxid, .type = EventType::deleted});
    }
  }
}

void Chronicle::remember_version(const std::string& path, Zxid zxid) {
  std::vector<ZnodeVersion>& versions = past_[path].versions;
  if (versions.empty() || versions.back().since != zxid) {
    versions.emplace_back();
  }
  const auto znode = tree_.znodes.find(path);
  const bool exists = znode != tree_.znodes.end();
  versions.back() = ZnodeVersion{.since = zxid,
                                 .exists = exists,
                                 .data = exists ? znode->second.data.value_or("") : "",
                                 .acl = exists ? znode->second.acl : tree::testing::ModelAcl{},
                                 .stat = exists ? tree_.stat(path) : tree::Stat{}};
}

}  // namespace quorate::sim
