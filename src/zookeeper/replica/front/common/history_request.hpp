#pragma once

// A getChanges request and its answer. The front passes the request to the I/O code that drives it, which has the
// journal.

#include <cstdint>
#include <string>
#include <vector>

#include "support/base/generic/collect.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::replica {

struct HistoryRequest {
  struct Login {
    std::string scheme;
    std::string id;
  };

  ConnectionRef connection{};
  std::string body{};  // The request body as received.
  std::vector<Login> logins{};
  bool is_access_trial = false;  // The body asks whom a change of rules would shut out.
  bool is_local = false;         // The caller is on this machine, as far as the server can tell.
  Zxid arrival{INT64_MAX};       // The zxid at which the caller's session or HTTP request began (H-418).

  // The result points into `logins`.
  [[nodiscard]] std::vector<tree::Identity> credentials() const {
    return vector_of(logins, [](const Login& login) { return tree::Identity{.scheme = login.scheme, .id = login.id}; });
  }
};

struct HistoryAnswer {
  tree::Status status = tree::Status::ok;
  std::string body{};
};

}  // namespace quorate::replica
