#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/caps/cap_accounts.hpp"
#include "zookeeper/replica/front/caps/request_paths.hpp"
#include "zookeeper/replica/front/requests/request_reader.hpp"

namespace quorate::replica {

// Holds back the requests of a front's sessions while a cap on requests or bytes is used up (S-216, S-217).
//
// A delayed request stays at the start of its connection's input and blocks the later requests, so a session's order
// cannot change. Each request is charged only once. While a connection waits for tokens, its pings are still answered.
class RequestCaps {
 public:
  RequestCaps(const FrontConfig& config, FrontStats& stats, const FrontClock& clock, ConnectionTable& table,
              ConnectionCloser& closer, ReplyWriter& replies, RequestReader& reader, const CapTable& caps);

  // Whether `frame`, the first in the connection's input, may run now.
  [[nodiscard]] bool admit(Connection& connection, ByteView frame, CapBudgets& budgets);
  // Charges the reply bytes to the connection's caps. Call it after serving a run of the connection's requests.
  void end_slice(const Connection& connection, CapBudgets& budgets);
  void on_closed(const Connection& connection, CapBudgets& budgets);
  // Makes ready the connections whose tokens are due.
  void release_due(CapBudgets& budgets);
  [[nodiscard]] std::optional<MonoTime> next_due() const;
  // Call several times a second. Sends ping replies so that delayed clients do not time out, and disconnects those
  // whose backlog is too large.
  void watch_held(CapBudgets& budgets);
  // Call when the caps have changed. Every delayed request is checked again.
  void on_caps_changed();

 private:
  struct Client {
    CapAccounts accounts;
    CapTable::Positions own_caps;  // The caps on the client's identities and address.
    // The number of credentials when `own_caps` was computed. Credentials are only added, so a different number means
    // that `own_caps` is stale.
    std::size_t credentials_seen = 0;
    std::uint64_t paid_until = 0;  // Requests that begin before this input offset are paid for.
    // The output size before the current read was answered, for measuring its reply. Unset once the reply is charged.
    std::optional<std::size_t> output_before;
    std::optional<MonoTime> timer;
    MonoTime next_note{};  // No further CapHold is recorded before this time.
    bool is_held = false;
    bool was_held = false;      // The client has been delayed at least once.
    bool awaits_timer = false;  // The delayed request is retried when `timer` fires, and not on new input.
    bool has_begun = false;     // The client has sent a request other than setWatches.
  };

  Client& client_of(const Connection& connection);
  bool charge_request(Connection& connection, Client& client, const wire::OpcodeInfo* info, ByteView frame,
                      CapBudgets& budgets);
  bool pay(Connection& connection, Client& client, const wire::OpcodeInfo& info, ByteView frame, CapBudgets& budgets);
  [[nodiscard]] bool is_ping_overdue(const Connection& connection) const;
  [[nodiscard]] bool is_exempt(const Connection& connection, std::span<const RequestPaths::Named> paths) const;
  [[nodiscard]] bool has_capped_requests(ByteView following);
  void note_held(const Connection& connection, Client& client, CapBudgets& budgets) const;
  static void charge_reply(const Connection& connection, Client& client);
  void set_timer(std::uint32_t slot, std::optional<MonoTime> time);

  const FrontConfig& config_;
  FrontStats& stats_;
  const FrontClock& clock_;
  ConnectionTable& table_;
  ConnectionCloser& closer_;
  ReplyWriter& replies_;
  RequestReader& reader_;
  const CapTable& caps_;
  RequestPaths paths_;
  CapTable::Positions charged_;  // Scratch.
  std::vector<Client> clients_;  // Indexed by connection slot.
  std::set<std::pair<MonoTime, std::uint32_t>> timers_;
};

}  // namespace quorate::replica
