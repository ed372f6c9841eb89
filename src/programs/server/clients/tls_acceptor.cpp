#include "programs/server/clients/tls_acceptor.hpp"

#include <algorithm>
#include <optional>
#include <pthread.h>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "programs/server/process/loop_tags.hpp"
#include "programs/server/process/process_facts.hpp"
#include "support/base/ensure.hpp"
#include "support/net/clock.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t acceptor_tick_ms = 250;

}  // namespace

// If clientLoops is set, the machine is assumed to have at least two more cores than that.
std::size_t handshake_threads(const Config& config) {
  constexpr std::size_t threads_max = 16;
  const std::size_t cores = std::max<std::size_t>(usable_processors(), config.client_loops.value_or(0) + 2);
  return std::min(cores / 2, threads_max);
}

TlsAcceptor::TlsAcceptor(const Config& config, SecurePort port, ClientLimits& limits,
                         std::function<void(NewClient&&)> let_in)
    : shared_{.config = config.client_tls,
              .timeout_ms = config.handshake_timeout_ms,
              .context = std::move(port.context),
              .limits = limits,
              .let_in = std::move(let_in)},
      door_(poller_, limits, std::move(port.listeners), config.keep_alive,
            [this](NewClient&& client) { next_worker().take(std::move(client), false); }) {
  ensure(poller_.add(new_listeners_.waker().number(), net::Interest::input_level, make_tag(TagKind::inbox)).has_value(),
         "the inbox can be added to a new poller");
  for (std::size_t left = handshake_threads(config); left > 0; --left) {
    workers_.push_back(std::make_unique<HandshakeWorker>(shared_));
  }
}

TlsAcceptor::~TlsAcceptor() {
  if (thread_.joinable()) {
    is_stopping_ = true;
    new_listeners_.waker().wake();
    thread_.join();
  }
}

void TlsAcceptor::start() {
  std::ranges::for_each(workers_, &HandshakeWorker::start);
  door_.open();
  thread_ = std::thread([this] { run(); });
}

void TlsAcceptor::note_plaintext(const NewClient& client) {
  const std::optional<net::Address> address = net::parse_address(client.host, 0);
  ++(address && address->is_loopback() ? shared_.figures.plaintext_local : shared_.figures.plaintext_remote);
}

void TlsAcceptor::take_new_listeners() {
  std::vector<std::vector<net::Listener>> arrived;
  new_listeners_.take_all(arrived);
  for (std::vector<net::Listener>& listeners : arrived) {
    if (!door_.replace(std::move(listeners))) {
      log_error("cannot watch the TLS client port; restart this server");
    }
  }
}

void TlsAcceptor::run() {
  (void)::pthread_setname_np(::pthread_self(), "tls-accept");
  std::vector<net::Ready> reports;
  for (MonoTime next_tick{}; !is_stopping_;) {
    poller_.wait(net::monotonic_now(), next_tick, reports);
    const MonoTime now = net::monotonic_now();
    for (const net::Ready& ready : reports) {
      if (kind_of(ready.tag) == TagKind::inbox) {
        new_listeners_.waker().drain();
        take_new_listeners();
      } else {
        door_.on_ready(ready, now);
        shared_.figures.refused = door_.refused();
      }
    }
    if (now >= next_tick) {
      next_tick = after_ms(now, acceptor_tick_ms);
      door_.tick();
    }
  }
}

}  // namespace quorate::server
