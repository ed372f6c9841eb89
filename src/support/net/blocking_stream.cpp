#include "support/net/blocking_stream.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <poll.h>

#include "support/net/clock.hpp"

namespace quorate::net {

Result<void> BlockingStream::connect(const std::function<Result<bool>(Stream&)>& establish, Timeout timeout) {
  Result<bool> step = false;
  Result<void> waited = repeat_until([this] { return is_ready(POLLOUT, 0); }, POLLOUT, timeout);
  if (waited) {
    waited = repeat_until([&] { return (step = establish(stream_)).value_or(true); }, POLLIN, timeout);
  }
  return step ? waited : failure(ErrorCode::refused, step.error().message);
}

Result<void> BlockingStream::send(ByteView bytes, Timeout timeout) {
  const auto is_sent = [&] {
    const Transfer sent = stream_.send(bytes);
    bytes.remove_prefix(sent.bytes);
    return bytes.empty() || sent.ended;
  };
  return repeat_until(is_sent, POLLOUT, timeout);
}

Result<std::size_t> BlockingStream::read(std::span<char> into, Timeout timeout) {
  Transfer got;
  const auto has_read = [&] {
    do {
      got = stream_.read(into);  // TLS may consume a record that has no plaintext.
    } while (got.bytes == 0 && !got.blocked && !got.ended);
    return got.bytes > 0 || got.ended;
  };
  const Result<void> waited = repeat_until(has_read, POLLIN, timeout);
  return waited ? Result<std::size_t>(got.bytes) : std::unexpected(waited.error());
}

bool BlockingStream::is_ready(short events, std::int64_t wait_ms) const {
  pollfd watched{.fd = stream_.number(), .events = events, .revents = 0};
  return ::poll(&watched, 1, static_cast<int>(std::min<std::int64_t>(wait_ms, check_interval_ms))) > 0;
}

// Also retries after an interval in which none of `events` occurred, because TLS may be waiting for the other
// direction.
Result<void> BlockingStream::repeat_until(const std::function<bool()>& is_done, short events, Timeout timeout) {
  MonoTime idle_end = after_ms(monotonic_now(), timeout.idle_ms);
  while (!is_done()) {
    const std::int64_t left_us = elapsed_us(monotonic_now(), std::min(idle_end, timeout.deadline.value_or(idle_end)));
    if (left_us > 0 && is_ready(events, (left_us + 999) / 1000)) {
      idle_end = after_ms(monotonic_now(), timeout.idle_ms);
    }
    if (left_us <= 0 || (is_cancelled_ && is_cancelled_())) {
      std::array<char, 64> message{};
      std::snprintf(message.data(), message.size(), "no answer within %.15g s",
                    static_cast<double>(timeout.idle_ms) / 1000);
      return failure(ErrorCode::refused, message.data());
    }
  }
  return {};
}

}  // namespace quorate::net
