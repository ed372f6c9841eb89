#pragma once

#include <cstdint>
#include <optional>
#include <quorate/client.hpp>
#include <string>
#include <vector>

#include "programs/cli/connect/sasl_arguments.hpp"

namespace quorate::cli {

// The values of the connection flags, which flags.hpp declares for every command that connects to a cluster.
struct ConnectionOptions {
  std::string servers{};
  std::string admin{};            // Admin ports in place of `servers`, for the commands that use them.
  bool is_admin_guessed = false;  // The command has chosen `admin` itself, so any program may have that port.
  std::optional<std::string> up_directory{};
  std::vector<std::string> auth{};  // Each "user:password" or "digest:user:password".
  std::int32_t session_timeout_ms = 10'000;
  std::int32_t connect_timeout_ms = 10'000;  // Also the timeout of each request.
  std::string read_level{};                  // "session", "linearizable" or "lease". Empty: the server's default.
  zk::TlsOptions tls{};
  SaslArguments sasl{};
};

// The cluster that a command talks to, and its logins. All commands use this class, so that the same flags, environment
// and working directory always select the same cluster. In order of precedence: --admin or --server, --data-dir,
// QUORATE_SERVER, the `quorate up` cluster in ./data, and the standard port of this machine.
class ClusterTarget {
 public:
  enum class Role : std::uint8_t {
    client,
    // On a `quorate up` cluster, the command logs in as the super user, whose password is sent to no other cluster.
    // Logins from the environment are then ignored, because they are meant for other clusters.
    administrator,
  };
  enum class Source : std::uint8_t { named, up, standard_port };

  // Reads the environment, the password and JAAS files, and the file of `quorate up`. Errors: bad_arguments.
  [[nodiscard]] static zk::Result<ClusterTarget> find(const ConnectionOptions& given, Role role = Role::client);

  // The options for zk::Client. The client uses only the listed servers, and does not follow membership changes.
  [[nodiscard]] const zk::Options& client_options() const { return options_; }
  // "host:port,host:port", without the chroot.
  [[nodiscard]] std::string hosts() const;
  // Returns an empty string if there is no chroot.
  [[nodiscard]] std::string chroot() const;
  [[nodiscard]] Source source() const { return source_; }
  // The value of --admin. If it is not empty, hosts() has no meaning.
  [[nodiscard]] const std::string& admin_ports() const { return admin_ports_; }
  // Whether neither the user nor a server names the admin port, so that any program may have it.
  [[nodiscard]] bool is_admin_guessed() const { return is_admin_guessed_ || source_ == Source::standard_port; }

  // Set only for Source::up: the cluster's data directory.
  [[nodiscard]] const std::string& up_directory() const { return up_directory_; }
  // Whether the digest login is the stored super user of `quorate up`, rather than one that the user gave.
  [[nodiscard]] bool has_up_login() const { return has_up_login_; }

  // Raises the client's request size limit to the highest that a server can be configured to accept.
  void lift_request_limit();
  // Errors: those of zk::Client::connect().
  [[nodiscard]] zk::Result<zk::Client> connect(bool renew_session = false) const;

 private:
  // Returns the super user's login if the chosen cluster is run by `quorate up`, or else an empty string.
  zk::Result<std::string> choose_servers(const ConnectionOptions& given, Role role);
  zk::Result<void> choose_logins(const ConnectionOptions& given, const std::string& up_login);

  zk::Options options_;
  Source source_ = Source::named;
  std::string admin_ports_;
  std::string up_directory_;
  bool has_up_login_ = false;
  bool is_admin_guessed_ = false;
};

// Finds the cluster and opens a session as a client. Errors: those of ClusterTarget::find() and connect().
[[nodiscard]] zk::Result<zk::Client> open_session(const ConnectionOptions& given, bool renew_session = false);

}  // namespace quorate::cli
