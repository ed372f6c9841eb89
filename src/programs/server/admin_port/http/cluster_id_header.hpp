#pragma once

// The probes name the server's cluster in a header. They need no login and no setting moves them, so a command can find
// out whose port it has reached before it sends a password (S-701).

namespace quorate::server {

inline constexpr const char* cluster_id_header = "Quorate-Cluster-Id";
inline constexpr const char* no_cluster_id = "none";  // The header's value while the server is starting or stopping.

}  // namespace quorate::server
