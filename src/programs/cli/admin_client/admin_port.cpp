#include "programs/cli/admin_client/admin_port.hpp"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <utility>

#include "programs/cli/connect/four_letter_word.hpp"
#include "programs/cli/status/leader.hpp"
#include "programs/cli/status/member_status.hpp"
#include "programs/server/admin_port/http/cluster_id_header.hpp"
#include "programs/server/admin_port/http/sasl_login.hpp"
#include "support/auth/sasl.hpp"
#include "support/base/text.hpp"
#include "zookeeper/client/io/sasl_login.hpp"
#include "zookeeper/client/io/tls_connector.hpp"

namespace quorate::cli::backup {

namespace {

constexpr std::uint16_t standard_admin_port = 8080;
constexpr std::size_t owner_answer_bytes_max = 64U << 10;
constexpr const char* certificate_advice =
    "the admin port takes certificates only with admin.forceHttps=true and admin.wantClientAuth=true";

bool names_admin_ports(const ClusterTarget& target) {
  return !target.admin_ports().empty() || target.source() == ClusterTarget::Source::standard_port;
}

// The client port of this machine, for a command that names no server.
std::optional<client::Destination> standard_client_port(const ClusterTarget& target) {
  const auto tls = client::TlsConnector::open(target.client_options().tls);
  const auto destinations = tls ? client::resolve_servers(target.hosts(), *tls) : std::unexpected(tls.error());
  return destinations && !destinations->empty() ? std::optional(destinations->front()) : std::nullopt;
}

// Asks the server at this client port for its admin port, and returns that in the syntax of --admin. Sets `asked` to
// the address that has answered.
Result<std::string> ask_for_admin_port(const zk::TlsOptions& options, std::string_view server,
                                       std::optional<client::Destination>& asked) {
  const auto tls = client::TlsConnector::open(options);
  const auto destinations = tls ? client::resolve_servers(server, *tls) : std::unexpected(tls.error());
  if (!destinations) {
    return std::unexpected(destinations.error());
  }
  std::string why;
  for (const client::Destination& destination : *destinations) {
    const std::string conf = ask_identity(destination, &why);
    if (conf.contains("not currently serving")) {
      return failure(ErrorCode::not_found, "it is not serving, and so does not name its admin port; use --admin");
    }
    why = conf.empty()                 ? why
          : conf.contains("serverId=") ? "its admin port is not open"
                                       : "it does not name its admin port, because conf is not enabled; use --admin";
    if (const auto port = parse_number<std::uint16_t>(value_after(conf, "admin.serverPort="))) {
      asked = destination;
      return (conf.contains("\nadmin.forceHttps=true") ? "https://" : "") + host_and_port(destination.host, *port);
    }
  }
  return failure(ErrorCode::refused, !why.empty() ? why
                                     : *tls       ? "no answer on this client port"
                                                  : "no answer on this client port; if it accepts only TLS, add --tls");
}

bool is_on_loopback(const net::HostPort& server) {
  const Result<std::vector<net::Address>> addresses = net::resolve(server.host, server.port);
  return addresses && std::ranges::all_of(*addresses, &net::Address::is_loopback);
}

// Returns a receiver that collects the response body in `into`, which must outlive the receiver.
BodyReceiver collect_answer(std::string& into, std::size_t bytes_max) {
  into.clear();
  return [&into, bytes_max](std::string_view piece) {
    into += piece;
    return into.size() <= bytes_max ? Result<void>() : failure(ErrorCode::refused, "the answer is too long");
  };
}

}  // namespace

Result<ClusterTarget> find_admin_target(const ConnectionOptions& connection) {
  zk::Result<ClusterTarget> target = ClusterTarget::find(connection, ClusterTarget::Role::administrator);
  if (!target) {
    return failure(ErrorCode::invalid, target.error().message);
  }
  for (const zk::Credential& credential : target->client_options().credentials) {
    if (std::ranges::any_of(credential.secret, [](unsigned char c) { return c < ' '; })) {
      return failure(ErrorCode::invalid, "--auth and QUORATE_AUTH take USER:PASSWORD without control characters");
    }
  }
  return std::move(*target);
}

bool has_login(const ClusterTarget& target) {
  const zk::Options& options = target.client_options();
  return !options.credentials.empty() || options.sasl.mechanism != zk::SaslOptions::Mechanism::none ||
         !options.tls.key_store.empty();
}

std::vector<std::string> named_servers(const ClusterTarget& target) {
  if (target.source() == ClusterTarget::Source::standard_port) {
    return {"127.0.0.1"};
  }
  const std::string list = names_admin_ports(target) ? target.admin_ports() : target.hosts();
  const std::vector<std::string_view> pieces = split_nonempty(list, ',');
  return {pieces.begin(), pieces.end()};
}

Result<AdminPort> AdminPort::find(const ClusterTarget& target, std::string_view server) {
  const zk::Options& options = target.client_options();
  std::optional<client::Destination> client_port;
  if (target.source() == ClusterTarget::Source::standard_port) {
    client_port = standard_client_port(target);
  }
  const Result<std::string> url =
      names_admin_ports(target) ? std::string(server) : ask_for_admin_port(options.tls, server, client_port);
  Result<AdminPort> port = url ? without_login(target, *url) : std::unexpected(url.error());
  if (port) {
    port->may_lack_https_ = port->port_.tls && !names_admin_ports(target) && !url->starts_with("https://");
    port->client_port_ = std::move(client_port);
    port->is_guessed_ = target.is_admin_guessed();
    port->digests_ = options.credentials;
    port->sasl_ = options.sasl;
    port->has_certificate_ = !options.tls.key_store.empty();
  }
  return port;
}

Result<AdminPort> AdminPort::without_login(const ClusterTarget& target, std::string_view url) {
  AdminPort port;
  port.name_ = url;
  zk::TlsOptions https = url.starts_with("http://") ? zk::TlsOptions{} : target.client_options().tls;
  https.enabled = https.enabled || url.starts_with("https://");
  url.remove_prefix(url.starts_with("https://") || url.starts_with("http://") ? url.find("//") + 2 : 0);
  const std::size_t slash = std::min(url.find('/'), url.size());
  std::string_view prefix = url.substr(slash);  // admin.commandURL
  prefix.remove_suffix(prefix.ends_with('/') ? 1 : 0);
  Result<net::HostPort> server = net::parse_host_port(url.substr(0, slash), standard_admin_port);
  if (!server || std::ranges::any_of(url, [](unsigned char c) { return c <= ' '; })) {
    return failure(ErrorCode::invalid, "--admin takes host:port or https://host:port");
  }
  auto tls = client::TlsConnector::open(https);
  if (!tls) {
    return std::unexpected(std::move(tls.error()));
  }
  port.port_ = {.server = std::move(*server),
                .tls = std::move(*tls),
                .connect_ms = target.client_options().connect_timeout.count(),
                .target = std::string(prefix)};
  return port;
}

Result<void> AdminPort::run_command(std::string_view command, const BodyReceiver& take,
                                    const std::optional<std::string>& post) {
  const auto attempt = [&](const std::string& authorization, unsigned& status) {
    Download request = port_;
    request.target = fmt::format("{}/{}", port_.target.empty() ? "/commands" : port_.target, command);
    request.post = post;
    request.authorization = authorization;
    return send(std::move(request), take, status);
  };
  Result<void> done = with_each_login(attempt, /*may_be_anonymous=*/false);
  if (!done && !refusals_.empty()) {
    done.error().message += fmt::format(" ({})", refusals_);
  }
  return done;
}

Result<std::string> AdminPort::post_command(std::string_view command, const std::string& body, std::int64_t wait_ms) {
  constexpr std::size_t answer_bytes_max = 4U << 20;
  port_.silence_ms = wait_ms;
  const std::int64_t connect_ms = std::exchange(port_.connect_ms, std::min(port_.connect_ms, wait_ms));
  std::string answer;
  const Result<void> done = run_command(command, collect_answer(answer, answer_bytes_max), body);
  port_.connect_ms = connect_ms;
  return done ? Result<std::string>(std::move(answer)) : std::unexpected(done.error());
}

Result<std::string> AdminPort::call_api(std::string_view route, const std::optional<std::string>& body,
                                        std::size_t bytes_max) {
  std::string answer;
  const auto attempt = [&](const std::string& authorization, unsigned& status) {
    Download request = port_;
    request.target = fmt::format("/api/v1/{}", route);
    request.authorization = authorization;
    request.post = body;
    request.is_json = true;
    request.takes_any_status = true;
    return send(std::move(request), collect_answer(answer, bytes_max), status);
  };
  if (const Result<void> done = with_each_login(attempt, /*may_be_anonymous=*/digests_.empty()); !done) {
    return std::unexpected(done.error());
  }
  return answer;
}

Result<void> AdminPort::check_owner() {
  if (is_checked_ || (!client_port_ && !is_guessed_)) {
    return {};
  }
  // A migration's sealer keeps running while the server restarts, so keep the last known id if `clid` gets no answer.
  if (std::string named = client_port_ ? status::parse_cluster_id(ask_word(*client_port_, "clid")) : "";
      !named.empty()) {
    cluster_id_ = std::move(named);
  }
  if (cluster_id_.empty() && !is_guessed_) {
    return failure(ErrorCode::refused,
                   "it does not name its cluster, so its admin port cannot be checked; use --admin");
  }
  port_.address.reset();
  Download probe = port_;
  probe.target = "/livez";
  probe.takes_any_status = true;
  Answerer answerer;
  std::string ignored;
  unsigned status = 0;
  if (auto sent = send(std::move(probe), collect_answer(ignored, owner_answer_bytes_max), status, &answerer);
      !sent && status == 0) {
    if (!is_guessed_) {  // The user has named the client port, which has just answered.
      sent.error().message = fmt::format(
          "it is running, but its admin port {} cannot be reached ({}); by default that port listens only on "
          "127.0.0.1, so run this on the server's host, or open a tunnel and name it with --admin",
          name_, sent.error().message);
    }
    return sent;
  }
  const Result<std::string> found =
      answerer.cluster_id.empty() ? ask_older_release(answerer.address) : Result<std::string>(answerer.cluster_id);
  if (!found) {
    return std::unexpected(found.error());
  }
  // The doctor must reach a server that is still starting, and so has no id to compare.
  const bool is_unknown = found->empty() || cluster_id_.empty() || (is_guessed_ && *found == server::no_cluster_id);
  if (!is_unknown && *found != cluster_id_) {
    const std::string other = status::parse_cluster_id("Cluster id: " + *found);
    return failure(
        ErrorCode::refused,
        fmt::format("its cluster is {}, but {} belongs to {}, so no login was sent; name the right admin port "
                    "with --admin",
                    cluster_id_, name_, other.empty() ? "a server that is not running" : "cluster " + other));
  }
  port_.address = answerer.address;
  is_checked_ = true;
  return {};
}

Result<std::string> AdminPort::ask_older_release(const net::Address& address) {
  std::string answer;
  const auto get = [&](const char* target) {
    Download request = port_;
    request.target = target;
    request.address = address;
    unsigned status = 0;
    return send(std::move(request), collect_answer(answer, owner_answer_bytes_max), status);
  };
  constexpr std::string_view start = R"({"cluster":")";
  if (get("/api/v1/changes?path=/") && answer.starts_with(start)) {
    std::string id = answer.substr(start.size(), answer.find('"', start.size()) - start.size());
    if (!id.empty()) {
      return id;
    }
  }
  const std::string srvr = client_port_ ? ask_word(*client_port_, "srvr") : "";
  const Result<void> got = get("/commands/environment");
  if (got && answer.contains("-quorate-") && answer.contains(value_after(srvr, "Zookeeper version: "))) {
    return std::string();
  }
  return failure(
      ErrorCode::refused,
      fmt::format("{} does not answer as the admin port of this Quorate server{}, so no login was sent; name "
                  "the right admin port with --admin",
                  name_, got ? "" : " (" + got.error().message + ")"));
}

Result<void> AdminPort::with_each_login(const Attempt& attempt, bool may_be_anonymous) {
  refusals_.clear();
  if (auto checked = check_owner(); !checked) {
    return checked;
  }
  Result<void> outcome = failure(ErrorCode::refused, "no login was accepted");
  unsigned status = 0;
  // A digest login that was valid but lacked permission (403). Its error is more useful than another login's 401.
  std::optional<std::string> accepted;
  const auto is_settled_by = [&](const std::string& authorization) {
    outcome = attempt(authorization, status);
    accepted = status == 403 && authorization.starts_with("digest ") ? authorization : accepted;
    return status != 401 && status != 403;
  };
  for (const zk::Credential& digest : digests_) {
    if (is_settled_by("digest " + digest.secret)) {
      return outcome;
    }
  }
  if (sasl_.mechanism != zk::SaslOptions::Mechanism::none) {
    const Result<std::string> ticket = sasl_ticket(status);
    if (ticket && is_settled_by(fmt::format("{} {}", server::ticket_scheme, *ticket))) {
      return outcome;
    }
    note_refusal("the SASL login", ticket          ? "it does not have the right to do this"
                                   : status == 404 ? "the server has no SASL logins"
                                                   : ticket.error().message);
  }
  if (has_certificate_) {
    if (is_settled_by("x509")) {
      return outcome;
    }
    note_refusal("the certificate", status == 403 ? "it does not have the right to do this" : certificate_advice);
  }
  if (accepted && status == 401) {
    refusals_.clear();
    return attempt(*accepted, status);
  }
  return may_be_anonymous ? attempt("", status) : outcome;
}

Result<std::string> AdminPort::sasl_ticket(unsigned& status) {
  constexpr int exchange_steps_max = 8;
  constexpr std::size_t reply_bytes_max = 128U << 10;
  Result<auth::SaslExchange> exchange =
      auth::SaslExchange::initiate(client::sasl_client_options(sasl_, port_.server.host));
  Result<std::string> token = exchange ? exchange->step("") : std::unexpected(exchange.error());
  std::string handle;
  for (int steps = 0; token && steps < exchange_steps_max; ++steps) {
    Download request = port_;
    request.target = server::sasl_login_path;
    request.post = handle + "\n" + *token;
    std::string reply;
    if (const Result<void> sent = send(std::move(request), collect_answer(reply, reply_bytes_max), status); !sent) {
      return std::unexpected(sent.error());
    }
    handle = reply.substr(0, reply.find('\n'));
    if (handle.size() == reply.size() || std::ranges::any_of(handle, [](unsigned char c) { return c <= ' '; })) {
      break;
    }
    // With GSSAPI the client sends the last token, so the final reply is only an acknowledgement and needs no step.
    // With DIGEST-MD5 the final reply is the server's proof, which step() must check.
    token = exchange->is_complete() ? std::string() : exchange->step(reply.substr(handle.size() + 1));
    if (token && token->empty() && exchange->is_complete()) {
      return handle;
    }
  }
  return token ? failure(ErrorCode::refused, "the server's reply is malformed") : token;
}

// Sends the request. HTTPS may fail, because the admin port is plain HTTP by default even if the client port has TLS.
// The request is then retried over plain HTTP, but only on a loopback address, because the user asked for TLS.
Result<void> AdminPort::send(Download request, const BodyReceiver& take, unsigned& status, Answerer* answerer) {
  Result<void> done = download(request, take, status, answerer);
  is_checked_ = is_checked_ && status != 0;  // Whoever listens there next may be somebody else.
  if (done || status != 0 || !may_lack_https_) {
    return done;
  }
  if (!is_on_loopback(port_.server)) {
    done.error().message += fmt::format("; if the admin port has no TLS, use --admin http://{}", name_);
    return done;
  }
  may_lack_https_ = false;
  request.tls = port_.tls = nullptr;
  return download(request, take, status, answerer);
}

void AdminPort::note_refusal(std::string_view login, std::string_view why) {
  append_item(refusals_, fmt::format("{} was not accepted: {}", login, why), "; ");
}

}  // namespace quorate::cli::backup
