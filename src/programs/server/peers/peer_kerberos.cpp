#include "programs/server/peers/peer_kerberos.hpp"

#include <algorithm>
#include <utility>

#include "support/auth/gssapi_exchange.hpp"

namespace quorate::server {

namespace {

constexpr int kerberos_exchanges_max = 256;

// Principals and the library's messages hold text that the other side has chosen.
std::string loggable_kerberos_text(std::string text) {
  constexpr std::size_t bytes_max = 512;
  text.resize(std::min(text.size(), bytes_max));
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

}  // namespace

// The event loop's handle for one exchange. Only the worker advances and destroys the exchange itself.
class PeerKerberos::Mechanism final : public PeerMechanism {
 public:
  // `host` is empty on the accepting side.
  Mechanism(PeerKerberos& kerberos, std::string host) : kerberos_(kerberos), host_(std::move(host)) {}
  Mechanism(const Mechanism&) = delete;
  Mechanism& operator=(const Mechanism&) = delete;
  ~Mechanism() override {
    if (job_) {
      kerberos_.worker_.post([job = std::move(job_), &exchanges = kerberos_.exchanges_]() mutable {
        job.reset();
        --exchanges;
      });
    }
  }

  std::optional<Result<Step>> step(std::string_view token) override {
    if (!job_) {
      if (Result<void> opened = open(token); !opened) {
        return std::unexpected(std::move(opened.error()));
      }
    }
    if (job_ && !std::exchange(is_posted_, true)) {
      kerberos_.worker_.post([job = job_, input = std::string(token)] {
        job->token = job->exchange->step(input);
        job->is_ready = true;
      });
    }
    if (!job_ || !job_->is_ready.exchange(false)) {
      return std::nullopt;
    }
    is_posted_ = false;
    if (!job_->token) {
      replace_ticket();
      return failure(ErrorCode::refused, loggable_kerberos_text(job_->token.error().message));
    }
    return Step{.token = *job_->token,
                .is_complete = job_->exchange->is_complete(),
                .principal = job_->exchange->client_name()};
  }

  std::string on_refusal() override {
    replace_ticket();
    return host_.empty() ? "it has no usable Kerberos ticket for this server; see its log"
                         : "the other server refused the Kerberos ticket; see its log";
  }

  [[nodiscard]] std::size_t token_bytes_max() const override { return auth::GssapiExchange::token_bytes_max; }

 private:
  struct Job {
    std::unique_ptr<auth::GssapiExchange> exchange;
    Result<std::string> token;
    std::atomic<bool> is_ready{false};  // Hands the members above back to the event loop.
  };

  // Creates the job, unless its ticket is still on the way.
  Result<void> open(std::string_view token) {
    if (kerberos_.exchanges_ >= kerberos_exchanges_max) {
      return failure(ErrorCode::busy, "too many Kerberos logins are waiting for the keytab or the replay cache");
    }
    if (host_.empty() && token.empty()) {
      return failure(ErrorCode::refused, "it uses a password, but this server uses Kerberos");
    }
    if (host_.empty()) {
      adopt(std::make_unique<auth::GssapiExchange>(kerberos_.keys_));
    } else if (const auto ticket = kerberos_.tickets_.ticket_for(host_)) {
      if (!*ticket) {
        return std::unexpected(ticket->error());
      }
      adopt(std::make_unique<auth::GssapiExchange>(**ticket));
    }
    return {};
  }

  void adopt(std::unique_ptr<auth::GssapiExchange> exchange) {
    job_ = std::make_shared<Job>();
    job_->exchange = std::move(exchange);
    ++kerberos_.exchanges_;
  }

  void replace_ticket() {
    if (!host_.empty()) {
      kerberos_.tickets_.replace(host_);
    }
  }

  PeerKerberos& kerberos_;
  std::string host_;
  std::shared_ptr<Job> job_;
  bool is_posted_ = false;
};

PeerKerberos::PeerKerberos(const auth::QuorumPrincipals& principals, auth::KerberosLogin keys)
    : principals_(principals.with_realms()), keys_(std::move(keys)), tickets_(principals_) {}

std::unique_ptr<PeerMechanism> PeerKerberos::accept() {
  return std::make_unique<Mechanism>(*this, "");
}

std::unique_ptr<PeerMechanism> PeerKerberos::connect(const std::string& host) {
  return std::make_unique<Mechanism>(*this, host);
}

host::HostProof PeerKerberos::proof_of(const std::string& principal) {
  return {.name = "its principal " + loggable_kerberos_text(principal),
          .is_valid_for = [this, principal](const std::string& host) {
            return principals_.admits(principal, host) || principals_.admits(principal, tickets_.name_of(host));
          }};
}

}  // namespace quorate::server
