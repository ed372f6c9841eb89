#include "zookeeper/migrate/live/observer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>

#include "support/base/limits.hpp"
#include "support/base/text.hpp"
#include "zookeeper/migrate/live/ensemble.hpp"
#include "zookeeper/migrate/live/source_copy.hpp"
#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::migrate {
namespace {

constexpr std::int32_t learner_protocol = 0x10000;
constexpr std::size_t packet_head_bytes = 16;  // The type, the zxid and the length of the data.
constexpr std::size_t packet_tail_bytes = 4;   // The null list of identities.

std::unexpected<Error> unexpected_packet(PacketType type) {
  return failure(ErrorCode::corrupt,
                 fmt::format("the leader sent a packet of type {} out of turn; is this ZooKeeper's "
                             "quorum port, and are sslQuorum and quorum.auth set as they are there?",
                             std::to_underlying(type)));
}

std::unexpected<Error> leader_is_behind(std::string_view what, std::int64_t zxid, std::int64_t copy) {
  return failure(ErrorCode::diverged, fmt::format("ZooKeeper's leader {} {}, but the copy has reached {}", what,
                                                  hex_id(zxid), hex_id(copy)));
}

}  // namespace

void write_packet(std::string& out, PacketType type, std::int64_t zxid, ByteView data) {
  wire::Writer writer(out);
  writer.write_int(std::to_underlying(type));
  writer.write_long(zxid);
  writer.write_buffer(data);
  writer.write_int(wire::Reader::null_vector);
}

// OBSERVERINFO always carries epoch 0. A new ZooKeeper leader picks an epoch above those of its learners, and Quorate
// must not influence that choice (M-102).
Observer::Observer(const LinkRequest& request, std::size_t snapshot_bytes_max, std::string& out)
    : copy_zxid_(request.last_zxid),
      asks_position_(request.asks_position),
      snapshot_bytes_max_(snapshot_bytes_max),
      last_zxid_(request.last_zxid) {
  std::string info;
  wire::Writer writer(info);
  writer.write_long(static_cast<std::int64_t>(request.observer_id));
  writer.write_int(learner_protocol);
  writer.write_long(0);
  write_packet(out, PacketType::observer_info, 0, info);
}

Result<void> Observer::receive(ByteView bytes, std::string& out) {
  input_.append(bytes);
  Result<bool> goes_on = true;
  while (goes_on.value_or(false) && !news_.position) {
    goes_on = stage_ == Stage::snapshot ? read_snapshot() : read_packets(out);
  }
  return goes_on ? Result<void>() : std::unexpected(std::move(goes_on.error()));
}

LinkNews Observer::take() {
  LinkNews news = is_synced() ? std::exchange(news_, {})
                              : LinkNews{.has_begun_snapshot = std::exchange(news_.has_begun_snapshot, false),
                                         .position = news_.position};
  if (stage_ > Stage::sync_kind) {
    progress_.zxid = last_zxid_;
    progress_.is_synced = is_synced();
    news.progress = progress_;
  }
  return news;
}

Result<bool> Observer::read_packets(std::string& out) {
  ByteView rest = input_;
  while (stage_ != Stage::snapshot && !news_.position && rest.size() >= packet_head_bytes) {
    wire::Reader reader(rest);
    Packet packet{.type = PacketType{reader.read_int()}, .zxid = reader.read_long(), .data = {}};
    const std::int32_t length = wire::Reader(reader).read_int();
    if (!has_leader() && packet.type != PacketType::leader_info) {
      return unexpected_packet(packet.type);
    }
    if (length < -1 || std::cmp_greater(length, limits::frame_bytes_ceiling)) {
      return failure(ErrorCode::corrupt, fmt::format("the leader sent a packet of {} bytes; the limit is {} MiB",
                                                     length, limits::frame_bytes_ceiling >> 20U));
    }
    if (rest.size() < packet_head_bytes + static_cast<std::size_t>(std::max(length, 0)) + packet_tail_bytes) {
      break;
    }
    packet.data = reader.read_buffer();
    if (reader.read_int() > 0) {
      return failure(ErrorCode::corrupt, "the leader sent a packet with identities");
    }
    rest.remove_prefix(reader.position());
    const Result<void> done = stage_ == Stage::leader_info ? greet(packet, out)
                              : stage_ == Stage::sync_kind ? begin_sync(packet)
                                                           : follow(packet, out);
    if (!done) {
      return std::unexpected(done.error());
    }
  }
  input_.erase(0, input_.size() - rest.size());
  return stage_ == Stage::snapshot;
}

Result<bool> Observer::read_snapshot() {
  Result<bool> is_complete = scanner_.scan(input_);
  if (is_complete && scanner_.length() > snapshot_bytes_max_) {
    return failure(ErrorCode::refused, fmt::format("ZooKeeper's snapshot exceeds {} MiB, which is this server's limit "
                                                   "for the tree; add memory, or raise treeMemoryLimitInMb",
                                                   snapshot_bytes_max_ >> 20U));
  }
  if (is_complete.value_or(false)) {
    std::string snapshot = std::exchange(input_, input_.substr(scanner_.length()));
    snapshot.resize(scanner_.length());
    synced_.copy = std::make_shared<SourceCopy>(std::move(snapshot), last_zxid_);
    stage_ = Stage::new_leader;
  }
  return is_complete;
}

// Answers LEADERINFO. Sending -1 as the epoch keeps this ACKEPOCH out of the leader's election checks (M-102).
Result<void> Observer::greet(const Packet& packet, std::string& out) {
  synced_.epoch = wire::epoch_of(packet.zxid);
  if (synced_.epoch > wire::last_usable_epoch) {
    return failure(ErrorCode::refused, "no zxids are left above ZooKeeper's epoch");
  }
  if (synced_.epoch < wire::epoch_of(copy_zxid_)) {
    return leader_is_behind("is in the epoch of", packet.zxid, copy_zxid_);
  }
  std::string no_epoch;
  wire::Writer(no_epoch).write_int(-1);
  // To learn the leader's position, claim the epoch's highest possible zxid. The leader then answers TRUNC with its own
  // last zxid, and sends no data (M-110).
  const std::int64_t claimed = asks_position_ ? wire::start_of_epoch(synced_.epoch + 1) - 1 : copy_zxid_;
  write_packet(out, PacketType::ack_epoch, claimed, no_epoch);
  stage_ = Stage::sync_kind;
  return {};
}

Result<void> Observer::begin_sync(const Packet& packet) {
  if (asks_position_) {
    if (packet.type != PacketType::trunc && packet.type != PacketType::snap && packet.type != PacketType::diff) {
      return unexpected_packet(packet.type);
    }
    news_.position = packet.zxid;
    return {};
  }
  if (packet.type == PacketType::trunc) {
    // Never obey TRUNC, because Quorate has copied only committed transactions (M-103).
    return leader_is_behind("has only reached", packet.zxid, copy_zxid_);
  }
  if (packet.type == PacketType::diff) {
    stage_ = Stage::new_leader;
    if (copy_zxid_ == 0) {
      // A DIFF from zxid 0 holds the ensemble's whole history, so start from an empty tree.
      synced_.copy = std::make_shared<SourceCopy>(std::string(), 0);
    }
    return {};
  }
  if (packet.type != PacketType::snap || packet.zxid < 0 || wire::epoch_of(packet.zxid) > synced_.epoch) {
    return unexpected_packet(packet.type);
  }
  news_.has_begun_snapshot = true;
  last_zxid_ = packet.zxid;
  stage_ = Stage::snapshot;
  return {};
}

Result<void> Observer::follow(const Packet& packet, std::string& out) {
  news_.heard = highest_ = std::max(highest_, packet.zxid);
  switch (packet.type) {
    case PacketType::ping:
      if (stage_ != Stage::new_leader) {  // The leader accepts no ping before the ACK of NEWLEADER.
        write_packet(out, PacketType::ping, packet.zxid, empty_bytes);
      }
      return {};
    case PacketType::inform:
      return commit(packet.zxid, packet.data);
    case PacketType::inform_and_activate:
      return commit(packet.zxid, packet.data.substr(std::min(packet.data.size(), sizeof(std::int64_t))));
    case PacketType::proposal:
      early_bytes_ += packet.data.size() + sizeof(proposals_.front());
      if (stage_ != Stage::new_leader || early_bytes_ > backlog_bytes_max) {
        return failure(ErrorCode::refused, "the leader sent too many proposals, or one out of turn");
      }
      proposals_.emplace_back(packet.zxid, packet.data);
      return {};
    case PacketType::commit:
    case PacketType::commit_and_activate: {
      if (proposals_.empty() || proposals_.front().first != packet.zxid) {
        return unexpected_packet(packet.type);
      }
      const std::string transaction = std::move(proposals_.front().second);
      proposals_.pop_front();
      early_bytes_ -= transaction.size();
      return commit(packet.zxid, transaction);
    }
    default:
      return end_sync(packet, out);
  }
}

Result<void> Observer::end_sync(const Packet& packet, std::string& out) {
  if (packet.type == PacketType::new_leader && stage_ == Stage::new_leader) {
    if (const Result<Ensemble> ensemble = parse_ensemble(packet.data); !ensemble) {
      return failure(ErrorCode::corrupt, "in the leader's configuration, " + ensemble.error().message);
    }
    synced_.ensemble = packet.data;
    stage_ = Stage::up_to_date;
  } else if (packet.type == PacketType::up_to_date && stage_ == Stage::up_to_date) {
    // Fail if the leader is behind Quorate. The exception is a Quorate zxid with counter 0, which marks the start of an
    // epoch and is not a transaction that the leader could lack.
    if (last_zxid_ < copy_zxid_ && copy_zxid_ != wire::start_of_epoch(wire::epoch_of(copy_zxid_))) {
      return leader_is_behind("has sent a snapshot of", last_zxid_, copy_zxid_);
    }
    synced_.zxid = last_zxid_;
    news_.synced = std::exchange(synced_, {.epoch = synced_.epoch});
    stage_ = Stage::streaming;
  } else {
    return unexpected_packet(packet.type);
  }
  write_packet(out, PacketType::ack, wire::start_of_epoch(synced_.epoch));
  return {};
}

Result<void> Observer::commit(std::int64_t zxid, ByteView transaction) {
  if (zxid <= last_zxid_) {
    return {};  // A duplicate: the leader began to forward transactions before it took the snapshot.
  }
  const std::optional<wire::TransactionHeader> header = wire::decode_transaction_header(transaction);
  if (!header || header->stamp.zxid != zxid ||
      !wire::decode_transaction_body(*header, transaction.substr(wire::TransactionHeader::bytes))) {
    return failure(ErrorCode::corrupt, fmt::format("the leader's transaction {} cannot be decoded", hex_id(zxid)));
  }
  if (!wire::is_next_zxid(last_zxid_, zxid) || wire::epoch_of(zxid) > synced_.epoch) {
    return failure(ErrorCode::corrupt,
                   fmt::format("the leader sent transaction {} after {}", hex_id(zxid), hex_id(last_zxid_)));
  }
  last_zxid_ = zxid;
  progress_.time = header->stamp.time;
  ++progress_.transactions;
  progress_.bytes += transaction.size();
  early_bytes_ += is_synced() ? 0 : transaction.size() + sizeof(std::string);
  if (early_bytes_ > backlog_bytes_max) {
    return failure(ErrorCode::no_space, "more than 256 MiB of transactions came before the link was up to date");
  }
  if (stage_ == Stage::new_leader && synced_.copy) {
    // The fuzzy snapshot may already contain some of this transaction's effects, so it must be replayed idempotently on
    // that snapshot (M-104).
    synced_.copy->add(transaction);
  } else {
    news_.transactions.emplace_back(transaction);
    news_.bytes += transaction.size();
  }
  return {};
}

}  // namespace quorate::migrate
