#include "replicated_log/host/posix/tls_handshake.hpp"

#include <fmt/format.h>
#include <utility>

#include "support/net/tls/session.hpp"

namespace quorate::host {

TlsHandshake::TlsHandshake(TlsRules rules, net::tls::HandshakeLimit& limit, const net::Address& source)
    : rules_(std::move(rules)), limit_(&limit), address_(source.host()) {}

TlsHandshake::TlsHandshake(TlsRules rules, std::string host, const net::Address& address)
    : rules_(std::move(rules)), host_(std::move(host)), address_(address.host()) {}

Result<bool> TlsHandshake::advance(PeerLink& link, MonoTime now) {
  while (step_ != Step::done) {
    Result<bool> is_complete = true;
    if (step_ == Step::opening) {
      is_complete = is_inbound() ? open_inbound(socket_of(link)) : open_outbound(socket_of(link));
    } else if (step_ == Step::tls && socket_of(link).is_encrypted()) {
      is_complete = within_limit(now, [&] { return advance_tls(socket_of(link)); });
    } else if (step_ == Step::login && has_login()) {
      is_complete = within_limit(now, [&] { return advance_login(link); });
    }
    if (!is_complete || !*is_complete) {
      return is_complete;
    }
    step_ = static_cast<Step>(std::to_underlying(step_) + 1);
  }
  if (is_inbound() && (socket_of(link).is_encrypted() || is_logging_in())) {
    limit_->refund(address_, std::exchange(ticket_, {}));
  }
  return true;
}

Result<bool> TlsHandshake::within_limit(MonoTime now, const std::function<Result<bool>()>& step) {
  if (!is_inbound()) {
    return step();
  }
  Result<bool> is_complete = limit_->run(address_, now, ticket_, step);
  if (!is_complete && is_logging_in()) {
    // The rate limit counts time spent, and checking a password takes very little. So charge extra time for a failed
    // login, which limits an address to 20 guesses a second.
    constexpr std::int64_t guess_us = 5000;
    limit_->charge(address_, now, guess_us);
  }
  return is_complete;
}

Result<bool> TlsHandshake::open_inbound(net::Stream& stream) {
  const net::tls::Opening opening = net::tls::detect(stream);
  if (opening == net::tls::Opening::nothing_yet) {
    return false;
  }
  if (opening == net::tls::Opening::ended) {
    return failure(ErrorCode::not_found, "closed by the peer");
  }
  if (opening == net::tls::Opening::plaintext && !rules_.allows_plaintext) {
    return failure(ErrorCode::refused, fmt::format("it does not use TLS, which {} requires", rules_.required_by));
  }
  if (opening == net::tls::Opening::tls && rules_.context != nullptr) {
    net::tls::accept(stream, std::move(rules_.context));
  }
  return true;
}

Result<bool> TlsHandshake::open_outbound(net::Stream& stream) {
  if (rules_.context != nullptr) {
    net::tls::connect(stream, std::move(rules_.context), host_, false);  // advance_tls() verifies the host.
  }
  return true;
}

Result<bool> TlsHandshake::advance_tls(net::Stream& stream) {
  const Result<bool> is_done = net::tls::handshake(stream);
  if (!is_done) {
    // Suggest a wrong secret only after a refusal. A closed connection may just mean that the peer is stopping.
    const bool may_be_secret = !rules_.has_certificates && is_done.error().code == ErrorCode::refused;
    return failure(ErrorCode::refused,
                   fmt::format("the TLS handshake failed: {}{}{}", is_done.error().message, may_be_secret ? "; " : "",
                               may_be_secret ? rules_.secret_advice : ""));
  }
  if (!*is_done) {
    return false;
  }
  const net::tls::Established facts = net::tls::established(stream);
  if (!rules_.has_certificates && !facts.pre_shared_key) {
    return failure(ErrorCode::refused, "it does not have the cluster secret");
  }
  has_tls_proof_ = rules_.has_certificates ? facts.subject.has_value() : !rules_.is_key_public;
  // As in ZooKeeper, the certificate may name the host or the address that the host resolves to.
  if (rules_.verifies_host && !is_inbound() && !net::tls::peer_matches_host(stream, host_) &&
      !net::tls::peer_matches_host(stream, address_)) {
    return failure(ErrorCode::refused, fmt::format("its certificate is not valid for the host {}", host_));
  }
  return true;
}

}  // namespace quorate::host
