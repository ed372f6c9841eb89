#include "cli/status/leader.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <string_view>

#include "net/clock.hpp"
#include "net/poller.hpp"
#include "net/stream.hpp"
#include "net/tls/session.hpp"

namespace quorate::cli {

namespace {

constexpr std::int64_t patience_ms = 1000;
constexpr std::size_t answer_bytes_max = 65536;

std::optional<std::uint64_t> number_in(const std::string& conf) {
  constexpr std::string_view key = "\nserverId=";
  const std::size_t at = conf.find(key);
  std::uint64_t number = 0;
  if (at == std::string::npos ||
      std::from_chars(conf.data() + at + key.size(), conf.data() + conf.size(), number).ec != std::errc{}) {
    return std::nullopt;
  }
  return number;
}

std::string exchange_word(net::Stream& stream, const std::string& word) {
  net::Poller poller;
  if (!poller.add(stream.number(), net::Interest::input_or_output, net::Tag{})) {
    return {};
  }
  std::string answer;
  bool has_asked = false;
  std::vector<net::Ready> ready;
  const MonoTime end = after_ms(net::monotonic_now(), patience_ms * (stream.is_encrypted() ? 3 : 1));
  for (MonoTime now = net::monotonic_now(); now < end; now = net::monotonic_now()) {
    poller.wait(now, end, ready);
    if (!has_asked) {
      const Result<bool> established = client::establish_stream(stream);
      if (established && !*established) {
        continue;
      }
      if (!established) {
        return {};
      }
      (void)stream.send(word);  // If that fails, the read below ends, and may find the reason.
      has_asked = true;
    }
    std::array<char, 4096> bytes;
    for (net::Transfer got; got.bytes > 0 || !got.blocked;) {
      got = stream.read(bytes);
      answer.append(bytes.data(), got.bytes);
      if (got.ended || answer.size() > answer_bytes_max) {
        return answer;
      }
    }
  }
  return answer;
}

}  // namespace

std::string ask_word(const client::Destination& server, const std::string& word, std::string* tls_failure) {
  Result<net::Stream> stream = server.connect();
  std::string answer = stream ? exchange_word(*stream, word) : std::string();
  if (stream && tls_failure != nullptr && tls_failure->empty()) {
    *tls_failure = net::tls::failure_of(*stream);
  }
  return answer;
}

std::optional<std::uint64_t> ask_number(const client::Destination& server) {
  return number_in(ask_word(server, "conf"));
}

std::optional<Leader> find_leader(const std::vector<client::Destination>& servers) {
  const auto leader = std::ranges::find_if(
      servers, [](const client::Destination& server) { return ask_word(server, "srvr").contains("Mode: leader"); });
  return leader == servers.end() ? std::nullopt
                                 : std::optional(Leader{.server = *leader, .number = ask_number(*leader)});
}

}  // namespace quorate::cli
