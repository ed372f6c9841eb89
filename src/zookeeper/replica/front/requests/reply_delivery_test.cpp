#include "zookeeper/replica/front/requests/reply_delivery.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"

namespace quorate::replica::testing {
namespace {

TEST(ReplyDeliveryTest, a_refusal_waits_for_the_reply_before_it_and_repeats_its_zxid) {  // R-902, I-201
  FrontParts parts;
  Connection& connection = parts.client();
  parts.flow.push_unanswered(connection, {.xid = 1});
  parts.flow.push_unanswered(connection, {.xid = 2});
  parts.delivery.refuse(connection, {.request = {}, .ordinal = 1}, Refusal::busy);
  EXPECT_TRUE(connection.output.empty());

  Mailbox mail;
  wire::encode_header_only(mail.bytes, {.xid = 1, .zxid = Zxid{5}});
  mail.items.push_back(
      {.kind = MailItem::Kind::reply, .connection = connection.self, .zxid = Zxid{5}, .length = mail.bytes.size()});
  ASSERT_TRUE(parts.delivery.drain(mail));
  const auto sent = FrontParts::sent(connection);
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[1].xid, 2);
  EXPECT_EQ(sent[1].zxid, Zxid{5});
  EXPECT_EQ(sent[1].status, tree::Status::operation_timeout);
}

TEST(ReplyDeliveryTest, an_event_for_many_watchers_is_delivered_over_several_calls) {
  FrontParts parts;
  parts.config.mail_a_call = parts.config.events_a_call = 1;
  const Connection& first = parts.client(1);
  const Connection& second = parts.client(2);
  Mailbox mail;
  mail.bytes = "event";
  mail.watchers = {first.self.slot, second.self.slot};
  mail.items.push_back({.kind = MailItem::Kind::event, .zxid = Zxid{5}, .length = mail.bytes.size(), .watchers = 2});
  EXPECT_FALSE(parts.delivery.drain(mail));
  EXPECT_EQ(parts.delivery.next_zxid(mail), Zxid{5});
  EXPECT_TRUE(second.output.empty());
  EXPECT_TRUE(parts.delivery.drain(mail));
  EXPECT_EQ(first.output.view(), "event");
  EXPECT_EQ(second.output.view(), "event");
}

TEST(ReplyDeliveryTest, a_storm_of_events_takes_few_sends_and_delays_no_reply) {  // S-214
  constexpr std::size_t watchers = 1000;
  constexpr std::size_t changes = 200;
  FrontParts parts;
  parts.config.events_a_call = 10 * watchers;
  Mailbox mail;
  mail.bytes = "event";
  std::vector<std::uint32_t> slots;
  for (std::size_t each = 1; each <= watchers; ++each) {
    slots.push_back(parts.client(static_cast<std::int64_t>(each)).self.slot);
  }
  for (std::size_t change = 0; change < changes; ++change) {
    mail.watchers.insert(mail.watchers.end(), slots.begin(), slots.end());
    mail.items.push_back({.kind = MailItem::Kind::event, .zxid = Zxid{5}, .length = 5, .watchers = watchers});
  }
  Connection& bystander = parts.client(5000);
  std::size_t sends = 0;
  std::size_t bytes = 0;
  std::vector<ConnectionAction> actions;
  for (bool is_drained = false; !is_drained || parts.table.has_waiting_events();) {
    is_drained = parts.delivery.drain(mail);
    parts.replies.send_header(bystander, {.xid = wire::ping_xid});
    parts.table.take_actions(actions, 100);
    ASSERT_EQ(actions.front().connection, bystander.self);
    for (const ConnectionAction& action : std::span(actions).subspan(1)) {
      Connection& watcher = *parts.table.find(action.connection);
      ++sends;
      bytes += watcher.output.size();
      watcher.output.release();
    }
  }
  EXPECT_EQ(bytes, watchers * changes * 5);
  EXPECT_LE(sends, 3 * watchers);
}

}  // namespace
}  // namespace quorate::replica::testing
