#include "programs/cli/connect/four_letter_word.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "support/net/blocking_stream.hpp"
#include "support/net/clock.hpp"
#include "support/net/tls/session.hpp"

namespace quorate::cli {

namespace {

constexpr std::int64_t patience_ms = 1000;
constexpr std::size_t answer_bytes_max = 65536;

}  // namespace

std::string ask_word(const client::Destination& server, const std::string& word, std::string* tls_failure) {
  Result<net::Stream> opened = server.connect();
  if (!opened) {
    return {};
  }
  const std::int64_t limit_ms = patience_ms * (opened->is_encrypted() ? 3 : 1);
  const net::BlockingStream::Timeout timeout{.idle_ms = limit_ms, .deadline = after_ms(net::monotonic_now(), limit_ms)};
  net::BlockingStream stream(std::move(*opened));
  std::string answer;
  std::array<char, 4096> bytes;
  bool has_more = stream.connect(client::establish_stream, timeout) && stream.send(word, timeout);
  while (has_more && answer.size() <= answer_bytes_max) {
    const std::size_t got = stream.read(bytes, timeout).value_or(0);
    answer.append(bytes.data(), got);
    has_more = got > 0;
  }
  if (tls_failure != nullptr && tls_failure->empty()) {
    *tls_failure = net::tls::failure_of(stream.stream());
  }
  return answer;
}

}  // namespace quorate::cli
