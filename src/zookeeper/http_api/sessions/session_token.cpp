#include "zookeeper/http_api/sessions/session_token.hpp"

#include <array>
#include <openssl/evp.h>

#include "support/base/ensure.hpp"
#include "support/base/limits.hpp"
#include "support/base/text.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::http_api {

namespace {

constexpr std::string_view token_version = "qs1_";
constexpr std::size_t token_number_bytes = 12;
constexpr std::size_t token_checksum_bytes = 4;

}  // namespace

std::string encode_session_token(const SessionToken& token, const Caller& caller) {
  std::string bytes;
  wire::Writer(bytes).write_long(token.id);
  wire::Writer(bytes).write_int(token.timeout_ms);
  bytes += token.password;
  // The password hash is left out, so that a token does not help to guess the login's password.
  const std::string covered = bytes + (caller.identity ? caller.identity->scheme : "") + ":" + caller.user();
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  const int done = EVP_Digest(covered.data(), covered.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  ensure(done == 1, "computing a SHA-256 hash succeeds");
  bytes.append(digest.begin(), digest.begin() + token_checksum_bytes);
  return std::string(token_version) + bytes_to_hex(bytes);
}

std::optional<SessionToken> parse_session_token(std::string_view text) {
  const std::string bytes =
      text.starts_with(token_version) ? hex_to_bytes(text.substr(token_version.size())).value_or("") : "";
  if (bytes.size() != token_number_bytes + limits::password_bytes + token_checksum_bytes) {
    return std::nullopt;
  }
  wire::Reader reader(bytes);
  return SessionToken{.id = reader.read_long(),
                      .timeout_ms = reader.read_int(),
                      .password = bytes.substr(token_number_bytes, limits::password_bytes)};
}

std::expected<SessionToken, HttpRefusal> decode_session_token(std::string_view text, const Caller& caller) {
  const std::optional<SessionToken> token = parse_session_token(text);
  if (!token) {
    return std::unexpected(HttpRefusal{
        400, "BadArguments", "The parameter 'session' must be the token in the answer of POST session/open."});
  }
  if (token->id == 0 || token->timeout_ms <= 0 || encode_session_token(*token, caller) != text) {
    return std::unexpected(
        HttpRefusal{403, "ForeignSession", "The session was opened by another login, or its token is damaged."});
  }
  return *token;
}

}  // namespace quorate::http_api
