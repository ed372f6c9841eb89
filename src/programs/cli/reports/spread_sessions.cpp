// quorate sessions spread: evens out the clients of the named servers (S-251). A disconnected client chooses its next
// server by itself, so this takes several rounds.

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <numeric>
#include <set>
#include <thread>
#include <utility>

#include "programs/cli/admin_client/admin_port.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/commands.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::reports {
namespace {

// The number of clients at each server.
struct ClientCounts {
  std::vector<std::int64_t> of_server;

  [[nodiscard]] std::int64_t total() const { return std::reduce(of_server.begin(), of_server.end()); }
  [[nodiscard]] std::int64_t mean() const { return total() / std::ssize(of_server); }
  [[nodiscard]] std::int64_t gap() const { return std::ranges::max(of_server) - std::ranges::min(of_server); }
  [[nodiscard]] bool is_even() const { return gap() <= std::max<std::int64_t>(2, mean() / 10); }
  [[nodiscard]] std::int64_t excess_at(std::size_t server) const {
    return std::max<std::int64_t>(0, of_server[server] - mean());
  }
};

// Asks the admin ports of the named servers how many clients they have, and makes them shed some.
class ClientSpreader {
 public:
  // Fails unless the servers are distinct members of one cluster, and all would obey this user.
  Result<void> open(const ConnectionOptions& connection);
  Result<ClientCounts> count();
  // Sheds clients until `counts` is even, and keeps it up to date. Fails if the clients do not move or do not return.
  Result<void> spread(ClientCounts& counts);

  [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
  [[nodiscard]] std::int64_t shed_in_all() const { return shed_; }

 private:
  Result<Json> ask(std::size_t server, std::string_view command, const std::string& body);
  Result<Json> shed(std::size_t server, std::int64_t percentage);
  Result<void> run_round(ClientCounts& counts);

  std::vector<std::string> names_;
  std::vector<backup::AdminPort> ports_;
  std::int64_t shed_ = 0;
};

Result<Json> ClientSpreader::ask(std::size_t server, std::string_view command, const std::string& body) {
  constexpr std::int64_t wait_ms = 30'000;
  const Result<std::string> text = ports_[server].post_command(command, body, wait_ms);
  Json answer = parse_answer(text.value_or(""));
  std::string why = text ? text_at(answer, "error") : text.error().message;
  if (why.starts_with("Unknown command") || (text && !answer.is_object())) {
    why = "it is not a Quorate server";
  }
  if (!why.empty()) {
    return failure(ErrorCode::refused, fmt::format("{}: {}", names_[server], why));
  }
  return answer;
}

Result<Json> ClientSpreader::shed(std::size_t server, std::int64_t percentage) {
  return ask(server, "shed_connections", fmt::format(R"({{"percentage": {}}})", percentage));
}

Result<void> ClientSpreader::open(const ConnectionOptions& connection) {
  const Result<ClusterTarget> target = backup::find_admin_target(connection);
  if (!target) {
    return std::unexpected(target.error());
  }
  names_ = backup::named_servers(*target);
  if (names_.size() < 2) {
    return failure(ErrorCode::invalid,
                   "name each server that the clients may use, as in --server zk1:2181,zk2:2181,zk3:2181");
  }
  if (!backup::has_login(*target)) {
    return failure(ErrorCode::invalid,
                   "this needs the super user: set QUORATE_AUTH or --auth to super:PASSWORD, or log in with SASL or a "
                   "certificate");
  }
  std::set<std::string> clusters;
  std::set<std::string> ids;
  for (const std::string& name : names_) {
    Result<backup::AdminPort> port = backup::AdminPort::find(*target, name);
    if (!port) {
      return failure(port.error().code, fmt::format("{}: {}", name, port.error().message));
    }
    ports_.push_back(std::move(*port));
    const Result<Json> trial = shed(ports_.size() - 1, 0);
    if (!trial) {
      return failure(ErrorCode::refused, fmt::format("{}. Its admin port is {}; if that listens on loopback, use "
                                                     "shed_connections on the server's host (docs/operations.md)",
                                                     trial.error().message, ports_.back().name()));
    }
    clusters.insert(text_at(*trial, "cluster_id"));
    if (clusters.size() > 1 || !ids.insert(text_at(*trial, "server_id")).second) {
      return failure(ErrorCode::refused, fmt::format("{} is {}", name,
                                                     clusters.size() > 1 ? "in another cluster than " + names_.front()
                                                                         : "a server that is already named"));
    }
  }
  return {};
}

Result<ClientCounts> ClientSpreader::count() {
  ClientCounts counts;
  for (std::size_t server = 0; server < ports_.size(); ++server) {
    const Result<Json> answer = ask(server, "server_stats", "");
    if (!answer) {
      return std::unexpected(answer.error());
    }
    const auto clients =
        parse_number<std::uint32_t>(text_at(member_of(*answer, "server_stats"), "num_alive_client_connections"));
    if (!clients) {
      return failure(ErrorCode::refused, names_[server] + ": it does not say how many clients it has");
    }
    counts.of_server.push_back(*clients);
  }
  return counts;
}

Result<void> ClientSpreader::run_round(ClientCounts& counts) {
  constexpr std::chrono::milliseconds poll_interval{500};
  constexpr int polls_max = 30;
  const std::int64_t total = counts.total();
  std::int64_t shed_now = 0;
  for (std::size_t server = 0; server < ports_.size(); ++server) {
    if (const std::int64_t excess = counts.excess_at(server); excess > 0) {
      const Result<Json> answer = shed(server, std::max<std::int64_t>(1, excess * 100 / counts.of_server[server]));
      if (!answer) {
        return std::unexpected(answer.error());
      }
      const std::int64_t closed = parse_number<std::uint32_t>(text_at(*answer, "connections_shed")).value_or(0);
      shed_now += closed;
      shed_ += closed;
    }
  }
  for (int poll = 0; poll < polls_max && (poll == 0 || counts.total() < total); ++poll) {
    std::this_thread::sleep_for(poll_interval);
    Result<ClientCounts> fresh = count();
    if (!fresh) {
      return std::unexpected(fresh.error());
    }
    counts = std::move(*fresh);
  }
  // A few clients may have left for reasons of their own.
  if (total - counts.total() > std::max<std::int64_t>(2, shed_now / 4)) {
    return failure(ErrorCode::refused,
                   fmt::format("stopped, because {} clients have not returned to the named servers. Check that they "
                               "can connect, and that you have named all of their servers",
                               total - counts.total()));
  }
  return {};
}

Result<void> ClientSpreader::spread(ClientCounts& counts) {
  constexpr int rounds_max = 20;
  // A client may return to the same server by chance, but hardly so many.
  constexpr std::int64_t fruitless_max = 30;
  std::int64_t best_gap = counts.gap();
  std::int64_t shed_until_best = 0;
  for (int round = 0; !counts.is_even(); ++round) {
    if (round == rounds_max || shed_ - shed_until_best >= fruitless_max) {
      return failure(ErrorCode::refused,
                     "stopped, because the clients do not spread any further. Check that their connection strings name "
                     "all of these servers, and that they can reach them");
    }
    if (Result<void> done = run_round(counts); !done) {
      return done;
    }
    if (counts.gap() < best_gap) {
      best_gap = counts.gap();
      shed_until_best = shed_;
    }
  }
  return {};
}

void print_spread(const Json& answer, bool has_run) {
  std::vector<std::vector<std::string>> rows{{"server", "clients", has_run ? "before" : "to move"}};
  for (const Json& server : member_of(answer, "servers")) {
    rows.push_back({text_at(server, "address"), text_at(server, "clients"),
                    text_at(server, has_run ? "clients_before" : "to_move")});
  }
  print_table(std::move(rows));
  if (has_run) {
    print_line(fmt::format("Connections closed: {}.", text_at(answer, "connections_shed")));
  }
  if (member_of(answer, "is_even") == true) {
    print_line("The clients are evenly spread.");
  } else if (!has_run) {
    print_line("Nothing was changed. Add --yes to disconnect clients until they are evenly spread.");
  }
}

}  // namespace

int run_spread_sessions(const ReportOptions& options) {
  ClientSpreader spreader;
  const bool has_list_flag = options.server || options.limit || options.is_ended;
  const Result<void> opened = has_list_flag
                                  ? failure(ErrorCode::invalid, "--on, --limit and --ended do not apply to spread")
                                  : spreader.open(options.connection);
  const Result<ClientCounts> before = opened ? spreader.count() : std::unexpected(opened.error());
  if (!before) {
    return print_answer("sessions", options, std::unexpected(before.error()), {});
  }
  if (!before->is_even()) {
    report("sessions",
           "warning: a disconnected client keeps its session, but its requests in flight fail, and Curator's leader "
           "recipes step down by default. ClickHouse opens a new session, and its replicated tables are read-only "
           "until then");
  }
  ClientCounts counts = *before;
  const Result<void> done = options.is_confirmed ? spreader.spread(counts) : Result<void>();
  ApiAnswer answer;
  answer.json = Json{{"is_even", counts.is_even()}, {"connections_shed", spreader.shed_in_all()}};
  for (std::size_t server = 0; server < spreader.names().size(); ++server) {
    answer.json["servers"].push_back(Json{{"address", spreader.names()[server]},
                                          {"clients", counts.of_server[server]},
                                          {"clients_before", before->of_server[server]},
                                          {"to_move", counts.is_even() ? 0 : counts.excess_at(server)}});
  }
  answer.text = answer.json.dump(2, ' ', /*ensure_ascii=*/true, Json::error_handler_t::replace);
  const int printed = print_answer("sessions", options, answer,
                                   [&options](const Json& json) { print_spread(json, options.is_confirmed); });
  return done ? printed : print_answer("sessions", options, std::unexpected(done.error()), {});
}

}  // namespace quorate::cli::reports
