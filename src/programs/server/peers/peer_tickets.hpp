#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "support/auth/quorum_principals.hpp"
#include "support/auth/service_ticket.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/result.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::server {

// Keeps a Kerberos ticket ready for each host that this server connects to (S-308). A thread for each host gets the
// ticket, and replaces it at half of its life. No call waits for those threads, not even the destructor, because a
// request to the KDC cannot be interrupted. Only one thread at a time may use this class.
class PeerTickets : private Immovable {
 public:
  // Hosts come only from server lines. Beyond this many, the one that was needed least recently is forgotten.
  static constexpr std::size_t hosts_max = 256;

  explicit PeerTickets(auth::QuorumPrincipals principals) : principals_(std::move(principals)) {}
  ~PeerTickets();

  // Returns a valid ticket or the reason why there is none, or nothing while the first one is worth waiting for.
  [[nodiscard]] std::optional<Result<auth::ServiceTicket>> ticket_for(const std::string& host);
  // Asks for a new ticket ahead of time. Call it if the present one has failed, because the host may have a new key.
  void replace(const std::string& host);
  // Returns the name that the host has in principals, or an empty text until that is known.
  [[nodiscard]] std::string name_of(const std::string& host);
  // Describes the ticket for `host` if there was one, and it has expired or its renewal has failed.
  [[nodiscard]] std::optional<admin::TicketReport> trouble_with(const std::string& host) const;

 private:
  class Keeper;
  struct Entry {
    std::shared_ptr<Keeper> keeper;
    std::uint64_t last_use = 0;
  };

  Keeper& keeper_of(const std::string& host);

  auth::QuorumPrincipals principals_;
  std::map<std::string, Entry> hosts_;
  std::uint64_t uses_ = 0;
};

}  // namespace quorate::server
