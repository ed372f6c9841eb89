#pragma once

// The network side of a Link. It finds ZooKeeper's leader, logs in, and runs an Observer on the connection (M-101,
// M-107, M-108). It blocks, so it needs its own thread. Every wait has a timeout.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "support/auth/quorum_principals.hpp"
#include "support/auth/sasl.hpp"
#include "support/net/tls/context.hpp"
#include "zookeeper/migrate/live/link.hpp"

namespace quorate::migrate {

// How ZooKeeper's quorum port is protected, and its time limits.
struct QuorumAccess {
  // Returns the TLS context for the next connection. If the function is empty, connections are plaintext.
  std::function<Result<net::tls::ContextPtr>()> tls = {};
  bool verifies_host = true;
  std::optional<auth::SaslClientOptions> login = {};
  std::optional<auth::QuorumPrincipals> principals = {};  // With Kerberos, this replaces `login`.
  std::int64_t init_limit_ms = 20'000;
  std::int64_t sync_limit_ms = 10'000;
  std::size_t snapshot_bytes_max = SIZE_MAX;
};

// Runs a link and passes its events to `tell`, until it ends or `is_cancelled` returns true. Returns why it ended.
Error run_link(const LinkRequest& request, const QuorumAccess& access, const std::function<void(LinkNews)>& tell,
               const std::function<bool()>& is_cancelled);

}  // namespace quorate::migrate
