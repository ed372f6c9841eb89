#include "replica/front/requests/reply_delivery.hpp"

#include <gtest/gtest.h>

#include "replica/testing/front_parts.hpp"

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
  parts.config.mail_a_call = 1;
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

}  // namespace
}  // namespace quorate::replica::testing
