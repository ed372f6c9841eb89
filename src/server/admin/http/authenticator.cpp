#include "server/admin/http/authenticator.hpp"

#include <optional>

#include "base/text.hpp"
#include "net/clock.hpp"
#include "net/http/limits.hpp"
#include "server/admin/http/identities.hpp"

namespace quorate::server {

namespace {

constexpr HttpRefusal wrong_login{
    401, "AuthFailed",
    "Wrong user or password. A digest user must be the super user, or be named in the ACL of a znode."};

std::size_t held_bytes(const net::http::Request& request) {
  return net::http::Limits{}.header_bytes_max + request.body.size();
}

}  // namespace

std::pair<std::string, std::string_view> authorization_of(const net::http::Request& request) {
  const std::string_view header = request.header("authorization").value_or("");
  const std::size_t space = header.find(' ');
  return {lower(header.substr(0, space)), space == std::string_view::npos ? "" : header.substr(space + 1)};
}

void Authenticator::identify(const net::http::Request& request, const Receiver& then) {
  const auto [scheme, secret] = authorization_of(request);
  // A proxy in front of the port may have a login of its own, whose header it passes on.
  if (scheme.empty() || scheme == "basic") {
    then(Caller{.ip = request.peer_host});
  } else if (scheme != "bearer") {
    verify(request, scheme, secret, then);
  } else if (auto identity = logins_.find(secret, net::monotonic_now())) {
    then(Caller{.ip = request.peer_host,
                .identity = std::move(identity),
                .has_client_certificate = rules_.has_client_certificate(request)});
  } else {
    then(std::unexpected(HttpRefusal{401, "LoginExpired", "The login has ended. Log in again."}));
  }
}

void Authenticator::verify(const net::http::Request& request, std::string_view scheme, std::string_view secret,
                           const Receiver& then) {
  const bool is_password = scheme == "digest" || scheme == "sasl";
  if (is_password && !has_room(request)) {
    then(std::unexpected(HttpRefusal{429, "TooManyAttempts", "Too many logins have failed. Wait a few seconds."}));
    return;
  }
  if (const auto refusal = scheme == "x509" ? rules_.refusal_of_certificate(request) : std::nullopt) {
    then(std::unexpected(*refusal));
    return;
  }
  const Caller caller{.ip = request.peer_host,
                      .identity = claimed_identity(config_, scheme, secret, request.client_subject),
                      .has_client_certificate = rules_.has_client_certificate(request)};
  const Outcome outcome = caller.identity ? Outcome(caller) : Outcome(std::unexpected(wrong_login));
  if (!is_password) {
    then(outcome);
  } else if (caller.identity && scheme == "digest" && !caller.is_super()) {
    verify_by_acls(caller, held_bytes(request), then);
  } else {
    in_turn(request, !outcome, [then, outcome] { then(outcome); });
  }
}

// ZooKeeper accepts any digest password. Here it must be one that the cluster knows, or anyone who reaches the admin
// port, which is often opened for monitoring alone, could make up a login.
void Authenticator::verify_by_acls(const Caller& caller, std::size_t bytes, const Receiver& then) {
  // An attempt that cannot be checked counts as a failure, because it shows that the password is not the super user's.
  const auto refuse = [this, ip = caller.ip, bytes, then](const HttpRefusal& refusal) {
    wait_until(passwords_.turn(ip, true, net::monotonic_now()), bytes,
               [then, refusal] { then(std::unexpected(refusal)); });
  };
  const std::string id = caller.identity.value_or(replica::VerifiedIdentity{}).id;
  // A guesser can put its guesses into an ACL, so further passwords of one user count even if they are accepted.
  const auto accept = [this, caller, id, bytes, then] {
    wait_until(passwords_.digest_turn(caller.ip, id, net::monotonic_now()), bytes, [then, caller] { then(caller); });
  };
  scans_.start(
      [this, id, accept, refuse, next = 0U](LoopView& loop, MonoTime until) mutable {
        const std::optional<bool> is_named = find_in_acls(loop.replica.tree().acls(), {"digest", id}, next, until);
        if (is_named) {
          service_.post([accept, refuse, is_accepted = *is_named] { is_accepted ? accept() : refuse(wrong_login); });
        }
        return !is_named.has_value();
      },
      refuse);
}

bool Authenticator::has_room(const net::http::Request& request) {
  const bool may_wait = waiting_bytes_ + held_bytes(request) <= waiting_bytes_max;
  return passwords_.has_room(request.peer_host, net::monotonic_now(), may_wait ? wait_ms_max : 0);
}

void Authenticator::in_turn(const net::http::Request& request, bool is_failure, std::function<void()> then) {
  wait_until(passwords_.turn(request.peer_host, is_failure, net::monotonic_now()), held_bytes(request),
             std::move(then));
}

void Authenticator::wait_until(MonoTime turn, std::size_t bytes, std::function<void()> then) {
  const std::int64_t wait_us = elapsed_us(net::monotonic_now(), turn);
  if (wait_us <= 0) {
    then();
    return;
  }
  waiting_bytes_ += bytes;
  service_.after((wait_us + 999) / 1000, [this, bytes, go_on = std::move(then)] {
    waiting_bytes_ -= bytes;
    go_on();
  });
}

}  // namespace quorate::server
