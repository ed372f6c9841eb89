#pragma once

// The socket of a link: finds ZooKeeper's leader, logs in, and runs an Observer on the connection (M-101, M-107,
// M-108). It blocks, so it belongs on a thread of its own. Every wait is bounded.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "auth/sasl.hpp"
#include "migrate/live/link.hpp"
#include "net/tls/context.hpp"

namespace quorate::migrate {

// How ZooKeeper's quorum port is protected, and its time limits.
struct QuorumAccess {
  // Returns the context for the next connection. Empty: plaintext.
  std::function<Result<net::tls::ContextPtr>()> tls = {};
  bool verifies_host = true;
  std::optional<auth::SaslClientOptions> login = {};
  std::int64_t init_limit_ms = 20'000;
  std::int64_t sync_limit_ms = 10'000;
  std::size_t snapshot_bytes_max = SIZE_MAX;
};

// Passes what happens to `tell`, until the link ends or `is_cancelled`, and returns why it has ended.
Error run_link(const LinkRequest& request, const QuorumAccess& access, const std::function<void(LinkNews)>& tell,
               const std::function<bool()>& is_cancelled);

}  // namespace quorate::migrate
