#include "programs/server/clients/sasl_verifier.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <fmt/format.h>
#include <map>
#include <string>
#include <utility>

#include "programs/server/config/auth_config.hpp"
#include "programs/server/process/logging.hpp"
#include "replicated_log/host/common/line_limit.hpp"
#include "support/auth/sasl.hpp"
#include "support/net/clock.hpp"

namespace quorate::server {

class SaslVerifier::Checker {
 public:
  Checker(std::shared_ptr<const SaslConfig> config, PasswordLimiter& passwords, std::function<void(Task)> to_loop)
      : config_(std::move(config)), passwords_(passwords), to_loop_(std::move(to_loop)) {}

  // Returns false if too many tokens are waiting.
  bool post(replica::Front& front, replica::SaslToken token) {
    if (waiting_ >= waiting_max) {
      return false;
    }
    ++waiting_;
    worker_.post([this, &front, token = std::move(token)] {
      replica::SaslAnswer answer = config_->server.kerberos ? check(token) : check_password(token);
      if (answer.kind != Kind::challenge) {
        exchanges_.erase(token.connection.slot);
      }
      --waiting_;
      to_loop_([&front, connection = token.connection, answer = std::move(answer)] {
        front.answer_sasl(connection, answer);
      });
    });
    return true;
  }

 private:
  using Kind = replica::SaslAnswer::Kind;
  static constexpr std::size_t waiting_max = 1024;

  // Like check(), but rate-limited, because a password can be guessed and a Kerberos ticket cannot.
  replica::SaslAnswer check_password(const replica::SaslToken& token) {
    const MonoTime now = net::monotonic_now();
    const bool asks_for_challenge = token.is_first && token.bytes.empty();
    if (!asks_for_challenge && !passwords_.has_room(token.peer_ip, now, ClientLimits::login_wait_ms_max)) {
      return {.kind = Kind::limited};
    }
    replica::SaslAnswer answer = check(token);
    if (answer.kind == Kind::accepted || answer.kind == Kind::rejected) {
      MonoTime turn = passwords_.turn(token.peer_ip, answer.kind == Kind::rejected, now);
      if (answer.kind == Kind::accepted) {
        turn = passwords_.keep_turn(token.session, answer.identity.id, turn, now);
      }
      // Zero means no delay. `now` would not do, because the Front's clock may lag behind it.
      answer.turn = turn > now ? turn : MonoTime{};
    }
    return answer;
  }

  replica::SaslAnswer check(const replica::SaslToken& token) {
    if (token.is_first) {
      Result<auth::SaslExchange> begun = auth::SaslExchange::accept(config_->server);
      if (!begun) {
        // The fault is this server's, so the client should try another one rather than give up.
        complain(token, begun.error().message);
        return {.kind = Kind::limited};
      }
      exchanges_.insert_or_assign(token.connection.slot, *std::move(begun));
    }
    auth::SaslExchange& exchange = exchanges_.at(token.connection.slot);
    Result<std::string> reply = exchange.step(token.bytes);
    if (reply && !exchange.is_complete()) {
      return {.kind = Kind::challenge, .token = *std::move(reply)};
    }
    const Result<std::string> named = reply ? identity_of(exchange.client_name()) : reply;
    const std::string id = named.value_or("");
    if (id.empty()) {
      complain(token, named ? "its identity is empty" : named.error().message);
      return {.kind = Kind::rejected};
    }
    log_debug(fmt::format("client {} logged in with SASL as {}", token.peer_ip, id));
    return {.kind = Kind::accepted, .token = *std::move(reply), .identity = config_->identity_of(id)};
  }

  [[nodiscard]] Result<std::string> identity_of(const std::string& name) const {
    return config_->server.kerberos ? config_->principal_names.identity_of(name, auth::default_realm()) : name;
  }

  void complain(const replica::SaslToken& token, const std::string& reason) {
    if (const std::optional<std::uint64_t> unsaid = lines_.admit(net::monotonic_now())) {
      log_warning(fmt::format("SASL login from {} failed: {}{}", token.peer_ip, reason,
                              *unsaid > 0 ? fmt::format(" ({} more failures were not logged)", *unsaid) : ""));
    }
  }

  std::shared_ptr<const SaslConfig> config_;
  PasswordLimiter& passwords_;
  std::function<void(Task)> to_loop_;
  std::atomic<std::size_t> waiting_{0};
  // Keyed by connection slot, so an abandoned exchange is replaced when the slot is reused.
  std::map<std::uint32_t, auth::SaslExchange> exchanges_;
  host::LineLimit lines_;
  Worker worker_{"sasl", Worker::Priority::normal};  // Declared last, because its tasks use the other members.
};

SaslVerifier::SaslVerifier(std::shared_ptr<const SaslConfig> config, ClientLimits& limits, replica::Front& front,
                           std::function<void(Task)> to_loop)
    : front_(front),
      checker_(config ? std::make_unique<Checker>(std::move(config), limits.passwords(), std::move(to_loop))
                      : nullptr) {}

SaslVerifier::~SaslVerifier() = default;

void SaslVerifier::forward(std::span<replica::SaslToken> tokens) {
  if (!checker_) {
    return;
  }
  for (replica::SaslToken& token : tokens) {
    const replica::ConnectionRef connection = token.connection;
    if (!checker_->post(front_, std::move(token))) {
      front_.answer_sasl(connection, {.kind = replica::SaslAnswer::Kind::limited});
    }
  }
}

}  // namespace quorate::server
