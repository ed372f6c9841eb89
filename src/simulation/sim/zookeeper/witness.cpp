#include "simulation/sim/zookeeper/witness.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "support/base/generic/collect.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::sim {
namespace {

using tree::EventType;
using tree::Status;
using tree::WatcherType;
using tree::WatchKind;
using wire::Opcode;

constexpr std::size_t header_bytes = 16;
constexpr std::size_t length_prefix_bytes = 4;

bool is_write(Opcode opcode) {
  return info_of(opcode).op_class == wire::OpClass::write;
}

std::string name_of(Opcode opcode) {
  return std::string(info_of(opcode).name);
}

// Returns the first 200 bytes, with unprintable ones escaped.
std::string printable(ByteView bytes) {
  std::string text;
  for (const char byte : bytes.substr(0, 200)) {
    const auto code = static_cast<unsigned char>(byte);
    text += code >= 0x20 && code < 0x7f ? std::string(1, byte) : fmt::format("<{:02x}>", code);
  }
  return text;
}

// Returns whether the removeWatches request `call` matches a watch with this path and kind (protocol 3.11).
bool is_meant(const Call& call, std::string_view path, WatchKind kind) {
  switch (static_cast<WatcherType>(call.mode)) {
    case WatcherType::any:
      return path == call.path;
    case WatcherType::children:
      return path == call.path && kind == WatchKind::child;
    case WatcherType::data:
      return path == call.path && kind == WatchKind::data;
    case WatcherType::persistent:
      return path == call.path && kind == WatchKind::persistent;
    case WatcherType::persistent_recursive:
      return path == call.path && kind == WatchKind::persistent_recursive;
  }
  return false;
}

std::string describe(const std::vector<ZnodeChange>& events) {
  std::string text;
  for (const ZnodeChange& event : events) {
    text += fmt::format(" {} {},", std::to_underlying(event.type), event.path);
  }
  return text.empty() ? " nothing," : text;
}

}  // namespace

UserReply parse_reply(ByteView payload) {
  wire::Reader reader(payload);
  UserReply reply{.whole = payload, .body = payload.substr(std::min(payload.size(), header_bytes))};
  reply.xid = reader.read_int();
  reply.zxid = Zxid{reader.read_long()};
  reply.status = static_cast<Status>(reader.read_int());
  return reply;
}

void Witness::violate(const char* invariant, const std::string& words) const {
  judges_.violate(invariant, fmt::format("{}, session {:x}: {}", name_, raw(session_), words));
}

// ---- The session.

void Witness::begins(SessionId session) {
  session_ = session;
  seen_ = Zxid{};
  watches_.clear();
  heard_.clear();
  is_catching_up_ = false;
}

void Witness::resumes() {
  heard_.clear();
  is_catching_up_ = true;
}

WatchLists Witness::watch_lists() const {
  WatchLists lists;
  for (const Watch& watch : watches_) {
    switch (watch.kind) {
      case WatchKind::data:
        (watch.of_absent ? lists.exist : lists.data).push_back(watch.path);
        break;
      case WatchKind::child:
        lists.child.push_back(watch.path);
        break;
      case WatchKind::persistent:
        lists.persistent.push_back(watch.path);
        break;
      case WatchKind::persistent_recursive:
        lists.recursive.push_back(watch.path);
        break;
    }
  }
  return lists;
}

void Witness::is_refused() {
  if (judges_.checks("I-210") && chronicle_.find_session(session_) != nullptr) {
    violate("I-210", "the session is reported as expired, but is still alive");
  }
}

// ---- Replies.

void Witness::reply(const Call& call, const UserReply& reply) {
  judge_time(call, reply);
  // A refused request never reached the log, so there is no result to compare.
  if (judges_.excuses("I-302", unless("refused-request", reply.is_refusal()))) {
    if (is_write(call.opcode)) {
      refused_.emplace_back(session_, call.xid);
    }
  } else if (!call.keeper_reads.empty()) {
    check_keeper_reads(call, reply);
  } else if (call.path == keeper_flags_path) {
    check_keeper_flags(reply);
  } else if (is_write(call.opcode)) {
    judge_write(call, reply);
  } else if (call.opcode == Opcode::get_children) {
    judge_children(call, reply);
  } else {
    judge_bytes(call, reply, expected_read(call, reply));
  }
  if (call.opcode == Opcode::set_watches || call.opcode == Opcode::set_watches2) {
    judge_watches_set(reply.zxid);
  } else if (!judges_.excuses("I-207", unless("watches-not-restored", is_catching_up_))) {
    judge_watches(reply.zxid);
    judge_lasting_watches(reply.zxid);
  }
  seen_ = std::max(seen_, reply.zxid);
  if (reply.is_refusal()) {
    return;
  }
  if (call.watches) {
    add_watch(call, reply);
  } else if (!call.keeper_reads.empty()) {
    add_keeper_watches(call, reply);
  } else if (call.opcode == Opcode::add_watch) {
    put_watch({.path = call.path,
               .kind = call.mode == 0 ? WatchKind::persistent : WatchKind::persistent_recursive,
               .since = reply.zxid});
  } else if (call.opcode == Opcode::remove_watches) {
    std::erase_if(watches_, [&call](const Watch& watch) { return is_meant(call, watch.path, watch.kind); });
  }
}

// Checks that the session's zxids never decrease (I-201), and that linearizable calls respect real-time order (I-502).
void Witness::judge_time(const Call& call, const UserReply& reply) {
  if (judges_.checks("I-201") && (reply.zxid < seen_ || reply.zxid > chronicle_.last())) {
    violate("I-201", fmt::format("{} is answered at zxid {} after {}; committed is {}", name_of(call.opcode),
                                 raw(reply.zxid), raw(seen_), raw(chronicle_.last())));
  }
  // A read must not see a later write of the same session. So a write cannot have the zxid of an earlier read.
  if (is_write(call.opcode) && !reply.is_refusal() && judges_.checks("I-202") && reply.zxid == read_at_) {
    violate("I-202", fmt::format("{} is executed at zxid {}, which an earlier read has seen", name_of(call.opcode),
                                 raw(reply.zxid)));
  }
  read_at_ = info_of(call.opcode).op_class == wire::OpClass::read && !reply.is_refusal() ? reply.zxid : read_at_;
  const bool is_late = is_write(call.opcode) ? reply.zxid <= call.floor : reply.zxid < call.floor;
  if (call.is_linearizable && judges_.checks("I-203", unless("refused-request", reply.is_refusal())) && is_late) {
    violate("I-203", fmt::format("{} {} is answered at zxid {}, and {} was known before it was called",
                                 name_of(call.opcode), call.path, raw(reply.zxid), raw(call.floor)));
  }
}

void Witness::judge_write(const Call& call, const UserReply& reply) {
  const Written* written = chronicle_.find(reply.zxid);
  if (judges_.checks("I-204") &&
      (written == nullptr || written->is_void || written->session != session_ || written->xid != call.xid)) {
    violate("I-204", fmt::format("write {} is answered at zxid {}, but that log entry does not execute it", call.xid,
                                 raw(reply.zxid)));
    return;
  }
  const wire::ReplyHeader header{.xid = call.xid, .zxid = reply.zxid, .status = written->status};
  const std::vector<tree::OperationResult> results =
      vector_of(written->results, [](const tree::testing::ModelResult& each) {
        return tree::OperationResult{.status = each.status, .path = each.path, .stat = each.stat};
      });
  std::string expected;
  if (written->status != Status::ok || call.opcode == Opcode::close_session) {
    wire::encode_header_only(expected, header);
  } else if (written->is_extension) {
    wire::encode_header_only(expected, header);
    expected += expected_write_body(*written);  // This leaves the length prefix wrong, but judge_bytes() skips it.
  } else if (call.opcode == Opcode::multi) {
    wire::encode_multi_reply(expected, header, written->opcodes, results);
  } else if (call.opcode == Opcode::reconfig) {
    const ZnodeVersion* members = chronicle_.find(tree::members_path, reply.zxid);
    wire::encode_data_reply(expected, header, members->data, members->stat);
  } else {
    wire::encode_write_reply(expected, header, call.opcode, results.front());
  }
  judge_bytes(call, reply, expected);
}

std::string Witness::expected_read(const Call& call, const UserReply& reply) const {
  std::string expected;
  wire::ReplyHeader header{.xid = call.xid, .zxid = reply.zxid};
  if (call.opcode == Opcode::sync) {
    wire::encode_string_reply(expected, header, call.path, true);
    return expected;
  }
  if (call.opcode == Opcode::add_watch) {
    wire::encode_int_reply(expected, header, 0);
    return expected;
  }
  if (call.opcode == Opcode::remove_watches) {
    const bool is_there =
        std::ranges::any_of(watches_, [&call](const Watch& watch) { return is_meant(call, watch.path, watch.kind); });
    header.status = is_there ? Status::ok : Status::no_watcher;
    wire::encode_header_only(expected, header);
    return expected;
  }
  const bool reads = call.opcode == Opcode::get_data || call.opcode == Opcode::exists || call.opcode == Opcode::get_acl;
  const ZnodeVersion* znode = reads ? chronicle_.find(call.path, reply.zxid) : nullptr;
  if (znode == nullptr) {
    header.status = reads ? Status::no_node : Status::ok;
    wire::encode_header_only(expected, header);
  } else if (call.opcode == Opcode::get_data) {
    wire::encode_data_reply(expected, header, znode->data, znode->stat);
  } else if (call.opcode == Opcode::get_acl) {
    std::vector<tree::AclEntry> acl;
    std::ranges::transform(znode->acl, std::back_inserter(acl), [](const tree::testing::ModelAclEntry& entry) {
      return tree::AclEntry{.permissions = entry.permissions, .identity = {.scheme = entry.scheme, .id = entry.id}};
    });
    // Digest hashes are shown in full, because every client has the admin permission (protocol 3.6).
    wire::encode_acl_reply(expected, header, acl, znode->stat, false);
  } else {
    wire::encode_stat_reply(expected, header, znode->stat);
  }
  return expected;
}

void Witness::judge_bytes(const Call& call, const UserReply& reply, const std::string& expected) {
  const ByteView wanted = ByteView(expected).substr(length_prefix_bytes);
  if (judges_.checks("I-302") && reply.whole != wanted) {
    violate("I-302",
            fmt::format("{} {} at zxid {} is answered with {} {}; by the log it is {} {}", name_of(call.opcode),
                        call.path, raw(reply.zxid), std::to_underlying(reply.status), printable(reply.body),
                        std::to_underlying(parse_reply(wanted).status), printable(parse_reply(wanted).body)));
  }
}

// Checks a getChildren reply, whose names may be in any order.
void Witness::judge_children(const Call& call, const UserReply& reply) {
  const bool exists = chronicle_.find(call.path, reply.zxid) != nullptr;
  std::vector<std::string> names;
  wire::Reader reader(reply.body);
  for (std::int32_t left = exists ? reader.read_count(4) : 0; left > 0; --left) {
    names.emplace_back(reader.read_string());
  }
  std::ranges::sort(names);
  const bool is_right = reply.status == (exists ? Status::ok : Status::no_node) && reader.ok() &&
                        (!exists || names == chronicle_.children(call.path, reply.zxid));
  if (judges_.checks("I-302") && !is_right) {
    violate("I-302", fmt::format("getChildren {} at zxid {} is answered with {} {}", call.path, raw(reply.zxid),
                                 std::to_underlying(reply.status), printable(reply.body)));
  }
}

// ---- ClickHouse Keeper's extensions.

void Witness::check_keeper_reads(const Call& call, const UserReply& reply) {
  ++keeper_reads_;
  wire::Reader reader(reply.body);
  const bool is_right =
      call.opcode == Opcode::multi_read
          ? reply.status == Status::ok && are_right_answers(chronicle_, call.keeper_reads, reply.zxid, reader)
          : is_right_answer(chronicle_, call.keeper_reads.front(), reply.zxid, reply.status, reader);
  if (judges_.checks("I-302") && (!is_right || !reader.ok() || reader.remaining() > 0)) {
    violate("I-302",
            fmt::format("{} {} at zxid {} is answered with {} {}", name_of(call.opcode), call.keeper_reads.front().path,
                        raw(reply.zxid), std::to_underlying(reply.status), printable(reply.body)));
  }
}

// KE-601: a server always advertises Keeper's write operations.
void Witness::check_keeper_flags(const UserReply& reply) {
  const ByteView flags = wire::Reader(reply.body).read_buffer();
  if (judges_.checks("I-302") && (reply.status != Status::ok || !offers_writes(flags))) {
    violate("I-302", fmt::format("the feature flags are {} {}", std::to_underlying(reply.status), printable(flags)));
  }
}

void Witness::add_keeper_watches(const Call& call, const UserReply& reply) {
  for (const KeeperRead& read : call.keeper_reads) {
    const bool exists = chronicle_.find(read.path, reply.zxid) != nullptr;
    if (read.watches && (exists || read.opcode == Opcode::exists)) {
      put_watch({.path = read.path,
                 .kind = read.lists_children() ? WatchKind::child : WatchKind::data,
                 .of_absent = !exists,
                 .since = reply.zxid});
    }
  }
}

// ---- Watches.

void Witness::add_watch(const Call& call, const UserReply& reply) {
  const bool is_absent = call.opcode == Opcode::exists && reply.status == Status::no_node;
  if (reply.status != Status::ok && !is_absent) {
    return;
  }
  put_watch({.path = call.path,
             .kind = call.opcode == Opcode::get_children ? WatchKind::child : WatchKind::data,
             .of_absent = is_absent,
             .since = reply.zxid});
}

void Witness::put_watch(Watch&& watch) {
  const bool is_known = std::ranges::any_of(
      watches_, [&](const Watch& each) { return each.path == watch.path && each.kind == watch.kind; });
  if (!is_known) {
    watches_.push_back(std::move(watch));
  }
}

// I-207: before a client gets a reply at `zxid`, it must have got the event of every watched change up to that zxid.
void Witness::judge_watches(Zxid zxid) {
  for (const Watch& watch : watches_) {
    const std::optional<PathChange> change = first_change(watch);
    if (judges_.checks("I-207") && change && change->zxid <= zxid) {
      violate("I-207", fmt::format("a reply at zxid {} precedes the event for the change of {} at {}, watched since {}",
                                   raw(zxid), watch.path, raw(change->zxid), raw(watch.since)));
    }
  }
}

bool Witness::Watch::hears_of(const ZnodeChange& event, Zxid zxid) const {
  if (zxid <= since) {
    return false;
  }
  if (kind == WatchKind::persistent) {
    return event.path == path;
  }
  const std::string top = path == "/" ? path : path + "/";
  return event.type != EventType::children_changed && (event.path == path || event.path.starts_with(top));
}

// Returns the events that the persistent watches must deliver for one entry. Each event is due once, however many
// watches match it (protocol 7.4).
std::vector<ZnodeChange> Witness::lasting_events(Zxid zxid) const {
  std::vector<ZnodeChange> events;
  const auto tell = [&](ZnodeChange&& event) {
    if (std::ranges::any_of(watches_,
                            [&](const Watch& watch) { return watch.lasts() && watch.hears_of(event, zxid); })) {
      events.push_back(std::move(event));
    }
  };
  for (const ZnodeChange& change : chronicle_.find(zxid)->changes) {
    tell(ZnodeChange(change));
    if (change.type != EventType::data_changed) {
      tell({.type = EventType::children_changed, .path = std::string(tree::parent_of(change.path))});
    }
  }
  return events;
}

// I-207, I-208: persistent watches must report exactly the matching changes, once and in order. Each event must arrive
// before any reply that reflects its change.
void Witness::judge_lasting_watches(Zxid zxid) {
  auto heard = heard_.begin();
  const bool has_any = std::ranges::any_of(watches_, &Watch::lasts);
  for (Zxid at{raw(judged_) + 1}; has_any && at <= zxid; at = Zxid{raw(at) + 1}) {
    std::vector<ZnodeChange> due = lasting_events(at);
    std::vector<ZnodeChange> told;
    for (; heard != heard_.end() && heard->first == at; ++heard) {
      told.push_back(std::move(heard->second));
    }
    if (judges_.excuses("I-208", unless("order-of-ephemerals", chronicle_.find(at)->ends_session()))) {
      std::ranges::sort(due);
      std::ranges::sort(told);
    }
    if (judges_.checks("I-207") && judges_.checks("I-208") && told != due) {
      violate(told.size() < due.size() ? "I-207" : "I-208",
              fmt::format("persistent watches reported{} but zxid {} requires{} before a reply at {}", describe(told),
                          raw(at), describe(due), raw(zxid)));
    }
  }
  heard_.clear();
  judged_ = std::max(judged_, zxid);
}

// Returns the change that fires a one-shot watch. Returns nothing if there is none yet, or if the watch is persistent.
std::optional<PathChange> Witness::first_change(const Watch& watch) const {
  return watch.lasts() ? std::nullopt : chronicle_.first_change(watch.path, watch.of_children(), watch.since);
}

void Witness::event(const UserReply& event) {
  wire::Reader reader(event.body);
  const auto type = static_cast<EventType>(reader.read_int());
  reader.read_int();
  const std::string path(reader.read_string());
  if (event.zxid == Zxid{-1}) {
    missed_event(type, path);
    return;
  }
  if (judges_.checks("I-201") && (event.zxid < seen_ || event.zxid > chronicle_.last())) {
    violate("I-201", fmt::format("an event of zxid {} comes after {}", raw(event.zxid), raw(seen_)));
  }
  seen_ = std::max(seen_, event.zxid);
  const std::size_t told = std::erase_if(watches_, [&](const Watch& watch) {
    const std::optional<PathChange> change = first_change(watch);
    return watch.path == path && change && change->zxid == event.zxid && change->type == type;
  });
  const ZnodeChange told_of{.type = type, .path = path};
  const bool is_of_lasting = !is_catching_up_ && std::ranges::any_of(watches_, [&](const Watch& watch) {
    return watch.lasts() && watch.hears_of(told_of, event.zxid);
  });
  if (is_of_lasting) {
    heard_.emplace_back(event.zxid, told_of);
  } else if (judges_.checks("I-208") && told == 0) {
    violate("I-208", fmt::format("an event {} of {} at zxid {} matches no watch", std::to_underlying(type), path,
                                 raw(event.zxid)));
  }
}

// Checks an event for a change that the client missed while it was disconnected. The server derives the event's type
// from the znode's current state, so it need not be the type of the first missed change (protocol 7.6).
void Witness::missed_event(EventType type, std::string_view path) {
  const auto told = std::ranges::find_if(watches_, [&](const Watch& watch) {
    const bool is_meant = type == EventType::created            ? watch.of_absent
                          : type == EventType::deleted          ? !watch.of_absent
                          : type == EventType::children_changed ? watch.of_children()
                                                                : !watch.of_children() && !watch.of_absent;
    return is_meant && watch.path == path && first_change(watch);
  });
  if (judges_.checks("I-208") && (told == watches_.end() || !is_catching_up_)) {
    violate("I-208", fmt::format("a missed event {} of {} matches no watch", std::to_underlying(type), path));
    return;
  }
  watches_.erase(told);
}

// I-209: by the time setWatches is answered, every one-shot watch whose znode has changed must have fired. Persistent
// watches need not report changes that happened while the client was disconnected.
void Witness::judge_watches_set(Zxid zxid) {
  is_catching_up_ = false;
  judged_ = zxid;
  for (Watch& watch : watches_) {
    const ZnodeVersion* znode = chronicle_.find(watch.path, zxid);
    const bool is_same =
        (watch.of_absent ? znode == nullptr
                         : znode != nullptr && (watch.of_children() ? znode->stat.pzxid : znode->stat.mzxid) <= seen_);
    if (judges_.checks("I-209", unless("persistent-watch", watch.lasts())) && !is_same) {
      violate("I-209", fmt::format("{} has changed between zxid {} and {}, but no event was sent", watch.path,
                                   raw(watch.since), raw(zxid)));
    }
    watch.since = zxid;
  }
}

void Witness::judge_refusals() const {
  for (const auto& [session, xid] : refused_) {
    if (judges_.checks("I-204") && chronicle_.holds(session, xid)) {
      violate("I-204", fmt::format("write {} was refused and is in the log", xid));
    }
  }
}

}  // namespace quorate::sim
