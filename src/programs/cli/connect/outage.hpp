#pragma once

// Diagnoses why a command got no answer. The client library reports only its last failed attempt. That is often
// "Connection refused" from one dead server, while the real cause is that the others have no quorum.

#include <quorate/client.hpp>
#include <string>

namespace quorate::cli {

// Sends `srvr` to each of `options.servers`, which takes up to about a second. If some are running and none has a
// leader, returns a message that begins with "no quorum". Otherwise returns an empty string.
[[nodiscard]] std::string describe_lost_quorum(const zk::Options& options);
// Like describe_lost_quorum(), but also detects servers that accept only TLS. `failure` is the error message of the
// last connection attempt.
[[nodiscard]] std::string describe_outage(const zk::Options& options, const std::string& failure);

// Prefixes the text of describe_outage() to a timeout or connection error. The original message is kept, because it may
// describe partial changes. Other errors are returned unchanged.
[[nodiscard]] zk::Error with_outage(zk::Error error, const zk::Options& options);

// Like zk::Client::connect(), but on failure the message is that of describe_outage(), if it finds a cause.
[[nodiscard]] zk::Result<zk::Client> connect_client(const zk::Options& options);

}  // namespace quorate::cli
