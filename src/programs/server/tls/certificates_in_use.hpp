#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "support/net/tls/client_trust.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::server {

// CertificatesInUse knows the certificates of the connected clients. A certificate is checked only at the handshake, so
// a client may work for weeks and then fail to reconnect. This lets the doctor see that coming. Any thread may use it.
class CertificatesInUse {
 public:
  // A certificate counts as being in use while a copy of its token exists.
  using Token = std::shared_ptr<const void>;

  // `chain` is a result of client_chain().
  [[nodiscard]] Token add(std::vector<std::string> chain, const std::string& subject, const std::string& host);
  // Forgets the unused certificates, and verifies those that `context` has not seen yet. Only one thread may call it.
  void verify(const net::tls::ContextPtr& context);
  // Adds the certificates and the authorities that need attention. `now` is in seconds since 1970.
  void report(const net::tls::Context& context, std::int64_t now, admin::LockoutReport& into) const;

 private:
  struct Entry {
    std::vector<std::string> chain;
    std::string client;  // The subject, and the address of the first client that presented it.
    net::tls::ChainFacts facts;
    net::tls::ContextPtr verified_with;
    std::atomic<bool> is_trusted = true;
  };

  // Returns the entries that are in use.
  [[nodiscard]] std::vector<std::shared_ptr<Entry>> used() const;

  mutable std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;  // By certificate id. The limit on connections bounds it.
};

}  // namespace quorate::server
