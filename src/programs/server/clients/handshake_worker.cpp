#include "programs/server/clients/handshake_worker.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <pthread.h>
#include <utility>
#include <vector>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/process/loop_tags.hpp"
#include "programs/server/tls/certificate_login.hpp"
#include "support/base/ensure.hpp"
#include "support/net/clock.hpp"
#include "support/net/tls/session.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t handshake_tick_ms = 250;
// A pending connection's tag is this with its serial number in the low bits.
constexpr std::uint64_t pending_tag_base = std::to_underlying(make_tag(TagKind::connection));

}  // namespace

HandshakeWorker::HandshakeWorker(Shared& shared) : shared_(shared) {
  ensure(poller_.add(arrivals_.waker().number(), net::Interest::input_level, make_tag(TagKind::inbox)).has_value(),
         "the inbox can be added to a new poller");
}

HandshakeWorker::~HandshakeWorker() {
  if (thread_.joinable()) {
    is_stopping_ = true;
    arrivals_.waker().wake();
    thread_.join();
  }
}

void HandshakeWorker::start() {
  thread_ = std::thread([this] { run(); });
}

void HandshakeWorker::run() {
  (void)::pthread_setname_np(::pthread_self(), "tls-handshake");
  std::vector<net::Ready> reports;
  std::vector<Pending> arrived;
  for (MonoTime next_tick{}; !is_stopping_;) {
    poller_.wait(net::monotonic_now(), waiting_.empty() ? next_tick : std::min(next_tick, next_turn_), reports);
    now_ = net::monotonic_now();
    resume_waiting_ones();
    for (const net::Ready& ready : reports) {
      if (kind_of(ready.tag) == TagKind::inbox) {
        arrivals_.waker().drain();
        arrivals_.take_all(arrived);
        for (Pending& each : arrived) {
          add(std::move(each.client), each.may_be_plaintext);
        }
      } else if (const auto found = pending_.find(std::to_underlying(ready.tag) - pending_tag_base);
                 found != pending_.end()) {
        proceed(found);
      }
    }
    if (now_ >= next_tick) {
      end_late_ones();
      next_tick = after_ms(now_, handshake_tick_ms);
    }
  }
}

// The poller reports a new socket at once, because it is writable.
void HandshakeWorker::add(NewClient&& client, bool may_be_plaintext) {
  ++serial_;
  if (!poller_.add(client.stream.number(), net::Interest::input_or_output, net::Tag{pending_tag_base + serial_})) {
    shared_.limits.left(client.host);
    client.stream.abort();
    return;
  }
  pending_.emplace(serial_, Pending{.client = std::move(client), .may_be_plaintext = may_be_plaintext, .began = now_});
}

void HandshakeWorker::proceed(Position position) {
  net::Stream& stream = position->second.client.stream;
  if (!stream.is_encrypted() && !begin_handshake(position)) {
    return;
  }
  Pending& pending = position->second;
  const Result<bool> done =
      shared_.limit.run(pending.client.host, now_, pending.ticket, [&stream] { return net::tls::handshake(stream); });
  if (!done) {
    fail(position, done.error().message);
  } else if (*done) {
    finish_handshake(position);
  } else if (pending.ticket.is_waiting) {
    put_off(position);
  }
}

void HandshakeWorker::put_off(Position position) {
  waiting_.insert(position->first);
  if (delay_lines_.admit(now_)) {
    log_warning(
        fmt::format("TLS handshakes from {} are delayed, because too many handshakes have failed or are unfinished",
                    position->second.client.host));
  }
}

void HandshakeWorker::resume_waiting_ones() {
  if (now_ < next_turn_) {
    return;
  }
  next_turn_ = net::tls::HandshakeLimit::next_turn(now_);
  for (const std::uint64_t serial : std::exchange(waiting_, {})) {
    if (const auto found = pending_.find(serial); found != pending_.end()) {
      proceed(found);
    }
  }
}

// Returns false if no byte has arrived yet, or if the connection was closed or handed over. TLS state is allocated only
// after the first byte.
bool HandshakeWorker::begin_handshake(Position position) {
  NewClient& client = position->second.client;
  const net::tls::Opening opening = net::tls::detect(client.stream);
  if (opening == net::tls::Opening::nothing_yet) {
    return false;
  }
  if (opening == net::tls::Opening::ended) {
    shared_.limits.left(remove(position).host);  // A TCP health check does not count as a failure.
  } else if (opening == net::tls::Opening::plaintext && position->second.may_be_plaintext) {
    hand_over(position);
  } else if (opening == net::tls::Opening::plaintext) {
    ++shared_.figures.failed;
    close(position, "it sent plaintext to secureClientPort");
  } else if (shared_.figures.outstanding++ >= shared_.config->handshakes_max) {
    --shared_.figures.outstanding;
    ++shared_.figures.over_limit;
    close(position,
          fmt::format("{} handshakes are under way (outstandingHandshake.limit)", shared_.config->handshakes_max));
  } else {
    net::tls::accept(client.stream, shared_.context->current());
    return true;
  }
  return false;
}

void HandshakeWorker::finish_handshake(Position position) {
  NewClient& client = position->second.client;
  const net::tls::Established facts = net::tls::established(client.stream);
  if (facts.subject && shared_.config->tls.verifies_client_host &&
      !net::tls::peer_matches_host(client.stream, client.host)) {
    fail(position, "its certificate is not valid for its address (ssl.clientHostnameVerification)");
    return;
  }
  shared_.limit.refund(client.host, position->second.ticket);
  if (facts.subject) {
    std::vector<std::string> chain = net::tls::client_chain(client.stream);
    client.identity = certificate_login(*facts.subject, chain, shared_.config->super_user);
    client.certificate = shared_.context->clients().add(std::move(chain), *facts.subject, client.host);
  }
  log_debug(fmt::format("TLS with {}:{}: {}, {}, {}", client.host, client.port, facts.protocol, facts.cipher_suite,
                        facts.subject.value_or("no certificate")));
  hand_over(position);
}

void HandshakeWorker::end_late_ones() {
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto position = next++;
    const Pending& pending = position->second;
    if (pending.may_be_plaintext && !pending.client.stream.is_encrypted()) {
      if (after_ms(pending.began, shared_.config->tls.detection_timeout_ms) <= now_) {
        hand_over(position);  // Treat it as plaintext. The Front's handshake timeout applies from here.
      }
    } else if (after_ms(pending.began, shared_.timeout_ms) <= now_) {
      fail(position, fmt::format("the handshake took more than {} ms", shared_.timeout_ms));
    }
  }
}

void HandshakeWorker::hand_over(Position position) {
  shared_.let_in(remove(position));
}

void HandshakeWorker::fail(Position position, const std::string& reason) {
  ++shared_.figures.failed;
  close(position, reason);
}

void HandshakeWorker::close(Position position, const std::string& reason) {
  const NewClient client = remove(position);
  shared_.limits.left(client.host);
  if (const std::optional<std::uint64_t> unsaid = lines_.admit(now_)) {
    log_warning(fmt::format("refused the TLS client {}:{}: {}{}", client.host, client.port, reason,
                            *unsaid > 0 ? fmt::format(" ({} similar messages suppressed)", *unsaid) : ""));
  }
}

NewClient HandshakeWorker::remove(Position position) {
  NewClient client = std::move(position->second.client);
  pending_.erase(position);
  poller_.remove(client.stream.number());
  shared_.figures.outstanding -= client.stream.is_encrypted() ? 1U : 0U;
  return client;
}

}  // namespace quorate::server
