#include "programs/server/admin_port/http/sasl_login.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <fmt/format.h>
#include <memory>
#include <mutex>
#include <openssl/crypto.h>
#include <string>
#include <utility>

#include "programs/server/admin_port/http/admin_router.hpp"
#include "programs/server/config/auth_config.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/process/worker.hpp"
#include "replicated_log/host/common/line_limit.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/auth/sasl.hpp"
#include "support/net/clock.hpp"

namespace quorate::server {

namespace {

// Stores values under random handles that expire after a minute. When the table is full, the oldest entry is dropped.
template <class Value>
class HandleTable {
 public:
  std::string add(Value value) {
    const MonoTime now = net::monotonic_now();
    while (!entries_.empty() && (entries_.size() >= entries_max || entries_.front().ends <= now)) {
      entries_.pop_front();
    }
    entries_.push_back({.handle = fmt::format("{:016x}{:016x}", host::true_random(), host::true_random()),
                        .ends = after_ms(now, lifetime_ms),
                        .value = std::move(value)});
    return entries_.back().handle;
  }

  // Each handle works once, so one that was overheard is useless.
  std::optional<Value> take(std::string_view handle) {
    const auto found = std::ranges::find_if(entries_, [handle](const Entry& entry) {
      return handle.size() == entry.handle.size() &&
             CRYPTO_memcmp(handle.data(), entry.handle.data(), handle.size()) == 0;
    });
    if (found == entries_.end() || found->ends <= net::monotonic_now()) {
      return std::nullopt;
    }
    std::optional<Value> value = std::move(found->value);
    entries_.erase(found);
    return value;
  }

 private:
  static constexpr std::size_t entries_max = 1024;
  static constexpr std::int64_t lifetime_ms = 60'000;
  struct Entry {
    std::string handle;
    MonoTime ends;
    Value value;
  };
  std::deque<Entry> entries_;
};

// Tickets are process-wide, because both the admin commands and the console accept them.
struct SaslTickets {
  std::mutex mutex;
  HandleTable<replica::VerifiedIdentity> table;
};

SaslTickets& sasl_tickets() {
  static SaslTickets tickets;
  return tickets;
}

// Tokens are checked on a thread of their own, because a mechanism may wait for a keytab or a replay cache.
class HttpSaslLogin {
 public:
  explicit HttpSaslLogin(AdminRouter& router) : router_(router), config_(router.config().sasl) {}

  void handle(const net::http::Request& request, const net::http::Responder& responder) {
    if (request.body.size() > replica::sasl_token_bytes_max || !request.body.contains('\n')) {
      responder.send(net::http::text_response(400, "The body must be a handle, a line feed and a SASL token.\n"));
    } else if (waiting_ >= waiting_max || (!config_->server.kerberos && !router_.authenticator().has_room(request))) {
      responder.send(too_many());
    } else {
      ++waiting_;
      worker_.post([this, request, responder] {
        router_.service().post(
            [this, request, responder, answer = step(request.body)] { conclude(request, answer, responder); });
      });
    }
  }

 private:
  static constexpr std::size_t waiting_max = 64;

  static net::http::Response too_many() {
    return net::http::text_response(429, "Too many logins have failed or are in progress.\n");
  }

  // Runs on the worker thread.
  Result<std::string> step(std::string_view body) {
    const std::string_view given = body.substr(0, body.find('\n'));
    std::optional<auth::SaslExchange> exchange = exchanges_.take(given);
    if (given.empty()) {
      Result<auth::SaslExchange> begun = auth::SaslExchange::accept(config_->server);
      if (!begun) {
        return std::unexpected(begun.error());
      }
      exchange = *std::move(begun);
    }
    Result<std::string> token =
        exchange ? exchange->step(body.substr(given.size() + 1)) : failure(ErrorCode::invalid, "it has expired");
    if (!token || !exchange->is_complete()) {
      return token ? exchanges_.add(*std::move(exchange)) + "\n" + *token : token;
    }
    const std::string name = exchange->client_name();
    const Result<std::string> named =
        config_->server.kerberos ? config_->principal_names.identity_of(name, auth::default_realm()) : name;
    const std::string id = named.value_or("");
    if (id.empty()) {
      return failure(ErrorCode::invalid, named ? "its identity is empty" : named.error().message);
    }
    const std::scoped_lock lock(sasl_tickets().mutex);
    return sasl_tickets().table.add(config_->identity_of(id)) + "\n" + *token;
  }

  void conclude(const net::http::Request& request, const Result<std::string>& answer,
                const net::http::Responder& responder) {
    --waiting_;
    if (!answer && lines_.admit(net::monotonic_now())) {
      log_warning(
          fmt::format("SASL login on the admin port from {} failed: {}", request.peer_host, answer.error().message));
    }
    const auto reply = [responder, answer] {
      responder.send(answer ? net::http::Response{.content_type = "application/octet-stream", .body = *answer}
                            : net::http::text_response(401, "The credentials are wrong; see the server's log.\n"));
    };
    // Neither a Kerberos ticket nor the request for a challenge is a guess at a password.
    const bool is_guess = !config_->server.kerberos && (!answer || request.body != "\n");
    if (is_guess) {
      router_.authenticator().in_turn(request, !answer, reply);
    } else {
      reply();
    }
  }

  AdminRouter& router_;
  std::shared_ptr<const SaslConfig> config_;
  std::size_t waiting_ = 0;
  host::LineLimit lines_;
  HandleTable<auth::SaslExchange> exchanges_;              // Used only on the worker thread.
  Worker worker_{"admin-sasl", Worker::Priority::normal};  // Declared last, because its tasks use the other members.
};

}  // namespace

void add_sasl_login(AdminRouter& router) {
  if (router.config().sasl) {
    router.add_open("POST", std::string(sasl_login_path),
                    [login = std::make_shared<HttpSaslLogin>(router)](const net::http::Request& request,
                                                                      const net::http::Responder& responder) {
                      login->handle(request, responder);
                    });
  }
}

std::optional<replica::VerifiedIdentity> ticket_holder(std::string_view scheme, std::string_view secret) {
  const std::scoped_lock lock(sasl_tickets().mutex);
  return scheme == ticket_scheme ? sasl_tickets().table.take(secret) : std::nullopt;
}

}  // namespace quorate::server
