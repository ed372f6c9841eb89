#include "programs/server/clients/client_service.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/config/loop_config.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/process/loop_tags.hpp"

namespace quorate::server {

ClientService::ClientService(const Config& config, Ports ports, const ClientLimitsConfig& limits,
                             replica::Replica& replica, net::Poller& poller, Inbox& inbox, const MonoTime& now,
                             const ClientLoops::ToReplica& on_output)
    : config_(config),
      replica_(replica),
      now_(now),
      limits_(limits),
      loops_(config, client_loops(config), replica.tree(), limits_, poller, inbox, on_output),
      door_(poller, limits_, std::move(ports.plain), config.keep_alive,
            [this](NewClient&& client) { on_accepted(std::move(client)); }) {
  if (ports.secure.context) {
    tls_ = std::make_unique<TlsAcceptor>(config, std::move(ports.secure), limits_, [this, &inbox](NewClient&& client) {
      inbox.post([this, established = std::move(client)]() mutable { on_established(std::move(established)); });
    });
  }
  std::uint32_t number = 0;
  for (const std::unique_ptr<ClientLoop>& loop : loops_.all()) {
    replica.attach(number++, loop->mail(), loop->front().watches());
  }
}

void ClientService::start() {
  started_ = now_;
  loops_.start();
  if (limits_.is_tight()) {
    log_warning(fmt::format("the open file limit is {}, which allows only {} clients; raise ulimit -n to serve more",
                            limits_.descriptors_max(), limits_.descriptors_max() - limits_.kept_descriptors()));
  }
  door_.open();
  if (tls_) {
    tls_->start();
  }
}

void ClientService::stop_accepting() {
  door_.close();
  tls_.reset();
}

bool ClientService::admit(NewClient&& client) {
  if (limits_.enter(client.close_report ? "" : client.host) != nullptr) {
    return false;
  }
  loops_.let_in(std::move(client));
  return true;
}

// On a unified port only the first byte tells whether a client uses TLS, and the acceptor's thread waits for it.
void ClientService::on_accepted(NewClient&& client) {
  if (!tls_) {
    loops_.let_in(std::move(client));
  } else if (config_.client_tls->is_unified) {
    tls_->take_undecided(std::move(client));
  } else {
    on_established(std::move(client));
  }
}

void ClientService::on_established(NewClient&& client) {
  if (!tls_) {
    return;  // The server has begun to stop while this connection waited in the inbox.
  }
  if (!client.stream.is_encrypted()) {
    tls_->note_plaintext(client);
  }
  loops_.let_in(std::move(client));
}

void ClientService::on_ready(const net::Ready& ready) {
  if (kind_of(ready.tag) == TagKind::listener) {
    door_.on_ready(ready, now_);
  } else {
    loops_.local()->on_ready(ready, now_);
  }
}

void ClientService::publish_contact(bool is_evicting, bool is_disk_full) {
  if (!is_evicting && !replica_.node().is_forming()) {
    leader_contact_ = replica_.node().contact().last_contact();
  }
  const raft::Core& core = replica_.core();
  const MonoTime last_heard = std::max({core.contact(), leader_contact_, started_});
  loops_.disconnect_cause().update({.is_removed = replica_.node().contact().is_removed(),
                                    .is_leader = core.role() == raft::Role::leader,
                                    .is_disk_full = is_disk_full,
                                    .silence_us = elapsed_us(last_heard, now_),
                                    .flush_us = core.flush_wait_us(),
                                    .applied = replica_.applied(),
                                    .received = core.log().last().index,
                                    .durable = core.durable_index(),
                                    .committed = replica_.node().contact().known_commit()});
  loops_.set_leader_contact(leader_contact_);
}

void ClientService::follow_port(std::uint16_t port) {
  if (door_.listeners().empty()) {
    return;  // A server that has only a secure port never opens a plaintext one.
  }
  const std::uint16_t present = door_.listeners().front().address().port();
  if (port == 0 || port == present || !replica_.service().takes_writes()) {
    return;
  }
  if (const Result<void> moved = door_.move(port, client_backlog(config_)); moved) {
    log_warning(
        fmt::format("using client port {} from the cluster configuration instead of {}: update this server's "
                    "configuration file, or change the port with quorate members add",
                    port, present));
  } else if (std::exchange(unavailable_port_, port) != port) {
    log_error(fmt::format("cannot listen on client port {} from the cluster configuration; retrying: {}", port,
                          moved.error().message));
  }
}

bool ClientService::replace_listeners(std::vector<net::Listener> plain, std::vector<net::Listener> secure) {
  if (!door_.replace(std::move(plain))) {
    return false;
  }
  if (tls_) {
    tls_->replace_listeners(std::move(secure));
  }
  return true;
}

void ClientService::discard_mail() {
  for (const std::unique_ptr<ClientLoop>& loop : loops_.all()) {
    loop->mail().clear();
  }
}

}  // namespace quorate::server
