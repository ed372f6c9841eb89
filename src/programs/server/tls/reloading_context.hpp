#pragma once

// A TLS context that is reloaded when its key store or trust store changes, and on SIGHUP. A separate thread reads the
// files once a second, so that neither a slow file system nor decrypting a store blocks an event loop. An unusable
// store is logged, and the last good context stays. Established connections are never affected.

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "programs/server/config/tls_config.hpp"
#include "programs/server/tls/certificates_in_use.hpp"
#include "support/base/result.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::server {

struct CertificateStatus {
  std::string name;  // "client", "quorum", "outbound quorum", "admin" or "metrics".
  // The earliest expiry of a certificate in each store, in seconds since 1970.
  std::optional<std::int64_t> key_store_expiry;
  std::optional<std::int64_t> trust_store_expiry;
  std::optional<std::int64_t> revocation_list_expiry;  // Set only if the lists are checked.
  bool ignores_revocation_lists = false;
  std::uint64_t reloads = 0;
  std::uint64_t failed_reloads = 0;
};

class ReloadingContext {
 public:
  // Fails as load_tls_context() does. `name` appears in the log and in certificate_statuses().
  static Result<std::unique_ptr<ReloadingContext>> open(std::string name, TlsConfig config);
  ~ReloadingContext();

  // The context for the next connection. Any thread may call these.
  [[nodiscard]] net::tls::ContextPtr current() const;
  [[nodiscard]] CertificateStatus status() const;
  [[nodiscard]] const TlsConfig& config() const { return config_; }
  [[nodiscard]] CertificatesInUse& clients() { return clients_; }
  // Adds what the doctor should know of this port's clients and authorities.
  void report_lockouts(admin::LockoutReport& into) const;

 private:
  ReloadingContext(std::string name, TlsConfig config);
  void watch(const std::stop_token& stop, std::vector<auth::StoreContent> seen, std::uint64_t hangups);
  void reload();

  const std::string name_;
  const TlsConfig config_;
  CertificatesInUse clients_;
  mutable std::mutex mutex_;
  net::tls::ContextPtr context_;
  std::uint64_t reloads_ = 0;
  std::uint64_t failed_reloads_ = 0;
  std::jthread thread_;  // It comes last, so that it ends before the members that it uses.
};

// Returns the status of every ReloadingContext in the process, for the metrics. Any thread may call it.
std::vector<CertificateStatus> certificate_statuses();

// Calls report_lockouts() of every ReloadingContext in the process. Any thread may call it.
admin::LockoutReport certificate_lockouts();

}  // namespace quorate::server
