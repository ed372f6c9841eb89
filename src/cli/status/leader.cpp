#include "cli/status/leader.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <string_view>

#include "net/clock.hpp"
#include "net/poller.hpp"
#include "net/stream.hpp"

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

}  // namespace

std::string ask_word(const net::Address& server, const std::string& word) {
  Result<net::Stream> stream = net::Stream::connect(server);
  net::Poller poller;
  if (!stream || !poller.add(stream->number(), net::Interest::input_or_output, net::Tag{})) {
    return {};
  }
  std::string answer;
  bool has_asked = false;
  std::vector<net::Ready> ready;
  const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
  for (MonoTime now = net::monotonic_now(); now < end; now = net::monotonic_now()) {
    poller.wait(now, end, ready);
    if (!has_asked) {
      if (!stream->connect_outcome() || stream->send(word).bytes != word.size()) {
        return {};
      }
      has_asked = true;
    }
    std::array<char, 4096> bytes;
    for (net::Transfer got = stream->read(bytes); got.bytes > 0 || got.ended; got = stream->read(bytes)) {
      answer.append(bytes.data(), got.bytes);
      if (got.ended || answer.size() > answer_bytes_max) {
        return answer;
      }
    }
  }
  return answer;
}

std::optional<std::uint64_t> ask_number(const net::Address& server) {
  return number_in(ask_word(server, "conf"));
}

std::optional<Leader> find_leader(const std::vector<net::Address>& servers) {
  const auto leader = std::ranges::find_if(
      servers, [](const net::Address& server) { return ask_word(server, "srvr").contains("Mode: leader"); });
  return leader == servers.end() ? std::nullopt
                                 : std::optional(Leader{.address = *leader, .number = ask_number(*leader)});
}

}  // namespace quorate::cli
