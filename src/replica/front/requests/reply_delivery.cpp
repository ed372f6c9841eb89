#include "replica/front/requests/reply_delivery.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "base/ensure.hpp"
#include "replica/common/read_answers.hpp"

namespace quorate::replica {
namespace {

bool has_refused_write(const Connection& connection) {
  return !connection.writes.unanswered.empty() && connection.writes.unanswered[0].is_refused;
}

}  // namespace

bool ReplyDelivery::drain(Mailbox& mail) {
  for (std::size_t budget = config_.mail_a_call; next_item_ < mail.items.size(); ++next_item_) {
    if (budget == 0) {
      return false;
    }
    const MailItem& item = mail.items[next_item_];
    if (item.kind != MailItem::Kind::event) {
      deliver(item, ByteView(mail.bytes).substr(item.offset, item.length));
      --budget;
      continue;
    }
    budget -= deliver_event(item, mail, budget);
    if (event_deliveries_ < item.watchers) {
      return false;
    }
    event_deliveries_ = 0;
  }
  mail.clear();
  delivered_up_to_ = tree_.last_zxid();
  next_item_ = 0;
  next_watcher_ = 0;
  for (const ConnectionRef ref : std::exchange(deferred_refusals_, {})) {
    if (Connection* connection = table_.find(ref)) {
      answer_refused_writes(*connection);
    }
  }
  return true;
}

std::size_t ReplyDelivery::deliver_event(const MailItem& item, const Mailbox& mail, std::size_t budget) {
  const std::size_t count = std::min(budget, item.watchers - event_deliveries_);
  const ByteView bytes = ByteView(mail.bytes).substr(item.offset, item.length);
  for (const std::uint32_t slot : std::span(mail.watchers).subspan(next_watcher_, count)) {
    ensure(slot < table_.slots().size(), "only this front's connections watch in its table");
    replies_.send_event(*table_.slots()[slot], item.zxid, bytes);
  }
  next_watcher_ += count;
  event_deliveries_ += count;
  return count;
}

void ReplyDelivery::deliver(const MailItem& item, ByteView bytes) {
  using Kind = MailItem::Kind;
  if (item.kind == Kind::state_replaced) {
    // Watched znodes may have changed without an event, and writes in flight will get no reply.
    closer_.close_all_clients(CloseReason::state_replaced);
    return;
  }
  if (item.kind == Kind::session_gone || item.kind == Kind::session_moved) {  // Protocol 8.4, 8.5.
    Connection* holder = table_.holder_of(item.session);
    ensure(holder == nullptr || holder->session.id == item.session, "a holder holds its session");
    if (holder != nullptr && item.kind == Kind::session_gone) {
      closer_.close(*holder, CloseReason::session_expired);
    } else if (holder != nullptr && holder->session.generation != item.generation) {
      closer_.close(*holder, CloseReason::session_moved);
    }
    return;
  }
  Connection* connection = table_.find(item.connection);
  if (connection == nullptr || connection->phase == Phase::closing) {
    return;
  }
  if (item.kind == Kind::reply || item.kind == Kind::reply_then_close) {
    deliver_reply(*connection, item, bytes);
  } else if (item.kind == Kind::connected) {
    handshake_.on_connected(*connection, item);
    replies_.send(*connection, bytes);
  } else if (item.kind == Kind::refused) {
    connection->output.bytes().append(bytes);
    closer_.close(*connection, CloseReason::session_refused);
  } else {
    closer_.close(*connection, CloseReason::session_moved);  // The write had no effect.
  }
}

void ReplyDelivery::deliver_reply(Connection& connection, const MailItem& item, ByteView bytes) {
  if (has_refused_write(connection)) {
    answer_refused_writes(connection);  // All events before this reply have been delivered.
  }
  if (connection.phase == Phase::closing) {
    return;
  }
  ensure(!connection.writes.unanswered.empty(), "a reply answers a write");
  const Unanswered request = flow_.pop_unanswered(connection);
  ensure(!request.is_refused, "refused writes are answered here, in their turn");
  connection.last_zxid = item.zxid;
  if (item.kind == MailItem::Kind::reply) {  // A closeSession succeeds even when the disk is low.
    barriers_.on_write_applied(connection);
  }
  delivered_up_to_ = std::max(delivered_up_to_, item.zxid);
  replies_.record_latency(connection, request.received, !request.is_read);
  if (!connection.flow.is_reading && connection.is_serving()) {
    table_.keep_alive(connection);  // Its pings are not being read (protocol 8.2).
  }
  replies_.send_encoded(connection, [bytes](std::string& out) { out.append(bytes); });
  connection.output.end_reply();
  if (item.kind == MailItem::Kind::reply_then_close) {
    closer_.close(connection, CloseReason::session_closed);
    return;
  }
  if (has_refused_write(connection)) {
    answer_refused_writes(connection);
  }
  if (!connection.input.empty()) {
    table_.make_ready(connection);
  }
}

void ReplyDelivery::refuse(Connection& connection, const Submission& write, Refusal refusal) {
  const std::size_t position = write.ordinal - connection.writes.first_ordinal;
  if (write.reads_before > 0) {
    Unanswered& first = connection.writes.unanswered[position - write.reads_before];
    first.is_refused = true;
    first.refusal = refusal;
    connection.writes.refused_reads.emplace_back(write.earlier_reads);
  }
  Unanswered& request = connection.writes.unanswered[position];
  request.is_refused = true;
  request.refusal = refusal;
  request.has_reads = write.reads_behind > 0;
  if (request.has_reads) {
    ensure(!write.reads.empty(), "a refused write comes back with the reads that went with it");
    connection.writes.refused_reads.emplace_back(write.reads);
  }
  if (write.opcode == wire::Opcode::close_session) {
    connection.receiving.is_closed = false;
  }
  // Undelivered mail goes first. There can be some when another loop reports the refusal between two turns.
  if (next_item_ + event_deliveries_ > 0 || tree_.last_zxid() > delivered_up_to_) {
    deferred_refusals_.push_back(connection.self);
  } else {
    answer_refused_writes(connection);
  }
}

// The error repeats the connection's last zxid, because later replies in the mailbox may be older than the tree.
void ReplyDelivery::answer_refused_writes(Connection& connection) {
  while (has_refused_write(connection)) {
    if (const Unanswered& first = connection.writes.unanswered[0]; first.is_read) {
      answer_refused_reads(connection, status_of(first.refusal));
      continue;
    }
    const Unanswered write = flow_.pop_unanswered(connection);
    const wire::ReplyHeader header{.xid = write.xid, .zxid = connection.last_zxid, .status = status_of(write.refusal)};
    // ClickHouse ends its session if an error has a body (KE-501).
    if (write.multi_operations > 0 && !connection.reads.has_discovered_keeper) {
      replies_.send_encoded(connection,
                            [&](std::string& out) { wire::encode_refused_multi(out, header, write.multi_operations); });
    } else {
      replies_.send_header(connection, header);
    }
    if (write.has_reads && connection.is_serving()) {
      answer_refused_reads(connection, header.status);
    }
    if (!connection.input.empty()) {
      table_.make_ready(connection);
    }
  }
}

// The reads that were attached to a refused write are answered from the tree. If the tree is ahead of the delivered
// mail, they would show a change before its event or its reply, so they get the write's error instead.
void ReplyDelivery::answer_refused_reads(Connection& connection, tree::Status refusal) {
  std::vector<std::string>& pending = connection.writes.refused_reads;
  ensure(!pending.empty(), "a refused write leaves its reads");
  const std::string frames = std::move(pending.front());
  pending.erase(pending.begin());
  const bool is_tree_ahead = tree_.last_zxid() > delivered_up_to_;
  const tree::Status status = is_tree_ahead ? refusal : tree::Status::ok;
  for (ByteView rest = frames; !rest.empty() && connection.is_serving();) {
    replies_.record_latency(connection, flow_.pop_unanswered(connection).received, false);
    connection.last_zxid = is_tree_ahead ? connection.last_zxid : tree_.last_zxid();
    replies_.send_encoded(connection, [&](std::string& out) {
      const ReadingClient client{
          .out = out, .credentials = connection.credentials(), .watches = watches_, .watcher = connection.watcher()};
      carried_.answer_next(client, connection.read_dialect(config_.keeper_extensions), connection.last_zxid, rest,
                           status, config_.sizes.multi_read_bytes_max);
    });
    connection.output.end_reply();
  }
}

}  // namespace quorate::replica
