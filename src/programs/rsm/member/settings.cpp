#include "programs/rsm/member/settings.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>

#include "programs/rsm/machine/stored_form.hpp"
#include "programs/rsm/member/log_relay.hpp"
#include "programs/rsm/member/wording.hpp"
#include "replicated_log/host/posix/tls_handshake.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "replicated_log/node/state/snapshot_policy.hpp"
#include "support/base/text.hpp"

namespace quorate::rsm {

namespace {

constexpr std::size_t application_bytes_max = 255;
constexpr std::size_t command_memory_bytes_min = 16U << 20;
constexpr std::size_t command_memory_bytes_usual = 512U << 20;
constexpr std::chrono::milliseconds election_timeout_min{50};
constexpr std::chrono::minutes election_timeout_max{10};

// Every link uses TLS with one pre-shared key.
class SecretLinks final : public host::LinkSecurity {
 public:
  SecretLinks(net::tls::ContextPtr context, bool has_secret)
      : rules_{.context = std::move(context),
               .is_key_public = !has_secret,
               .required_by = "every member",
               .secret_advice = "both members need the same application and secret"} {}

  [[nodiscard]] std::unique_ptr<host::Handshake> accept(net::tls::HandshakeLimit& limit,
                                                        const net::Address& source) const override {
    return std::make_unique<host::TlsHandshake>(rules_, limit, source);
  }
  [[nodiscard]] std::unique_ptr<host::Handshake> connect(std::size_t /*way*/, std::string host,
                                                         const net::Address& address) const override {
    return std::make_unique<host::TlsHandshake>(rules_, std::move(host), address);
  }
  [[nodiscard]] std::size_t outbound_ways() const override { return 1; }
  [[nodiscard]] bool verifies_client_host() const override { return false; }

 private:
  host::TlsRules rules_;
};

Result<void> check_options(const Options& options) {
  if (options.application.empty() || options.application.size() > application_bytes_max) {
    return error(Code::invalid, fmt::format("Options::application must have 1 to {} bytes", application_bytes_max));
  }
  if (options.directory.empty()) {
    return error(Code::invalid, "Options::directory is empty");
  }
  if (!options.members.contains(options.id)) {
    return error(Code::invalid, fmt::format("Options::members has no address for this member's id, {}", options.id));
  }
  if (options.election_timeout < election_timeout_min || options.election_timeout > election_timeout_max) {
    return error(Code::invalid, "Options::election_timeout must be between 50 ms and 10 minutes");
  }
  if (options.stall_timeout != Timeout{} && options.stall_timeout < options.election_timeout) {
    return error(Code::invalid, "Options::stall_timeout must be 0, or at least Options::election_timeout");
  }
  if (options.command_memory_bytes != 0 && options.command_memory_bytes < command_memory_bytes_min) {
    return error(Code::invalid, "Options::command_memory_bytes must be 0, or at least 16 MiB");
  }
  if (!options.listen_address.empty() &&
      net::parse_host_port(options.listen_address, 0).value_or(net::HostPort{}).port == 0) {
    return error(
        Code::invalid,
        fmt::format("Options::listen_address must be a host:port, such as 0.0.0.0:7001 or [::]:7001, not \"{}\"",
                    options.listen_address));
  }
  return {};
}

std::size_t command_memory_of(const Options& options) {
  return options.command_memory_bytes != 0 ? options.command_memory_bytes : command_memory_bytes_usual;
}

std::int64_t stall_us_of(const Options& options) {
  constexpr int usual_election_timeouts = 10;
  const Timeout timeout =
      options.stall_timeout != Timeout{} ? options.stall_timeout : usual_election_timeouts * options.election_timeout;
  return std::min<Timeout>(timeout, timeout_max).count() * 1000;
}

host::Logger logger_of(const Options& options) {
  if (!options.log) {
    return {};
  }
  return {[relay = std::make_shared<LogRelay>(options.log)](host::LogLevel level, std::string_view line) {
    relay->write(static_cast<Level>(level), in_library_words(line));
  }};
}

node::NodeConfig node_config_of(const Options& options, const host::ClusterOptions& cluster) {
  node::NodeConfig config;
  raft::Timing& timing = config.raft.timing;
  timing.heartbeat_us = cluster.heartbeat_ms * 1000;
  timing.election_us = cluster.election_ms * 1000;
  timing.stall_us = std::max<std::int64_t>(10'000'000, 2 * timing.election_us);
  timing.catch_up_us = std::max(timing.catch_up_us, 2 * timing.election_us);
  config.snapshot_entries_grow = options.snapshot_commands == 0;
  config.snapshot_entries = config.snapshot_entries_grow ? config.snapshot_entries : options.snapshot_commands;
  // The queue of waiting calls gets half of the memory. With the default size, these fractions equal the Raft core's
  // default limits.
  const std::size_t memory = command_memory_of(options);
  raft::Limits& limits = config.raft.limits;
  limits.backlog_bytes_max = memory / 4;
  limits.uncommitted_bytes_max = memory / 8;
  limits.tail_bytes_max = limits.inflight_bytes_max = std::min(limits.tail_bytes_max, memory / 32);
  if (options.command_memory_bytes != 0) {
    config.memory_bytes = node::SnapshotPolicy::base_process_bytes + (memory / 2);
  }
  return config;
}

}  // namespace

Result<node::ServerList> lines_of(const Members& members, std::size_t count_max) {
  if (members.empty() || members.size() > count_max) {
    return error(Code::invalid, fmt::format("a group has 1 to {} members, not {}", members_max, members.size()));
  }
  node::ServerList lines;
  for (const auto& [id, address] : members) {
    if (id == 0 || id > limits::servers_max) {
      return error(Code::invalid, fmt::format("a member's id is from 1 to {}, not {}", limits::servers_max, id));
    }
    // A server line also has an election port, which nothing uses.
    const std::optional<formats::ServerLine> line =
        address.find_first_of(",;|\n") == std::string::npos
            ? node::parse_member(fmt::format("server.{}={}:{}", id, address, address.ends_with(":1") ? 2 : 1))
            : std::nullopt;
    // A host that is empty, or still has a bracket, would not survive being written as a line and read again.
    const std::string host = line ? line->addresses.front().host : "";
    if (!line || host.empty() || host.find_first_of("[]") != std::string::npos || formats::is_wildcard(host) ||
        line->addresses.front().quorum_port == 0) {
      return error(Code::invalid, fmt::format("the address of member {} must be a host:port that the others can reach, "
                                              "such as 10.0.0.1:7001 or [fd00::1]:7001, not \"{}\"",
                                              id, address));
    }
    if (std::ranges::count(lines, line->addresses, &formats::ServerLine::addresses) > 0) {
      return error(Code::invalid, fmt::format("two members have the address {}", address));
    }
    lines.push_back(*line);
  }
  return lines;
}

Members members_of(const node::ServerList& lines) {
  Members members;
  for (const formats::ServerLine& line : lines) {
    const formats::ServerAddress& address = line.addresses.front();
    members.emplace(static_cast<std::uint32_t>(line.id), host_and_port(address.host, address.quorum_port));
  }
  return members;
}

Result<Settings> settings_of(const Options& options) {
  // A joining member lists both the current members and the new ones, so its list may be twice as long.
  Result<node::ServerList> lines = lines_of(options.members, options.joins ? 2 * members_max : members_max);
  if (const Result<void> checked = check_options(options); !lines || !checked) {
    return std::unexpected(lines ? checked.error() : lines.error());
  }
  // The key depends on the application, so that members of different ones cannot talk to each other.
  net::tls::Options tls;
  tls.pre_shared_keys.push_back(net::tls::derive_pre_shared_key(
      fmt::format("quorate::rsm {} {}{}", options.application.size(), options.application, options.secret)));
  quorate::Result<net::tls::ContextPtr> context = net::tls::Context::create(tls);
  if (!context) {
    return error(Code::unusable, context.error().message);
  }
  host::ClusterOptions cluster;
  cluster.servers = std::move(*lines);
  cluster.allows_single_voter = true;
  cluster.only_joins = options.joins;
  cluster.listens_everywhere = !options.listen_address.empty();
  cluster.election_ms = options.election_timeout.count();
  cluster.heartbeat_ms = cluster.election_ms / 10;
  const host::Logger logger = logger_of(options);
  std::error_code ignored;  // The path is made absolute, because the program may change its working directory.
  const std::string directory = std::filesystem::absolute(options.directory, ignored).string();
  return Settings{.application = options.application,
                  .start = {.format = &content_format,
                            .paths = {.data = directory, .log = directory},
                            .wal = {.segments_grow = true, .spares_follow_log = true},
                            .node = node_id(options.id),
                            .cluster = cluster,
                            .reconfig_enabled = true,
                            .verify_command = "the lines that Options::log has received",
                            .logger = logger,
                            .is_library = true},
                  .peers = {.node = node_id(options.id),
                            .cluster = cluster,
                            .security = std::make_shared<SecretLinks>(std::move(*context), !options.secret.empty()),
                            .reconfig_enabled = true,
                            .random = host::true_random,
                            .logger = logger},
                  .storage = {.accept_command = "Member::accept_loss()", .logger = logger},
                  .node = node_config_of(options, cluster),
                  .listen_address = options.listen_address.empty()
                                        ? std::nullopt
                                        : std::optional(*net::parse_host_port(options.listen_address, 0)),
                  .queued_bytes_max = command_memory_of(options) / 2,
                  .stall_us = stall_us_of(options),
                  .on_status = options.on_status};
}

}  // namespace quorate::rsm
