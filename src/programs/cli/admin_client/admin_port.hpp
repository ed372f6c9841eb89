#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "programs/cli/admin_client/download.hpp"
#include "programs/cli/connect/cluster_target.hpp"
#include "support/base/result.hpp"
#include "zookeeper/client/load/channel.hpp"

namespace quorate::cli::backup {

// Like ClusterTarget::find(), for a command that uses an admin port. Errors: invalid.
Result<ClusterTarget> find_admin_target(const ConnectionOptions& connection);
// Whether the target has a digest login, a SASL login or a certificate.
[[nodiscard]] bool has_login(const ClusterTarget& target);
// Returns the addresses of the target's admin ports if it has any, and otherwise those of its client ports.
[[nodiscard]] std::vector<std::string> named_servers(const ClusterTarget& target);

// A client for the admin port of one server. The user may give several logins, but an HTTP request can carry only one.
// The logins are therefore tried in turn until one is accepted: digest, SASL, and the certificate.
//
// A server names only the number of its admin port. At the address that the user gave, that number may belong to
// another program or cluster. So unless the user has named the admin port itself, no login is sent before the port has
// shown whose it is (S-701).
class AdminPort {
 public:
  // `server` is one of named_servers(). If that is a client port, the server is asked for its admin port. Errors:
  // invalid; refused; not_found if the server is running but not serving; and those of name resolution and TLS.
  static Result<AdminPort> find(const ClusterTarget& target, std::string_view server);

  // The port's address, in the syntax of --admin.
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::string& host() const { return port_.server.host; }
  // The cluster that the client port has named, once a request was made. Empty if there is no client port to ask.
  [[nodiscard]] const std::string& cluster_id() const { return cluster_id_; }

  // Runs an admin command that needs a login. Errors: those of download(), plus why each login was refused.
  Result<void> run_command(std::string_view command, const BodyReceiver& take,
                           const std::optional<std::string>& post = std::nullopt);
  // Like run_command(), but posts `body` and returns the whole answer. `wait_ms` limits the connect and each read.
  Result<std::string> post_command(std::string_view command, const std::string& body, std::int64_t wait_ms);
  // Calls a route under /api/v1/, with POST if there is a `body`, and returns the response body whatever its status.
  // Most servers require no login here, so the last attempt is anonymous, unless the user gave a digest login. Errors:
  // those of download().
  Result<std::string> call_api(std::string_view route, const std::optional<std::string>& body, std::size_t bytes_max);
  // Why the last call's SASL login or certificate was refused. Empty if neither was.
  [[nodiscard]] const std::string& refusals() const { return refusals_; }

 private:
  // Returns a client that sends no login. `url` has the syntax of --admin. Errors: invalid, and TLS errors.
  static Result<AdminPort> without_login(const ClusterTarget& target, std::string_view url);
  // A function that sends the request with the given Authorization header, and stores the HTTP status in `status`.
  using Attempt = std::function<Result<void>(const std::string& authorization, unsigned& status)>;

  // Makes sure that the port belongs to the wanted cluster, and keeps later requests to the address that has answered.
  Result<void> check_owner();
  // The probes of 0.7.0 name no cluster. Returns the id from the change feed, or an empty string if that is closed to
  // strangers. Fails if the port is not that of a Quorate server with the client port's version.
  Result<std::string> ask_older_release(const net::Address& address);
  // Calls `attempt` with each login until the status is neither 401 nor 403. Returns the outcome of the last call.
  Result<void> with_each_login(const Attempt& attempt, bool may_be_anonymous);
  Result<std::string> sasl_ticket(unsigned& status);
  Result<void> send(Download request, const BodyReceiver& take, unsigned& status, Answerer* answerer = nullptr);
  void note_refusal(std::string_view login, std::string_view why);

  std::string name_;
  Download port_;  // The template for requests. Its `target` is the path part of name().
  // Whether HTTPS is only a guess, because the user asked for TLS but the server does not report admin.forceHttps.
  bool may_lack_https_ = false;
  std::optional<client::Destination> client_port_;  // It names the wanted cluster.
  std::string cluster_id_;
  bool is_guessed_ = false;  // No server has named the port, so the wanted cluster may be unknown.
  bool is_checked_ = false;  // Whether check_owner() has passed since the last connection that failed.
  std::vector<zk::Credential> digests_;
  zk::SaslOptions sasl_;
  bool has_certificate_ = false;
  std::string refusals_;
};

}  // namespace quorate::cli::backup
