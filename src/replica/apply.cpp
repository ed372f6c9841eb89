// What a committed entry does: deterministic, from state and entry alone. Every check that decides an outcome
// stands here or in the tree; a refused write is an entry with an error result (design chapter 3).

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>
#include <variant>

#include "base/ensure.hpp"
#include "replica/common/prefetch.hpp"
#include "replica/common/read_answers.hpp"
#include "replica/replica_state.hpp"
#include "tree/status.hpp"
#include "wire/configuration.hpp"
#include "wire/opcodes.hpp"
#include "wire/replies.hpp"

namespace quorate::replica {
namespace {

// Operations 2.10.
constexpr std::int64_t digest_interval = 128;
constexpr std::size_t digests_max = 1024;

// How many znodes below its top a delete may visit, whether or not it succeeds.
std::int64_t removal_work_of(const tree::Tree& tree, const tree::Delete& operation) {
  return operation.mode == tree::DeleteMode::recursive
             ? std::min<std::int64_t>(tree.count_descendants(operation.path).value_or(0), operation.limit)
             : 0;
}

}  // namespace

void Replica::State::apply_entry(const raft::Entry& entry) {
  ensure(entry.index == next(applied.index), "entries are applied in order, each once (R-312)");
  applied = raft::LogId{.term = entry.term, .index = entry.index};
  ++entries_since_snapshot;
  bytes_since_snapshot += sizeof(raft::Entry) + entry.command.size();
  if (entry.kind == raft::EntryKind::noop) {
    apply_term_start(entry);
  }
  context.zxid = Zxid{raw(zxid_base) + static_cast<std::int64_t>(raw(entry.index))};
  context.time = entry.time;
  tree.advance(context.zxid, entry.time);
  if (entry.kind == raft::EntryKind::configuration) {
    apply_configuration(entry);
  }
  if (entry.kind == raft::EntryKind::command) {
    apply_command(entry);
    if (entry.term == core.term()) {
      stats.propagation_ms.record(
          static_cast<std::uint64_t>(std::max<std::int64_t>(0, raw(log_time) - raw(entry.time))));
    }
  }
  if (raw(context.zxid) % digest_interval == 0) {
    remember_digest();
  }
  if (StateDigests::is_due(entry.index)) {
    tell_own_state();
  }
  if (!leads && known_leader == core.self() && entry.term == known_term) {
    leads = true;
    serving = !is_forming;
    expiry_restart_due = true;  // a new leader gives every session its full timeout.
  }
}

void Replica::State::remember_digest() {
  if (digests.size() == digests_max) {
    digests.pop_front();
  }
  digests.push_back(RememberedDigest{.zxid = context.zxid, .digest = tree.digest()});
}

void Replica::State::apply_term_start(const raft::Entry& entry) {
  const Result<wire::TermStart> start = wire::decode_term_start(entry.command.view());
  ensure(start.has_value(), "a no-op in the log is of this program's making (R-121)");
  levels.raise(start->feature_level);
  // The first entry of a cluster's life brings the secret that keys its paths' hashes; the store is still fresh then.
  if (entry.index == Index{1}) {
    replace_tree(tree::Tree(start->hash_secret));
  }
  tree.set_switches(start->switches);
}

// The core acts on a configuration when it is appended; here it becomes part of the state.
void Replica::State::apply_configuration(const raft::Entry& entry) {
  Result<raft::Configuration> decoded = wire::decode_configuration(entry.command.view());
  ensure(decoded.has_value(), "a configuration in the log is of this program's making (R-121)");
  const raft::Configuration former = std::exchange(configuration, std::move(*decoded));
  configuration_entry = raft::LogId{.term = entry.term, .index = entry.index};
  streams.keep_members(configuration);
  note_departures(former);
  note_voters();
  follow_members(former);
}

Origin Replica::State::resolve_own() {
  const Origin origin = own.resolve();
  growth_under_way -= origin.growth;
  return origin;
}

void Replica::State::apply_command(const raft::Entry& entry) {
  const Result<wire::Command> command = wire::decode_command(entry.command.view(), identities);
  ensure(command.has_value(), "a command in the log is of this program's making (R-121)");
  // Each of this server's writes comes back once: what is sent again and was in the log after all is a repetition.
  const bool is_own = command->stream == own.id() && command->number == own.first_unresolved();
  const Origin origin = is_own ? resolve_own() : Origin{};
  // Before the first configuration entry nobody can have been removed.
  const bool is_member = raw(configuration_entry.index) == 0 || is_of_member(configuration, command->stream);
  if (!is_member || streams.judge(command->stream, command->number) != StreamVerdict::execute) {
    ++stats.void_entries;
    post_close(is_own ? &origin : nullptr);
    return;
  }
  execute(*command, entry, is_own ? &origin : nullptr);
}

void Replica::State::execute(const wire::Command& command, const raft::Entry& entry, const Origin* origin) {
  context.session = command.session;
  context.credentials = command.credentials;
  switch (command.kind) {
    case wire::CommandKind::abandoned:
      break;
    case wire::CommandKind::client_request:
      execute_request(command, origin);
      break;
    case wire::CommandKind::create_session:
      execute_create_session(command, origin);
      break;
    case wire::CommandKind::resume_session:
      execute_resume_session(command, origin);
      break;
    case wire::CommandKind::expire_session:
      execute_expire_session(command, entry, origin);
      break;
    case wire::CommandKind::delete_container:
      if (tree.delete_container(context, command.request) == tree::Status::ok) {
        ++stats.containers_deleted;
      }
      post_events();
      if (origin != nullptr && !own.is_of_earlier_term(command.number)) {
        cleaner.settled();
      }
      break;
    case wire::CommandKind::refuse_change:
      execute_refuse_change(command, entry);
      break;
    case wire::CommandKind::raise_level:
      execute_raise_level(command);
      break;
  }
}

void Replica::State::execute_request(const wire::Command& command, const Origin* origin) {
  const tree::Session* session = tree.sessions().find(command.session);
  if (session != nullptr && session->generation != command.generation) {
    ++stats.void_entries;  // the session has moved; its old connection closes without a reply.
    post_close(origin);
    return;
  }
  if (command.opcode == wire::Opcode::close_session) {
    if (origin != nullptr && config.audit) {
      audit_session_end(config.audit, audit_event_of(command.session, command.credentials), tree);
    }
    ended_sessions.record(tree, command);
    // Never refused for session reasons (protocol 3.22).
    tree.close_session(context, command.session);
    post_events();
    post_reply(command, tree::Status::ok, origin);
    end_session(command.session);
    return;
  }
  if (command.opcode == wire::Opcode::reconfig && session != nullptr) {
    execute_reconfig(command, origin);
    return;
  }
  // whatever a session sends after its end has expired with it, on every replica alike.
  const tree::Status status = session == nullptr ? tree::Status::session_expired : execute_operation(command);
  if (origin != nullptr && session != nullptr && config.audit) {
    audit_operation(command);
  }
  if (origin == nullptr && status == tree::Status::ok) {
    stats.newest_foreign_write = applied.index;
  }
  post_events();
  post_reply(command, status, origin);
  answer_reads(command, origin);
}

// The reads that stood right behind it, from the state that it has left.
void Replica::State::answer_reads(const wire::Command& command, const Origin* origin) {
  if (origin == nullptr || origin->reads.empty()) {
    return;
  }
  // What was small when they were asked for may have grown by others' writes since; only so much waits here (S-203). As
  // long as nothing has, an entry finds room (Mailbox::is_full).
  constexpr std::size_t mail_bytes_max = 2 * Mailbox::bytes_max;
  std::string& bytes = fronts[origin->front].mailbox->bytes;
  prefetch_reads(tree, origin->reads);
  for (ByteView frames = origin->reads; !frames.empty();) {
    const std::size_t offset = bytes.size();
    answer_next(bytes, tree, command.credentials, context.zxid, frames,
                offset > mail_bytes_max ? status_of(Refusal::busy) : tree::Status::ok);
    post(*origin, MailItem::Kind::reply, offset);
  }
}

// The operation's own status; what else it yields is in `result` or `results`.
tree::Status Replica::State::execute_operation(const wire::Command& command) {
  // Whatever this server's own setting is: the server that took the request has admitted it (K-602).
  const tree::Status decoded =
      wire::decode_request(command.opcode, command.request, decode_scratch, request, wire::Dialect::keeper);
  if (decoded != tree::Status::ok) {
    return decoded;
  }
  if (const auto* create = std::get_if<tree::Create>(&request)) {
    result = tree.create(context, *create);
  } else if (const auto* set_data = std::get_if<tree::SetData>(&request)) {
    result = tree.set_data(context, *set_data);
  } else if (const auto* remove = std::get_if<tree::Delete>(&request)) {
    removal_work += removal_work_of(tree, *remove);
    result = tree.remove(context, *remove);
  } else if (const auto* set_acl = std::get_if<tree::SetAcl>(&request)) {
    result = tree.set_acl(context, *set_acl);
  } else if (const auto* multi = std::get_if<wire::MultiRequest>(&request)) {
    for (const tree::Operation& operation : multi->operations) {
      if (const auto* inner = std::get_if<tree::Delete>(&operation)) {
        removal_work += removal_work_of(tree, *inner);
      }
    }
    tree.multi(context, multi->operations, results);
    return tree::Status::ok;  // Its failures travel in the body (protocol 3.14).
  } else {
    return tree::Status::unimplemented;
  }
  return result.status;
}

// Of the write that was executed last. This server's front has decoded it before, so `request` holds it.
void Replica::State::audit_operation(const wire::Command& command) {
  const bool is_multi = std::holds_alternative<wire::MultiRequest>(request);
  audit_write(config.audit, audit_event_of(command.session, command.credentials), request,
              is_multi ? std::span(results) : std::span(&result, 1));
}

void Replica::State::execute_create_session(const wire::Command& command, const Origin* origin) {
  const Result<wire::SessionRequest> wanted = wire::decode_session_request(command.request);
  ensure(wanted.has_value(), "a session request in the log is of this program's making");
  const auto id = tree.create_session(context, command.stream.server, wanted->timeout_ms, wanted->password);
  if (!id) {
    // Taken (by an import): another entry has another zxid, and so another id (design chapter 5).
    if (origin != nullptr) {
      wire::Command again = command;
      enqueue(again, *origin);
    }
    return;
  }
  expiry.set(*id, wanted->timeout_ms, now);
  post_connected(origin, *id, *wanted, tree.sessions().find(*id)->generation);
}

void Replica::State::execute_resume_session(const wire::Command& command, const Origin* origin) {
  const Result<wire::SessionRequest> wanted = wire::decode_session_request(command.request);
  ensure(wanted.has_value(), "a session request in the log is of this program's making");
  // It went on elsewhere while this was on its way: who lives there is not to be disturbed, and whoever still waits
  // here tries again.
  const tree::Session* session = tree.sessions().find(command.session);
  if (session != nullptr && command.generation != 0 && session->generation != command.generation) {
    ++stats.void_entries;
    post_close(origin);
    return;
  }
  const tree::Status status =
      tree.resume_session(context, command.session, wanted->password, command.stream.server, wanted->timeout_ms);
  if (status != tree::Status::ok) {
    post_resume_refused(origin);
    return;
  }
  const std::uint32_t generation = tree.sessions().find(command.session)->generation;
  expiry.set(command.session, wanted->timeout_ms, now);
  post_to_all(MailItem{.kind = MailItem::Kind::session_moved, .session = command.session, .generation = generation});
  post_connected(origin, command.session, *wanted, generation);
}

// the entry names the deciding term and is void in any other; a resume before it in the log makes it void too.
void Replica::State::execute_expire_session(const wire::Command& command, const raft::Entry& entry,
                                            const Origin* origin) {
  const Result<Term> decided = wire::decode_term(command.request);
  ensure(decided.has_value(), "an expiry in the log is of this program's making");
  const tree::Session* session = tree.sessions().find(command.session);
  if (session == nullptr) {
    expiry.remove(command.session);
    return;
  }
  if (*decided != entry.term || session->generation != command.generation) {
    ++stats.void_entries;
    expiry.not_closing(command.session);
    return;
  }
  ++stats.sessions_expired;
  stats.last_expired = command.session;
  stats.last_expired_timeout_ms = session->timeout_ms;
  const std::optional<MonoTime> heard = origin != nullptr ? expiry.heard(command.session) : std::nullopt;
  ended_sessions.record(tree, command, heard.transform([this](MonoTime at) {
    return WallTime{raw(log_time) - (elapsed_us(at, now) / 1000)};
  }));
  if (origin != nullptr && config.audit) {
    audit_session_end(config.audit, {.session = command.session}, tree);
  }
  tree.close_session(context, command.session);
  post_events();
  end_session(command.session);
}

void Replica::State::execute_raise_level(const wire::Command& command) {
  const Result<std::uint32_t> level = wire::decode_feature_level(command.request);
  ensure(level.has_value(), "a feature level in the log is one that this program knows (R-121)");
  levels.raise(*level);
}

void Replica::State::end_session(SessionId session) {
  expiry.remove(session);
  post_to_all(MailItem{.kind = MailItem::Kind::session_gone, .session = session});
}

Histogram& Replica::State::watchers_told(tree::EventType type) {
  switch (type) {
    case tree::EventType::created:
      return stats.created_watches;
    case tree::EventType::deleted:
      return stats.deleted_watches;
    case tree::EventType::data_changed:
      return stats.changed_watches;
    case tree::EventType::children_changed:
      return stats.children_watches;
  }
  fail("an event has a type");
}

// Before the reply, so that no client learns of a change before its event (protocol 2.4 rule 4).
void Replica::State::post_events() {
  for (const Attached& front : fronts) {
    if (!front.watches->has_events()) {
      continue;
    }
    events.clear();
    front.watches->take_events(events);
    std::string& bytes = front.mailbox->bytes;
    for (const tree::WatchEvents::Event& event : events.events) {
      watchers_told(event.type).record(event.count);
      const std::size_t offset = bytes.size();
      wire::encode_event(bytes, event.zxid, event.type, events.path_of(event));
      const std::span<const tree::WatcherId> watchers = events.watchers_of(event);
      std::ranges::transform(watchers, std::back_inserter(front.mailbox->watchers),
                             [](tree::WatcherId watcher) { return std::to_underlying(watcher); });
      front.mailbox->items.push_back(MailItem{.kind = MailItem::Kind::event,
                                              .zxid = event.zxid,
                                              .offset = offset,
                                              .length = bytes.size() - offset,
                                              .watchers = watchers.size()});
    }
  }
}

void Replica::State::post_to_all(const MailItem& item) {
  for (const Attached& front : fronts) {
    front.mailbox->items.push_back(item);
  }
}

void Replica::State::post(const Origin& origin, MailItem::Kind kind, std::size_t offset) {
  Mailbox& mailbox = *fronts[origin.front].mailbox;
  mailbox.items.push_back(MailItem{.kind = kind,
                                   .connection = origin.connection,
                                   .zxid = context.zxid,
                                   .offset = offset,
                                   .length = mailbox.bytes.size() - offset});
}

void Replica::State::post_reply(const wire::Command& command, tree::Status status, const Origin* origin) {
  if (origin == nullptr || origin->front == Origin::nobody) {
    return;
  }
  std::string& bytes = fronts[origin->front].mailbox->bytes;
  const std::size_t offset = bytes.size();
  const wire::ReplyHeader header{.xid = command.xid, .zxid = context.zxid, .status = status};
  const bool closes = command.opcode == wire::Opcode::close_session;
  if (status != tree::Status::ok || closes) {
    wire::encode_header_only(bytes, header);
  } else if (command.opcode == wire::Opcode::multi) {
    const auto& multi = std::get<wire::MultiRequest>(request);
    wire::encode_multi_reply(bytes, header, multi.opcodes, results);
  } else {
    wire::encode_write_reply(bytes, header, command.opcode, result);
  }
  post(*origin, closes ? MailItem::Kind::reply_then_close : MailItem::Kind::reply, offset);
}

void Replica::State::post_close(const Origin* origin) {
  if (origin != nullptr && origin->front != Origin::nobody) {
    post(*origin, MailItem::Kind::close, fronts[origin->front].mailbox->bytes.size());
  }
}

void Replica::State::post_connected(const Origin* origin, SessionId session, const wire::SessionRequest& wanted,
                                    std::uint32_t generation) {
  if (origin == nullptr || origin->front == Origin::nobody) {
    return;
  }
  Mailbox& mailbox = *fronts[origin->front].mailbox;
  const std::size_t offset = mailbox.bytes.size();
  wire::encode_connect_reply(mailbox.bytes, wire::ConnectReply{.timeout_ms = wanted.timeout_ms,
                                                               .session = session,
                                                               .password = wanted.password,
                                                               .with_read_only_flag = origin->with_read_only_flag});
  post(*origin, MailItem::Kind::connected, offset);
  MailItem& item = mailbox.items.back();
  item.session = session;
  item.generation = generation;
  item.timeout_ms = wanted.timeout_ms;
}

void Replica::State::post_resume_refused(const Origin* origin) {
  if (origin == nullptr || origin->front == Origin::nobody) {
    return;
  }
  Mailbox& mailbox = *fronts[origin->front].mailbox;
  const std::size_t offset = mailbox.bytes.size();
  wire::encode_connect_reply(mailbox.bytes, wire::ConnectReply{.with_read_only_flag = origin->with_read_only_flag});
  post(*origin, MailItem::Kind::refused, offset);
}

}  // namespace quorate::replica
