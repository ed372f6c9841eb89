#pragma once

// Why a command got no answer. The library knows only how its last attempt failed, which is often "Connection refused"
// from a server that is down, although the cause is that the others have no quorum.

#include <quorate/client.hpp>
#include <string>

namespace quorate::cli {

// Asks each of `options.servers` about itself, for about a second. If some run and none has a leader, it returns a
// message that begins with "no quorum". Otherwise it is empty.
[[nodiscard]] std::string describe_lost_quorum(const zk::Options& options);
// The same, or that the servers accept only TLS. `failure` says how the last attempt to connect has ended.
[[nodiscard]] std::string describe_outage(const zk::Options& options, const std::string& failure);

// Puts that message before the one of a timeout or a lost connection, which may say what a command has left behind.
// Other errors stay as they are.
[[nodiscard]] zk::Error with_outage(zk::Error error, const zk::Options& options);

// zk::Client::connect(), whose error has that message if it applies.
[[nodiscard]] zk::Result<zk::Client> connect_client(const zk::Options& options);

}  // namespace quorate::cli
