#pragma once

// Limits the work and memory that a small request can cause (S-204). The client's server checks these limits before the
// request enters the log. Applying an entry does not check them, because every replica must accept what is in the log.

#include <cstddef>
#include <optional>

#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// The limit on a path's length. Full paths are rebuilt for each event, reply and session close, so one long path would
// add work for every znode below it.
inline constexpr std::size_t path_bytes_max = 16U << 10;
// The limit on a quota znode's data, which is parsed and rewritten at each change in the quota's subtree (protocol 11).
inline constexpr std::size_t quota_text_bytes_max = 512;
// The limit on the entries of an ACL, which is searched for each request and for each watcher.
inline constexpr std::size_t acl_entries_max = 256;
// The limit on a connection's credentials. Each permission check searches the ACL once per credential.
inline constexpr std::size_t credentials_max = 32;
// The limit on the ACL searches of one multi: the number of operations times the number of credentials.
inline constexpr std::size_t searches_max = 1U << 19;
// A multiRead is exempt from searches_max with up to this many credentials: an address, two for a certificate, and two
// logins.
inline constexpr std::size_t usual_credentials_max = 5;
// The limit on the total size of a request's `auth` ACL entries, once they are expanded to the client's identities.
inline constexpr std::size_t expansion_bytes_max = 16U << 20;
// A request cannot exceed any limit if it and its credentials are within these sizes, so it needs no check.
inline constexpr std::size_t harmless_request_bytes = 512;
inline constexpr std::size_t harmless_credentials_bytes = 1024;

struct CredentialsSize {
  std::size_t count = 0;
  std::size_t bytes = 0;
};

// Returns bad_arguments if a path or a quota's text is too long, or if a multi exceeds searches_max. Returns
// invalid_acl if an ACL is too long, or if the `auth` entries expand too much. Otherwise returns ok.
[[nodiscard]] tree::Status judge_amplification(const wire::Request& request, const CredentialsSize& credentials);

// The first operation of a multi that exceeds a limit by itself, or whose ephemeral path no longer fits into
// `ephemeral_room` bytes. find_excessive_operation() returns nothing if no single operation is at fault.
struct ExcessiveOperation {
  std::size_t position = 0;
  tree::Status status = tree::Status::ok;
};
[[nodiscard]] std::optional<ExcessiveOperation> find_excessive_operation(const wire::MultiRequest& multi,
                                                                         const CredentialsSize& credentials,
                                                                         std::size_t ephemeral_room);

// The total length of the paths of the ephemeral znodes that the request creates if it succeeds.
[[nodiscard]] std::size_t ephemeral_bytes_of(const wire::Request& request);

}  // namespace quorate::replica
