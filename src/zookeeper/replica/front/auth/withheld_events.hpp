#pragma once

#include <vector>

#include "zookeeper/replica/front/connections/reply_writer.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::replica {

// WithheldEvents makes sure that a client which regains access does not go on waiting for an event that the rules have
// kept from it. A one-shot watch gets that event late. A persistent watch may have missed any number of events,
// so its connection is closed, after which clients read their state again.
class WithheldEvents {
 public:
  WithheldEvents(const tree::Tree& tree, tree::WatchTable& watches, ConnectionTable& table, ConnectionCloser& closer,
                 ReplyWriter& replies)
      : tree_(tree), watches_(watches), table_(table), closer_(closer), replies_(replies) {}

  // Acts on the changes of rules since the last call. The mailbox must be empty, so that events stay in order.
  void follow_rules();
  // A new login may bring grants with it, so the next follow_rules() looks at this connection too.
  void note_login(Connection& connection);

 private:
  void release(Connection& connection, bool has_new_login);

  const tree::Tree& tree_;
  tree::WatchTable& watches_;
  ConnectionTable& table_;
  ConnectionCloser& closer_;
  ReplyWriter& replies_;
  std::vector<ConnectionRef> logged_in_;
  Zxid checked_{};  // The newest gain of access that has been acted on.
};

}  // namespace quorate::replica
