#include "zookeeper/client/frame_splitter.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"

namespace quorate::client {
namespace {

constexpr std::size_t frame_length_bytes = 4;
constexpr std::size_t partial_capacity_kept = 1U << 20;

}  // namespace

// Returns how many bytes, including the length prefix, are needed to return the frame that begins with `start`.
std::size_t FrameSplitter::bytes_wanted(ByteView start) const {
  if (start.size() < frame_length_bytes) {
    return frame_length_bytes;
  }
  const std::size_t length = formats::get_big<std::uint32_t>(start.data());
  return frame_length_bytes + (length > frame_bytes_max_ ? wire::ServerMessage::header_bytes : length);
}

FrameSplitter::Frame FrameSplitter::finish(ByteView bytes) {
  const Frame frame{.bytes = bytes.substr(frame_length_bytes), .length = formats::get_big<std::uint32_t>(bytes.data())};
  to_skip_ = frame.length - frame.bytes.size();
  return frame;
}

std::optional<FrameSplitter::Frame> FrameSplitter::next(ByteView& input) {
  if (std::exchange(partial_was_returned_, false)) {
    partial_.clear();
    if (partial_.capacity() > partial_capacity_kept) {
      partial_.shrink_to_fit();
    }
  }
  const std::size_t skipped = std::min(to_skip_, input.size());
  input.remove_prefix(skipped);
  to_skip_ -= skipped;

  if (const std::size_t wanted = bytes_wanted(input); partial_.empty() && wanted <= input.size()) {
    const ByteView whole = input.substr(0, wanted);
    input.remove_prefix(wanted);
    return finish(whole);
  }
  while (!input.empty()) {
    const std::size_t taken = std::min(bytes_wanted(partial_) - partial_.size(), input.size());
    partial_.append(input.substr(0, taken));
    input.remove_prefix(taken);
    if (partial_.size() == bytes_wanted(partial_)) {
      partial_was_returned_ = true;
      return finish(partial_);
    }
  }
  return std::nullopt;
}

void FrameSplitter::restart() {
  partial_was_returned_ = true;
  to_skip_ = 0;
}

}  // namespace quorate::client
