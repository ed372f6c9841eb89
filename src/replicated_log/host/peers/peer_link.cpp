#include "replicated_log/host/peers/peer_link.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "support/base/ensure.hpp"

namespace quorate::host {

namespace {

constexpr std::size_t read_bytes_min = 256U << 10;
constexpr std::size_t read_bytes_max = 1U << 20;  // The limit per loop iteration, so that no peer blocks the loop.
constexpr std::size_t idle_bytes_max = 1U << 20;  // The most capacity that an empty send queue keeps.

}  // namespace

void PeerLink::begin_frames(std::size_t greeting_bytes, formats::Lane lane, std::uint64_t connection) {
  ensure(!reader_ && greeting_bytes <= greeting_.size(), "frames begin once, after the greeting");
  reader_.emplace(lane, connection);
  counter_.connection = connection;
  // The other side may have sent frames directly after its greeting.
  const ByteView early = ByteView(greeting_).substr(greeting_bytes);
  std::ranges::copy(early, reader_->room(early.size()).begin());
  reader_->received(early.size());
  greeting_ = std::string();
}

net::Transfer PeerLink::receive() {
  if (reader_) {
    std::span<char> room = reader_->room(read_bytes_min);
    room = room.first(std::min(room.size(), read_bytes_max));
    net::Transfer got = connection_->read(room);
    // Under TLS a single read returns less than the limit, so read repeatedly.
    for (std::size_t last = got.bytes;
         connection_->is_encrypted() && last > 0 && !got.blocked && got.bytes < room.size();) {
      const std::size_t before = got.bytes;
      got = connection_->read(room.subspan(before));
      last = std::exchange(got.bytes, before + got.bytes);
    }
    reader_->received(got.bytes);
    return got;
  }
  std::array<char, formats::hello_bytes_max> bytes;
  const net::Transfer got = connection_->read(bytes);
  greeting_.append(bytes.data(), got.bytes);
  return got;
}

Result<std::optional<formats::Frame>> PeerLink::next_frame() {
  return reader_ ? reader_->next() : Result<std::optional<formats::Frame>>(std::nullopt);
}

net::Transfer PeerLink::flush() {
  const net::Transfer done = connection_->send(ByteView(outgoing_).substr(sent_));
  sent_ += done.bytes;
  left_bytes_ += done.bytes;
  if (sent_ == outgoing_.size()) {
    sent_ = 0;
    outgoing_.clear();
    if (outgoing_.capacity() > idle_bytes_max) {
      outgoing_ = std::string();
    }
  } else if (sent_ > outgoing_.size() / 2) {
    // Compacting only when over half is sent keeps the cost of copying linear.
    outgoing_.erase(0, std::exchange(sent_, 0));
  }
  return done;
}

}  // namespace quorate::host
