#include "programs/server/peers/peer_sasl.hpp"

#include <utility>

namespace quorate::server {

namespace {

constexpr std::size_t sasl_header_bytes = PeerSasl::mark.size() + 3;
constexpr int sasl_messages_max = 3;  // Each side receives two messages in DIGEST-MD5, and three in GSSAPI.

std::unexpected<Error> sasl_refusal(const std::string& why) {
  return failure(ErrorCode::refused, "SASL authentication failed: " + why);
}

// DIGEST-MD5, which reads no file and can therefore run on the event loop.
class DigestMechanism final : public PeerMechanism {
 public:
  DigestMechanism(const PeerSaslConfig& config, bool is_accepting)
      : is_accepting_(is_accepting),
        exchange_(is_accepting ? auth::SaslExchange::accept(config.users)
                               : auth::SaslExchange::initiate(config.login)) {}

  std::optional<Result<Step>> step(std::string_view token) override {
    if (!exchange_) {
      return std::unexpected(exchange_.error());
    }
    const bool is_first = !std::exchange(has_begun_, true);
    if (is_first && !token.empty()) {
      return failure(ErrorCode::refused, "it uses Kerberos, but this server uses passwords");
    }
    Result<std::string> next = exchange_->step(token);
    if (!next) {
      return failure(ErrorCode::refused,
                     is_accepting_ ? "wrong user or password" : "the other server does not know the password");
    }
    if (is_first && !is_accepting_) {
      next->clear();  // Cyrus offers to resume an earlier login, but every connection gets a fresh challenge.
    }
    return Step{.token = *std::move(next), .is_complete = exchange_->is_complete()};
  }
  std::string on_refusal() override { return "the other server refused this server's user or password"; }
  [[nodiscard]] std::size_t token_bytes_max() const override { return 4096; }  // RFC 2831

 private:
  bool is_accepting_;
  bool has_begun_ = false;
  Result<auth::SaslExchange> exchange_;
};

}  // namespace

PeerSasl::PeerSasl(std::unique_ptr<PeerMechanism> mechanism, Role role)
    : mechanism_(std::move(mechanism)), role_(role) {
  if (role == Role::connecting) {
    unanswered_ = Message{.status = Status::in_progress, .token = ""};
  }
}

PeerSasl::PeerSasl(const PeerSaslConfig& config, Role role)
    : PeerSasl(std::make_unique<DigestMechanism>(config, role == Role::accepting), role) {}

void PeerSasl::encode(std::string& output, Status status, std::string_view token) {
  output += mark;
  output += static_cast<char>(status);
  output += static_cast<char>(token.size() & 0xFFU);
  output += static_cast<char>(token.size() >> 8U);
  output += token;
}

Result<bool> PeerSasl::take(ByteView& input, std::string& output) {
  for (;;) {
    if (Result<void> decoded = unanswered_ ? Result<void>() : decode(input); !decoded) {
      return std::unexpected(std::move(decoded.error()));
    }
    if (!unanswered_) {
      return false;
    }
    const Status status = unanswered_->status;
    if (status == Status::failure) {
      return sasl_refusal(mechanism_->on_refusal());
    }
    if (awaits_verdict_) {
      return status == Status::success ? Result<bool>(true) : sasl_refusal("a message is malformed or too long");
    }
    const std::optional<Result<PeerMechanism::Step>> next = mechanism_->step(unanswered_->token);
    if (!next) {
      return false;
    }
    unanswered_.reset();
    if (Result<bool> is_done = answer(status, *next, output); !is_done || *is_done) {
      return is_done;
    }
  }
}

Result<void> PeerSasl::decode(ByteView& input) {
  if (input.size() < sasl_header_bytes) {
    return {};
  }
  const auto byte = [input](std::size_t at) -> std::size_t {
    return static_cast<unsigned char>(input[mark.size() + at]);
  };
  const std::size_t token_bytes = byte(1) | (byte(2) << 8U);
  if (!input.starts_with(mark) || byte(0) > std::to_underlying(Status::failure) ||
      token_bytes > mechanism_->token_bytes_max() || messages_ == sasl_messages_max) {
    return sasl_refusal("a message is malformed or too long");
  }
  if (input.size() >= sasl_header_bytes + token_bytes) {
    ++messages_;
    unanswered_ = Message{.status = static_cast<Status>(byte(0)),
                          .token = std::string(input.substr(sasl_header_bytes, token_bytes))};
    input.remove_prefix(sasl_header_bytes + token_bytes);
  }
  return {};
}

Result<bool> PeerSasl::answer(Status status, const Result<PeerMechanism::Step>& next, std::string& output) {
  const auto refuse = [&output](const std::string& why) {
    encode(output, Status::failure, "");
    return sasl_refusal(why);
  };
  if (!next || next->token.size() > mechanism_->token_bytes_max()) {
    return refuse(next ? "this server's token is too long" : next.error().message);
  }
  if (role_ == Role::accepting) {
    principal_ = next->principal;
    encode(output, next->is_complete ? Status::success : Status::in_progress, next->token);
    return next->is_complete;
  }
  if (status == Status::success) {
    return next->is_complete ? Result<bool>(true) : refuse("the other server has not proved who it is");
  }
  awaits_verdict_ = next->is_complete;
  encode(output, Status::in_progress, next->token);
  return false;
}

}  // namespace quorate::server
