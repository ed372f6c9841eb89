#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/auth/held_logins.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"
#include "zookeeper/replica/front/auth/withheld_events.hpp"
#include "zookeeper/replica/front/connections/reply_writer.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::replica {

// Decides which credentials a connection has (protocol 6.5 to 6.7). It answers auth packets itself, and passes SASL
// tokens to the server's I/O code, which runs the SASL mechanism.
//
// Credentials only grow, and stay small enough to be copied into every log entry of the connection. They take effect in
// request order, unlike in ZooKeeper (protocol 2.4 rule 8): no later request runs while a login is pending.
class Authenticator {
 public:
  Authenticator(const FrontConfig& config, FrontStats& stats, const FrontClock& clock, const tree::Tree& tree,
                tree::WatchTable& watches, ConnectionTable& table, ConnectionCloser& closer, ReplyWriter& replies)
      : config_(config),
        stats_(stats),
        clock_(clock),
        tree_(tree),
        watches_(watches),
        table_(table),
        closer_(closer),
        replies_(replies),
        withheld_(tree, watches, table, closer, replies) {}

  // Each of these answers the request, leaves it pending, or closes the connection.
  void handle_auth(Connection& connection, std::int32_t xid, ByteView body);
  void handle_sasl(Connection& connection, std::int32_t xid, ByteView body);
  [[nodiscard]] std::vector<SaslToken> take_sasl_tokens() { return std::exchange(sasl_tokens_, {}); }
  // Ignored unless the connection waits for an answer.
  void answer_sasl(Connection& connection, const SaslAnswer& answer);
  // Adds an identity that has already been verified. If that exceeds the limits on credentials, closes the connection
  // and returns false.
  bool add_identity(Connection& connection, const VerifiedIdentity& identity);
  // Passes the connection's credentials to the watch table, and checks them against the enforced schemes. Call it when
  // the session begins.
  void apply_credentials(Connection& connection);
  // Closes the connections of identities that have been revoked since the last call.
  void close_revoked();
  // See WithheldEvents::follow_rules().
  void release_withheld_events() { withheld_.follow_rules(); }
  // The replica needs these to end the sessions of revoked identities.
  [[nodiscard]] std::vector<SessionLogin> take_logins() { return std::exchange(logins_, {}); }

  void limit_digest_logins(DigestLimit limit) { digest_limit_ = std::move(limit); }
  void recognize_super_digests(std::function<bool(std::string_view id)> is_super) {
    is_super_digest_ = std::move(is_super);
  }
  // Completes the delayed logins that are due.
  void finish_due_logins();
  [[nodiscard]] std::optional<MonoTime> next_login_turn() const { return held_logins_.next_turn(); }
  // Once a second: ends overdue SASL exchanges, and keeps alive the sessions whose login is delayed.
  void tick();

  [[nodiscard]] std::optional<NodeId> take_wanted_leader() { return std::exchange(wanted_leader_, std::nullopt); }

 private:
  [[nodiscard]] bool try_add(Connection& connection, const VerifiedIdentity& identity);
  void report_login(const Connection& connection);
  void finish_digest(Connection& connection, const HeldLogins::Digest& login);
  void fail(Connection& connection, CloseReason reason);
  void reply_to_auth(Connection& connection, std::int32_t xid, bool is_accepted, CloseReason otherwise);
  void handle_digest(Connection& connection, std::int32_t xid, ByteView secret);
  void check_ensemble_name(Connection& connection, std::int32_t xid, ByteView name);
  void request_leader(Connection& connection, std::int32_t xid, ByteView server);
  void finish_sasl_step(Connection& connection, const SaslAnswer& answer);
  void reply_to_sasl(Connection& connection, tree::Status status, ByteView token);

  const FrontConfig& config_;
  FrontStats& stats_;
  const FrontClock& clock_;
  const tree::Tree& tree_;
  tree::WatchTable& watches_;
  ConnectionTable& table_;
  ConnectionCloser& closer_;
  ReplyWriter& replies_;
  WithheldEvents withheld_;
  std::vector<SaslToken> sasl_tokens_;
  Ring<ConnectionDeadline> sasl_deadlines_;  // Ascending by time.
  DigestLimit digest_limit_;
  std::function<bool(std::string_view id)> is_super_digest_;
  HeldLogins held_logins_;
  std::optional<NodeId> wanted_leader_;
  std::vector<SessionLogin> logins_;
  std::uint64_t checked_rules_ = 0;  // AccessTable::logins_digest() at the last close_revoked().
};

}  // namespace quorate::replica
