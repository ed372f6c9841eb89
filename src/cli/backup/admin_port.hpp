#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "cli/backup/download.hpp"
#include "cli/connect/cluster_target.hpp"

namespace quorate::cli::backup {

// ClusterTarget::find() for a command that uses an admin port. Errors: invalid.
Result<ClusterTarget> find_admin_target(const ConnectionOptions& connection);
// Whether the target has a digest login, a SASL login or a certificate.
[[nodiscard]] bool has_login(const ClusterTarget& target);
// The admin ports, or else the client ports, that the target names.
[[nodiscard]] std::vector<std::string> named_servers(const ClusterTarget& target);

// The admin port of one server. A session has all of a command's logins at once, but an HTTP request carries only one,
// so they are tried in turn until one is accepted: digest, SASL, and the certificate.
class AdminPort {
 public:
  // `server` is one of named_servers(). A client port is asked for its admin port. Errors: invalid, refused, not_found
  // (the server runs, but is not serving and so does not tell), and those of name resolution and TLS.
  static Result<AdminPort> find(const ClusterTarget& target, std::string_view server);
  // `url` is in the form of --admin. Errors: invalid, and those of TLS.
  static Result<AdminPort> without_login(const ClusterTarget& target, std::string_view url);

  // In the form of --admin.
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::string& host() const { return port_.server.host; }

  // Runs an admin command that needs a login. Errors: those of download(), with the refusal of each login.
  Result<void> run_command(std::string_view command, const BodyReceiver& take,
                           const std::optional<std::string>& post = std::nullopt);
  // Posts to such a command and returns its whole answer. No step may take longer than `wait_ms`.
  Result<std::string> post_command(std::string_view command, const std::string& body, std::int64_t wait_ms);
  // The answer of a route under /api/v1/, whatever its status; with a `body`, of a POST. If no SASL login or
  // certificate is accepted, it asks without one, because most servers need none. Errors: those of download().
  Result<std::string> call_api(std::string_view route, const std::optional<std::string>& body, std::size_t bytes_max);
  // Why logins were not used by the last call; empty if there is nothing to tell.
  [[nodiscard]] const std::string& refusals() const { return refusals_; }

 private:
  // Sends the request with a value for the header Authorization, and sets the status of the answer.
  using Attempt = std::function<Result<void>(const std::string& authorization, unsigned& status)>;

  // Returns the outcome of the first attempt that is not refused for its login, or else that of the last one.
  Result<void> with_each_login(const Attempt& attempt, bool may_be_anonymous);
  Result<std::string> sasl_ticket(unsigned& status);
  Result<void> send(Download request, const BodyReceiver& take, unsigned& status);
  void note_refusal(std::string_view login, std::string_view why);

  std::string name_;
  Download port_;  // Its target is the path in name().
  // The server has said that it does not insist on HTTPS, so it may not speak it.
  bool may_lack_https_ = false;
  std::vector<zk::Credential> digests_;
  zk::SaslOptions sasl_;
  bool has_certificate_ = false;
  std::string refusals_;
};

}  // namespace quorate::cli::backup
