#pragma once

// A stream with blocking calls, for one request and its response on a thread that has nothing else to do. Every wait is
// bounded. It needs no descriptor besides the socket, so it also works in a process that has run out of them.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "support/base/ids.hpp"
#include "support/net/stream.hpp"

namespace quorate::net {

class BlockingStream {
 public:
  // A call that runs into either limit fails with ErrorCode::refused.
  struct Timeout {
    std::int64_t idle_ms = 0;  // The longest time without any progress.
    std::optional<MonoTime> deadline{};
  };

  static constexpr int check_interval_ms = 50;

  // During a wait, `is_cancelled` is called at least every `check_interval_ms`. If it returns true, the wait ends as if
  // it had timed out.
  explicit BlockingStream(Stream stream = {}, std::function<bool()> is_cancelled = nullptr)
      : stream_(std::move(stream)), is_cancelled_(std::move(is_cancelled)) {}

  // Waits for the outcome of Stream::connect(), and then calls `establish`, which may run a TLS handshake, until it
  // returns true or an error.
  Result<void> connect(const std::function<Result<bool>(Stream&)>& establish, Timeout timeout);
  // A connection that has ended is not an error here, because the next read() may still find the reason.
  Result<void> send(ByteView bytes, Timeout timeout);
  // Waits for at least one byte, and returns how many were read. 0 means that the connection has ended.
  Result<std::size_t> read(std::span<char> into, Timeout timeout);

  [[nodiscard]] const Stream& stream() const { return stream_; }

 private:
  [[nodiscard]] bool is_ready(short events, std::int64_t wait_ms) const;
  Result<void> repeat_until(const std::function<bool()>& is_done, short events, Timeout timeout);

  Stream stream_;
  std::function<bool()> is_cancelled_;
};

}  // namespace quorate::net
