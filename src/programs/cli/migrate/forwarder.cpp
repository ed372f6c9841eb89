#include "programs/cli/migrate/forwarder.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <poll.h>
#include <sys/resource.h>
#include <system_error>
#include <thread>
#include <utility>

#include "programs/cli/migrate/commands.hpp"
#include "support/base/text.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/migrate/io/relay.hpp"

namespace quorate::cli::migration {
namespace {

std::string describe_port(const ForwardedPort& port) {
  return host_and_port(port.address.host.empty() ? "0.0.0.0" : port.address.host, port.address.port);
}

std::vector<net::Address> addresses_of(const net::HostPort& where) {
  return net::resolve(where.host, where.port).value_or(std::vector<net::Address>());
}

bool is_of_this_machine(net::Address address) {
  address.set_port(0);
  return net::Listener::bind(address).has_value();
}

Result<void> check_target(const ForwardedPort& port, const ForwardTarget& target) {
  const net::HostPort& theirs = port.is_secure ? target.secure : target.plain;
  if (theirs.port == 0) {
    return failure(ErrorCode::refused, fmt::format("--forward needs a {} on Quorate's server {}, as ZooKeeper has one",
                                                   port.is_secure ? "secureClientPort" : "clientPort", theirs.host));
  }
  const std::vector<net::Address> ours = addresses_of(port.address);
  for (const auto& [taken, is_wildcard] :
       {std::pair(target.plain, target.has_plain_wildcard), std::pair(target.secure, target.has_secure_wildcard)}) {
    for (const net::Address& address : addresses_of(taken)) {
      const bool overlaps = is_wildcard || port.address.host.empty() || std::ranges::count(ours, address) > 0;
      if (taken.port == port.address.port && overlaps && is_of_this_machine(address)) {
        return failure(ErrorCode::refused, fmt::format("Quorate's server on this machine takes port {} itself; run "
                                                       "this sealer without --forward",
                                                       taken.port));
      }
    }
  }
  return {};
}

Result<net::Stream> connect_with_ticket(const net::HostPort& server, const std::string& ticket) {
  constexpr int connect_ms = 2000;
  Error trouble{.code = ErrorCode::not_found, .message = "it has no such client port, or its name has no address"};
  for (const net::Address& address : server.port == 0 ? std::vector<net::Address>() : addresses_of(server)) {
    Result<net::Stream> stream = net::Stream::connect(address);
    pollfd socket{.fd = stream ? stream->number() : -1, .events = POLLOUT, .revents = 0};
    const Result<void> connected = !stream                              ? std::unexpected(stream.error())
                                   : ::poll(&socket, 1, connect_ms) > 0 ? stream->connect_outcome()
                                                                        : failure(ErrorCode::refused, "no answer");
    if (connected && stream->send(ticket).bytes == ticket.size()) {
      return stream;
    }
    trouble = connected ? Error{.code = ErrorCode::refused, .message = "it closed the connection"} : connected.error();
  }
  return failure(trouble.code, fmt::format("{}: {}", host_and_port(server.host, server.port), trouble.message));
}

}  // namespace

Result<std::vector<ForwardedPort>> client_ports_of(const server::ZooKeeperFile& file, std::uint64_t server) {
  const auto value_of = [&file](const std::string& key) {
    return file.values.contains(key) ? file.values.at(key) : "";
  };
  const formats::ServerLine& line = *file.ensemble.find(server);
  std::vector<ForwardedPort> ports;
  for (const bool is_secure : {false, true}) {
    const std::string key = is_secure ? "secureClientPort" : "clientPort";
    const bool has_line = !is_secure && line.has_client;
    const std::string number = value_of(key);
    const std::optional<std::uint16_t> port = !number.empty() ? parse_number<std::uint16_t>(trimmed(number))
                                              : has_line      ? line.client_port
                                                              : std::uint16_t{0};
    if (!port) {
      return failure(ErrorCode::invalid, key + " in the sealer's --config is not a port number");
    }
    std::string host = formats::without_brackets(trimmed(value_of(key + "Address")));
    host = host.empty() && has_line ? line.client_host : host;
    if (*port != 0) {
      ports.push_back(
          {.address = {.host = formats::is_wildcard(host) ? "" : host, .port = *port}, .is_secure = is_secure});
    }
  }
  if (ports.empty()) {
    return failure(ErrorCode::invalid, "--forward needs clientPort or secureClientPort in the sealer's --config");
  }
  return ports;
}

Result<void> check_forwarding(const std::vector<ForwardedPort>& ports, ClusterAdmin& admin) {
  for (const ForwardedPort& port : ports) {
    if (std::ranges::none_of(addresses_of(port.address), is_of_this_machine)) {
      return failure(ErrorCode::refused,
                     fmt::format("--forward cannot listen at {}, which is not an address of this machine; set "
                                 "clientPortAddress in the sealer's --config to the one that clients use",
                                 describe_port(port)));
    }
  }
  for (std::size_t position = 0; position < admin.size(); ++position) {
    const Result<ForwardTarget> target = admin.forward_target(position, "");
    if (!target) {
      return failure(ErrorCode::refused, "--forward needs every server in --admin; " + target.error().message);
    }
    for (const ForwardedPort& port : ports) {
      if (const Result<void> fits = check_target(port, *target); !fits) {
        return fits;
      }
    }
  }
  return {};
}

Forwarder::Forwarder(const std::vector<ForwardedPort>& ports, const ClusterAdmin& admin)
    : avoided_until_(admin.size()) {
  for (const ForwardedPort& port : ports) {
    doors_.push_back({.port = port});
  }
  for (TicketDesk& desk : desks_) {
    desk.admin.emplace(admin);
  }
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &files);
  }
}

// Opens the listeners that are not open yet. It is enough if either IPv4 or IPv6 is available.
void Forwarder::open_doors() {
  constexpr int backlog = 1024;
  std::string trouble;
  for (Door& door : doors_) {
    if (!door.listeners.empty()) {
      continue;
    }
    Error last{.code = ErrorCode::not_found, .message = "the name has no address"};
    for (const net::Address& address : addresses_of(door.port.address)) {
      if (Result<net::Listener> listener = net::Listener::open(address, backlog)) {
        door.listeners.push_back(std::move(*listener));
      } else if (last = std::move(listener.error()); last.code == ErrorCode::busy) {
        door.listeners.clear();
        break;
      }
    }
    if (door.listeners.empty()) {
      append_item(trouble, fmt::format("{} is not forwarded yet: {}", describe_port(door.port), last.message), "; ");
    } else {
      say(fmt::format("forwarding {} to Quorate", describe_port(door.port)));
    }
  }
  const std::lock_guard lock(mutex_);
  door_trouble_ = std::move(trouble);
}

void Forwarder::run() {
  constexpr int retry_ms = 20;
  for (;;) {
    open_doors();
    std::vector<pollfd> sockets;
    for (const Door& door : doors_) {
      for (const net::Listener& listener : door.listeners) {
        sockets.push_back({.fd = listener.number(), .events = POLLIN, .revents = 0});
      }
    }
    const bool has_all = std::ranges::none_of(doors_, [](const Door& door) { return door.listeners.empty(); });
    ::poll(sockets.data(), sockets.size(), has_all ? -1 : retry_ms);
    for (Door& door : doors_) {
      for (net::Listener& listener : door.listeners) {
        net::Listener::Accepted accepted;
        if (const net::Listener::Outcome outcome = listener.accept(accepted);
            outcome == net::Listener::Outcome::accepted) {
          admit(std::move(accepted), door.port.is_secure);
        } else if (outcome == net::Listener::Outcome::exhausted) {
          ::poll(nullptr, 0, retry_ms);
        }
      }
    }
  }
}

void Forwarder::admit(net::Listener::Accepted accepted, bool is_secure) {
  const std::string host = accepted.peer.host();
  {
    const std::lock_guard lock(mutex_);
    if (connections_ >= connections_max) {
      client_trouble_ = fmt::format("a client was refused, because {} are connected", connections_max);
      return;
    }
    ++connections_;
    ++hosts_[host];
  }
  try {
    std::thread([this, host, is_secure, serial = serial_++, client = std::move(accepted)]() mutable {
      if (Result<net::Stream> server = connect_for(client.peer, is_secure, serial)) {
        migrate::relay(client.stream, *server);
      }
      leave(host);
    }).detach();
  } catch (const std::system_error& error) {
    leave(host);
    const std::lock_guard lock(mutex_);
    client_trouble_ = fmt::format("a client was refused, because no thread could be started: {}", error.what());
  }
}

void Forwarder::leave(const std::string& host) {
  const std::lock_guard lock(mutex_);
  --connections_;
  if (--hosts_[host] == 0) {
    hosts_.erase(host);
  }
}

std::vector<std::size_t> Forwarder::server_order(std::size_t serial) {
  const std::lock_guard lock(mutex_);
  const MonoTime now = net::monotonic_now();
  std::vector<std::size_t> order;
  for (const bool is_avoided : {false, true}) {
    for (std::size_t step = 0; step < avoided_until_.size(); ++step) {
      if (const std::size_t position = (serial + step) % avoided_until_.size();
          (now < avoided_until_[position]) == is_avoided) {
        order.push_back(position);
      }
    }
  }
  return order;
}

// Connects to a Quorate server on behalf of `client`. An unresponsive server must not delay this for long, because a
// client has only a third of its session timeout to reconnect, and other clients are waiting. So all servers are tried
// with a short timeout first, and only then with the full one.
Result<net::Stream> Forwarder::connect_for(const net::Address& client, bool is_secure, std::size_t serial) {
  constexpr std::int64_t avoid_ms = 10'000;
  constexpr std::int64_t short_wait_ms = 500;
  TicketDesk& desk = desks_.at(serial % desks_.size());
  Result<net::Stream> stream = failure(ErrorCode::refused, "--admin names no server");
  const std::lock_guard turn(desk.mutex);
  for (const std::optional<std::int64_t> wait_ms : {std::optional(short_wait_ms), std::optional<std::int64_t>()}) {
    for (const std::size_t position : server_order(serial)) {
      const Result<ForwardTarget> target = desk.admin->forward_target(position, net::describe(client), wait_ms);
      stream = target ? connect_with_ticket(is_secure ? target->secure : target->plain, target->ticket)
                      : std::unexpected(target.error());
      const std::lock_guard lock(mutex_);
      client_trouble_ = stream ? "" : "the last client could not be forwarded: " + stream.error().message;
      avoided_until_[position] = stream ? MonoTime{} : after_ms(net::monotonic_now(), avoid_ms);
      if (stream) {
        return stream;
      }
    }
  }
  return stream;
}

migrate::Forwarding Forwarder::report() {
  const std::lock_guard lock(mutex_);
  migrate::Forwarding report{.trouble = door_trouble_.empty() ? client_trouble_ : door_trouble_,
                             .connections = connections_};
  for (const auto& [address, connections] : hosts_) {
    report.hosts.push_back({.address = address, .connections = connections});
  }
  std::ranges::sort(report.hosts, [](const auto& a, const auto& b) {
    return a.connections != b.connections ? a.connections > b.connections : a.address < b.address;
  });
  report.hosts.resize(std::min(report.hosts.size(), migrate::forwarded_hosts_max));
  return report;
}

}  // namespace quorate::cli::migration
