#include "server/peers/peer_sasl.hpp"

#include <utility>

namespace quorate::server {

namespace {

constexpr std::size_t sasl_header_bytes = PeerSasl::mark.size() + 3;
constexpr int sasl_messages_max = 2;  // The number of messages that each side receives in DIGEST-MD5.

std::unexpected<Error> sasl_refusal(const std::string& why) {
  return failure(ErrorCode::refused, "SASL authentication failed: " + why);
}

}  // namespace

PeerSasl::PeerSasl(const PeerSaslConfig& config, Role role, std::string& output)
    : role_(role),
      exchange_(role == Role::accepting ? auth::SaslExchange::accept(config.users)
                                        : auth::SaslExchange::initiate(config.login)) {
  if (role == Role::accepting) {
    return;
  }
  if (exchange_) {
    if (Result<std::string> begun = exchange_->step(""); !begun) {
      exchange_ = std::unexpected(std::move(begun.error()));
    }
  }
  encode(output, Status::in_progress, "");
}

void PeerSasl::encode(std::string& output, Status status, std::string_view token) {
  output += mark;
  output += static_cast<char>(status);
  output += static_cast<char>(token.size() & 0xFFU);
  output += static_cast<char>(token.size() >> 8U);
  output += token;
}

Result<bool> PeerSasl::take(ByteView& input, std::string& output) {
  if (!exchange_) {
    return sasl_refusal(exchange_.error().message);
  }
  while (input.size() >= sasl_header_bytes) {
    const auto byte = [input](std::size_t at) -> std::size_t {
      return static_cast<unsigned char>(input[mark.size() + at]);
    };
    const std::size_t token_bytes = byte(1) | (byte(2) << 8U);
    if (!input.starts_with(mark) || byte(0) > std::to_underlying(Status::failure) || token_bytes > token_bytes_max ||
        messages_ == sasl_messages_max) {
      return sasl_refusal("a message is malformed or too long");
    }
    if (input.size() < sasl_header_bytes + token_bytes) {
      break;
    }
    ++messages_;
    Result<bool> is_done = answer(static_cast<Status>(byte(0)), input.substr(sasl_header_bytes, token_bytes), output);
    input.remove_prefix(sasl_header_bytes + token_bytes);
    if (!is_done || *is_done) {
      return is_done;
    }
  }
  return false;
}

Result<bool> PeerSasl::answer(Status status, std::string_view token, std::string& output) {
  if (status == Status::failure) {
    return sasl_refusal("the other server refused this server's user or password");
  }
  const Result<std::string> next = exchange_->step(token);
  const bool is_complete = next && exchange_->is_complete();
  if (!next || next->size() > token_bytes_max ||
      (role_ == Role::connecting && is_complete != (status == Status::success))) {
    encode(output, Status::failure, "");
    return sasl_refusal(role_ == Role::accepting ? "wrong user or password"
                                                 : "the other server does not know the password");
  }
  if (role_ == Role::accepting || !is_complete) {
    encode(output, is_complete ? Status::success : Status::in_progress, *next);
  }
  return is_complete;
}

}  // namespace quorate::server
