#pragma once

#include <cstddef>
#include <vector>

#include "zookeeper/replica/front/requests/carried_reads.hpp"
#include "zookeeper/replica/front/requests/session_handshake.hpp"

namespace quorate::replica {

// Delivers the replies, watch events and session notices that the replica has put into the mailbox. It also answers the
// writes that the replica refused, in request order with the other replies.
//
// A connection gets its replies in request order, and their zxids never go back (I-201). A client gets a watch event
// before any reply that shows the change (I-207), so the caller must answer no read until drain() has returned true.
class ReplyDelivery {
 public:
  ReplyDelivery(const FrontConfig& config, const tree::Tree& tree, ConnectionTable& table, FlowControl& flow,
                ConnectionCloser& closer, ReplyWriter& replies, ReadBarriers& barriers, SessionHandshake& handshake,
                tree::WatchTable& watches)
      : config_(config),
        tree_(tree),
        table_(table),
        flow_(flow),
        closer_(closer),
        replies_(replies),
        barriers_(barriers),
        handshake_(handshake),
        watches_(watches),
        carried_(tree) {}

  // Delivers at most mail_a_call replies and events_a_call events. If nothing is left, it clears the mailbox and
  // returns true.
  [[nodiscard]] bool drain(Mailbox& mail);
  // The zxid of the first item that is not completely delivered, after drain() has returned false.
  [[nodiscard]] Zxid next_zxid(const Mailbox& mail) const { return mail.items[next_item_].zxid; }
  // Answers a refused write with an error, once all earlier replies and events have been delivered. The connection must
  // be in Phase::serving.
  void refuse(Connection& connection, const Submission& write, Refusal refusal);
  // Answers the refused writes at the head of the connection's queue. Their attached reads normally wait until the
  // mailbox is drained and any read barrier has passed. Pass `is_forced` when the reply to a later write must be sent
  // now. The attached reads then fail instead of waiting.
  void answer_refused_writes(Connection& connection, bool is_forced = false);

 private:
  // Sends the event to up to `budget` watchers that do not have it yet. Returns how many it was sent to.
  std::size_t deliver_event(const MailItem& item, const Mailbox& mail, std::size_t budget);
  void deliver(const MailItem& item, ByteView bytes);
  void deliver_reply(Connection& connection, const MailItem& item, ByteView bytes);
  [[nodiscard]] bool may_answer_refused_reads(Connection& connection);
  void answer_refused_reads(Connection& connection, tree::Status status);

  const FrontConfig& config_;
  const tree::Tree& tree_;
  ConnectionTable& table_;
  FlowControl& flow_;
  ConnectionCloser& closer_;
  ReplyWriter& replies_;
  ReadBarriers& barriers_;
  SessionHandshake& handshake_;
  tree::WatchTable& watches_;
  CarriedReads carried_;
  Zxid delivered_up_to_{};
  std::size_t next_item_ = 0;         // An index into Mailbox::items.
  std::size_t next_watcher_ = 0;      // An index into Mailbox::watchers.
  std::size_t event_deliveries_ = 0;  // How many watchers have already received the event at `next_item_`.
  // Connections whose refused writes are answered once the mailbox is empty.
  std::vector<ConnectionRef> deferred_refusals_;
};

}  // namespace quorate::replica
