#include "simulation/lab/migration/zab_link.hpp"

#include <memory>
#include <variant>
#include <vector>

#include "simulation/lab/zab/server.hpp"
#include "support/base/ensure.hpp"
#include "zookeeper/migrate/live/source_copy.hpp"

namespace quorate::lab::migration {
namespace {

using migrate::PacketType;

void write_snapshot_stream(std::string& out, const zab::History& state) {
  wire::Writer writer(out);
  const auto write_znode = [&writer](std::string_view path, const tree::StoredStat& stat) {
    writer.write_string(path);
    writer.write_buffer(empty_bytes);
    writer.write_long(-1);
    wire::write_stored_stat(writer, stat);
  };
  writer.write_int(0);  // Sessions.
  writer.write_int(0);  // ACLs.
  write_znode("", {.cversion = static_cast<std::int32_t>(state.size()), .pzxid = stamp_of(state.back()).zxid});
  for (const zab::Transaction& transaction : state) {
    const auto [zxid, time] = stamp_of(transaction);
    write_znode(path_of(transaction), {.czxid = zxid, .mzxid = zxid, .ctime = time, .mtime = time, .pzxid = zxid});
  }
  writer.write_string("/");
  writer.write_string("BenWasHere");
}

}  // namespace

std::string path_of(const zab::Transaction& transaction) {
  return fmt::format("/w{}", transaction.request);
}

wire::Stamp stamp_of(const zab::Transaction& transaction) {
  return {.zxid = static_cast<std::int64_t>(transaction.zxid.number()),
          .time = static_cast<std::int64_t>(transaction.request)};
}

std::string encode(const zab::Transaction& transaction) {
  std::string bytes;
  wire::Writer writer(bytes);
  writer.write_long(1);  // The session.
  writer.write_int(0);
  writer.write_long(stamp_of(transaction).zxid);
  writer.write_long(stamp_of(transaction).time);
  writer.write_int(std::to_underlying(wire::TransactionType::create));
  writer.write_string(path_of(transaction));
  writer.write_buffer(empty_bytes);
  wire::write_stored_acl(writer, {});
  writer.write_bool(false);
  writer.write_int(-1);
  return bytes;
}

void LinkEnd::on_payload(Id from, const Payload& payload) {
  if (link != nullptr) {
    link->receive(from, static_cast<const zab::Packet&>(payload));
  }
}

migrate::LinkNews PositionLink::take() {
  for (Id id = 1; id <= stage_.voters; ++id) {
    const auto* server = stage_.world.is_up(id) ? &static_cast<const zab::Server&>(stage_.world.node(id)) : nullptr;
    if (server != nullptr && server->state() == zab::State::leading && server->delivered > 0) {
      return {.position = stamp_of(server->history[server->delivered - 1]).zxid};
    }
  }
  return {.end = Error{.code = ErrorCode::not_found, .message = "nobody leads"}};
}

// Only a server that believes that it leads listens on its quorum port.
ZabLink::ZabLink(Stage& stage, LinkEnd& end, const migrate::LinkRequest& request)
    : stage_(stage), end_(end), request_(request), observer_(request, SIZE_MAX, answers_), heard_(stage.world.now()) {
  end_.link = this;
  std::vector<Id> leaders;
  for (Id id = 1; id <= stage.voters; ++id) {
    if (stage.world.is_up(id) && static_cast<const zab::Server&>(stage.world.node(id)).state() == zab::State::leading) {
      leaders.push_back(id);
    }
  }
  if (leaders.empty()) {
    error_ = {.code = ErrorCode::not_found, .message = "nobody leads"};
    return;
  }
  leader_ = leaders[stage.world.random().below(leaders.size())];
  if (stage.world.random().chance(3, 4)) {
    process_ = stage.machines[leader_ - 1].process;
  }
  channel_.id = stage.world.random().next_u64();
  send(zab::FollowerInfo{});
}

ZabLink::~ZabLink() {
  end_.link = end_.link == this ? nullptr : end_.link;
}

void ZabLink::send(zab::Message message) {
  stage_.world.send(end_.id(), leader_,
                    std::make_shared<const zab::Packet>(channel_.id, ++channel_.sent, std::move(message)));
}

migrate::LinkNews ZabLink::take() {
  migrate::LinkNews news = observer_.take();
  if (observer_.has_leader()) {
    news.leader = fmt::format("zk{}", leader_);
  }
  if (news.synced && news.synced->copy) {
    ensure(news.synced->copy->build({}).has_value(), "Zab's snapshot is well formed");
  }
  if (!error_ && stage_.world.now() - heard_ > silence_limit) {
    error_ = {.code = ErrorCode::refused, .message = "the leader is silent"};
  }
  if (!error_ && process_ && (!stage_.world.is_up(leader_) || stage_.machines[leader_ - 1].process != *process_)) {
    error_ = {.code = ErrorCode::refused, .message = "the leader's process has ended"};
  }
  news.end = error_;
  return news;
}

void ZabLink::receive(Id from, const zab::Packet& packet) {
  if (error_ || from != leader_ || packet.channel != channel_.id) {
    return;
  }
  const zab::Peer::Arrival arrival = zab::Peer::admit(channel_, packet);
  if (arrival == zab::Peer::Arrival::after_gap || std::holds_alternative<zab::Close>(packet.message)) {
    error_ = {.code = ErrorCode::refused, .message = "the connection has ended"};
  } else if (arrival == zab::Peer::Arrival::next) {
    heard_ = stage_.world.now();
    std::string packets;
    translate(packet.message, packets);
    answers_.clear();
    if (const Result<void> received = observer_.receive(packets, answers_); !received) {
      ensure(received.error().code == ErrorCode::diverged, received.error().message);
      error_ = received.error();
    }
  }
}

void ZabLink::translate(const zab::Message& message, std::string& packets) {
  const auto last = static_cast<std::uint64_t>(request_.last_zxid);
  const zab::Zxid own{.epoch = wire::epoch_of(request_.last_zxid), .counter = static_cast<std::uint32_t>(last)};
  if (const auto* offer = std::get_if<zab::NewEpoch>(&message)) {
    migrate::write_packet(packets, PacketType::leader_info, wire::start_of_epoch(offer->epoch));
    send(zab::AckEpoch{.current_epoch = 0, .last = own, .is_first = false});
  } else if (const auto* trunc = std::get_if<zab::Trunc>(&message)) {
    migrate::write_packet(packets, PacketType::trunc, static_cast<std::int64_t>(trunc->last.number()));
  } else if (const auto* snap = std::get_if<zab::Snap>(&message)) {
    has_sync_kind_ = true;
    migrate::write_packet(packets, PacketType::snap, stamp_of(snap->state.back()).zxid);
    write_snapshot_stream(packets, snap->state);
  } else if (const auto* diff = std::get_if<zab::Diff>(&message)) {
    if (!std::exchange(has_sync_kind_, true)) {
      migrate::write_packet(packets, PacketType::diff, 0);
    }
    for (const zab::Transaction& transaction : diff->transactions) {
      migrate::write_packet(packets, PacketType::proposal, stamp_of(transaction).zxid, encode(transaction));
      migrate::write_packet(packets, PacketType::commit, stamp_of(transaction).zxid);
    }
  } else if (const auto* leader = std::get_if<zab::NewLeader>(&message)) {
    migrate::write_packet(packets, PacketType::new_leader, wire::start_of_epoch(leader->epoch), stage_.ensemble_text());
    send(zab::AckNewLeader{});
  } else if (std::holds_alternative<zab::UpToDate>(message)) {
    migrate::write_packet(packets, PacketType::up_to_date, -1);
  } else if (const auto* inform = std::get_if<zab::Inform>(&message)) {
    migrate::write_packet(packets, PacketType::inform, stamp_of(inform->transaction).zxid, encode(inform->transaction));
  } else if (std::holds_alternative<zab::Ping>(message)) {
    migrate::write_packet(packets, PacketType::ping, 0);
    send(zab::Ping{});
  }
}

}  // namespace quorate::lab::migration
