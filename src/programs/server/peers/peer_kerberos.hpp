#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "programs/server/peers/peer_mechanism.hpp"
#include "programs/server/peers/peer_tickets.hpp"
#include "replicated_log/host/peers/transport.hpp"
#include "replicated_log/host/posix/worker.hpp"
#include "support/auth/quorum_principals.hpp"

namespace quorate::server {

// Kerberos for all peer connections of a server. The exchanges run on a thread of their own, because they use the
// keytab and the replay cache. That thread never waits for the KDC, so a server admits others while its own requests
// for tickets hang (S-308). Only one thread at a time may use this class, and it must outlive what it returns.
class PeerKerberos {
 public:
  PeerKerberos(const auth::QuorumPrincipals& principals, auth::KerberosLogin keys);

  [[nodiscard]] std::unique_ptr<PeerMechanism> accept();
  [[nodiscard]] std::unique_ptr<PeerMechanism> connect(const std::string& host);
  // Returns for which hosts a principal that has logged in may act.
  [[nodiscard]] host::HostProof proof_of(const std::string& principal);
  [[nodiscard]] const PeerTickets& tickets() const { return tickets_; }

 private:
  class Mechanism;

  const auth::QuorumPrincipals principals_;
  const auth::KerberosLogin keys_;
  PeerTickets tickets_;
  std::atomic<int> exchanges_{0};  // Those that the worker has not destroyed yet. Each has at most two tasks queued.
  host::Worker worker_{"kerberos-peers", host::Worker::Priority::normal};
};

}  // namespace quorate::server
