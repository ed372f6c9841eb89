#include "programs/cli/up/probe.hpp"

#include <array>
#include <utility>

namespace quorate::cli::up {

namespace {

constexpr std::size_t probe_answer_bytes_max = 256 << 10;

}  // namespace

void Probe::ask(const net::Address& server, net::Poller& poller, net::Tag tag) {
  stream_.reset();
  has_asked_ = false;
  answer_.clear();
  Result<net::Stream> stream = net::Stream::connect(server);
  if (stream && poller.add(stream->number(), net::Interest::input_or_output, tag)) {
    stream_ = std::move(*stream);
  }
}

std::optional<std::string> Probe::end() {
  stream_.reset();
  return std::exchange(answer_, {});
}

std::optional<std::string> Probe::proceed() {
  if (!stream_) {
    return std::nullopt;  // A stale event for a dropped request.
  }
  if (!has_asked_) {
    if (!stream_->connect_outcome() || stream_->send("mntr").bytes != 4) {
      return end();
    }
    has_asked_ = true;
  }
  std::array<char, 16384> bytes;
  while (true) {
    const net::Transfer got = stream_->read(bytes);
    answer_.append(bytes.data(), got.bytes);
    if (got.ended || answer_.size() > probe_answer_bytes_max) {
      return end();
    }
    if (got.bytes == 0) {
      return std::nullopt;
    }
  }
}

}  // namespace quorate::cli::up
