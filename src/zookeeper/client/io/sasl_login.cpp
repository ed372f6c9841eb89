#include "zookeeper/client/io/sasl_login.hpp"

#include <atomic>
#include <system_error>
#include <thread>
#include <utility>

#include "support/auth/jaas.hpp"
#include "support/auth/sasl.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::client {

namespace {

std::atomic<int>& running_steps() {
  static std::atomic<int> count{0};
  return count;
}

}  // namespace

bool is_login_running() {
  return running_steps() > 0;
}

struct SaslLogin::Mechanism {
  auth::SaslClientOptions options;
  std::optional<auth::SaslExchange> exchange;

  Result<std::string> step(const std::string& token) {
    if (!exchange) {
      Result<auth::SaslExchange> begun = auth::SaslExchange::initiate(options);
      if (!begun) {
        return std::unexpected(begun.error());
      }
      exchange = *std::move(begun);
    }
    return exchange->step(token);
  }
};

// The result of one step of the SASL mechanism.
struct SaslLogin::Outcome {
  Result<std::string> token;
  std::atomic<bool> is_ready{false};
};

auth::SaslClientOptions sasl_client_options(const zk::SaslOptions& options, const std::string& host) {
  const std::size_t slash = options.service.find('/');
  auth::SaslClientOptions login{.user = options.user,
                                .password = options.password,
                                .service = options.service.substr(0, slash),
                                .host = slash == std::string::npos ? host : options.service.substr(slash + 1)};
  if (options.mechanism == zk::SaslOptions::Mechanism::gssapi) {
    login.kerberos = auth::KerberosLogin{
        .principal = options.principal, .keytab = options.keytab, .ticket_cache = options.ticket_cache};
  }
  return login;
}

SaslLogin::SaslLogin(const zk::SaslOptions& options, const std::string& host, std::shared_ptr<net::Waker> waker)
    : mechanism_(std::make_shared<Mechanism>()), outcome_(std::make_shared<Outcome>()) {
  mechanism_->options = sasl_client_options(options, host);
  if (mechanism_->options.kerberos) {
    waker_ = std::move(waker);
  }
}

void SaslLogin::receive(ByteView bytes) {
  while (stage_ != Stage::done && !failure_) {
    const std::optional<FrameSplitter::Frame> frame = frames_.next(bytes);
    if (!frame) {
      return;
    }
    on_frame(*frame);
  }
  held_.append(bytes);
}

void SaslLogin::on_frame(const FrameSplitter::Frame& frame) {
  if (frame.length > frame.bytes.size() || stage_ == Stage::steps) {
    failure_ = Error{ErrorCode::io, "the server sent an oversized or unexpected frame during the SASL login"};
  } else if (stage_ == Stage::awaits_reply) {
    on_reply(frame.bytes);
  } else {
    wire::Writer(held_).write_buffer(frame.bytes);
    const std::optional<wire::SessionGrant> grant = wire::decode_session_grant(frame.bytes);
    if (grant && !grant->is_refusal()) {
      begin_step(empty_bytes);
    } else {
      stage_ = Stage::done;  // No session was granted, so skip the login and let the session handle the reply.
    }
  }
}

void SaslLogin::on_reply(ByteView frame) {
  constexpr std::int32_t exchange_steps_max = 8;
  const std::optional<wire::ServerMessage> reply = wire::decode_server_message(frame);
  wire::Reader reader(reply ? reply->body : empty_bytes);
  const ByteView token = reader.read_buffer();
  if (!reply || reply->xid != xid_ || xid_ > exchange_steps_max || (reply->error == 0 && !reader.ok())) {
    failure_ = Error{ErrorCode::io, "the server's reply to a SASL token is malformed"};
  } else if (reply->error != 0) {
    failure_ = Error{ErrorCode::invalid, "the server refused the SASL login"};
  } else if (has_verified_server_) {
    stage_ = Stage::done;
  } else if (is_null(token)) {
    failure_ = Error{ErrorCode::invalid,
                     xid_ == 1 ? "the server does not offer this SASL mechanism" : "the server refused the SASL login"};
  } else {
    begin_step(token);
  }
}

void SaslLogin::begin_step(ByteView token) {
  stage_ = Stage::steps;
  if (!waker_) {
    outcome_->token = mechanism_->step(std::string(token));
    outcome_->is_ready = true;
    poll();
    return;
  }
  ++running_steps();
  try {
    // Detached, because a request to the KDC cannot be interrupted and closing a client must not wait for it.
    std::thread([mechanism = mechanism_, outcome = outcome_, waker = waker_, input = std::string(token)]() mutable {
      outcome->token = mechanism->step(input);
      // Release the mechanism before publishing the outcome. Afterwards the program may exit, and freeing a Kerberos
      // context during exit aborts the process.
      mechanism.reset();
      --running_steps();
      outcome->is_ready = true;
      waker->wake();
    }).detach();
  } catch (const std::system_error& error) {
    --running_steps();
    failure_ = Error{ErrorCode::io, std::string("cannot start a thread for the SASL login: ") + error.what()};
  }
}

void SaslLogin::poll() {
  if (stage_ != Stage::steps || !outcome_->is_ready.exchange(false)) {
    return;
  }
  const Result<std::string>& token = outcome_->token;
  if (!token) {
    failure_ = Error{token.error().code, "the SASL login failed: " + token.error().message};
    return;
  }
  // DIGEST-MD5 ends with the server's proof. GSSAPI ends with a token of the client, which the server acknowledges.
  has_verified_server_ = mechanism_->exchange->is_complete();
  if (has_verified_server_ && token->empty()) {
    stage_ = Stage::done;
    return;
  }
  std::string body;
  wire::Writer(body).write_buffer(*token);
  wire::append_request_frame(output_, ++xid_, wire::Opcode::sasl, body);
  stage_ = Stage::awaits_reply;
}

}  // namespace quorate::client

namespace quorate::zk {

Result<SaslOptions> sasl_from_jaas(const std::string& path, const std::string& section) {
  const quorate::Result<auth::JaasFile> file = auth::load_jaas(path);
  if (!file) {
    return error(Code::bad_arguments, file.error().message);
  }
  const auth::JaasSection* found = file->find(section);
  if (const auth::JaasModule* kerberos = found != nullptr ? found->kerberos() : nullptr) {
    const auth::KerberosLogin login = auth::kerberos_login_of(*kerberos);
    return SaslOptions{.mechanism = SaslOptions::Mechanism::gssapi,
                       .principal = login.principal,
                       .keytab = login.keytab,
                       .ticket_cache = login.ticket_cache};
  }
  if (const auth::JaasModule* digest = found != nullptr ? found->digest_login() : nullptr) {
    return SaslOptions{.mechanism = SaslOptions::Mechanism::digest_md5,
                       .user = std::string(digest->option("username")),
                       .password = std::string(digest->option("password"))};
  }
  return error(Code::bad_arguments,
               "the JAAS file " + path + " has no section " + section + " with a username or a Krb5LoginModule");
}

}  // namespace quorate::zk
