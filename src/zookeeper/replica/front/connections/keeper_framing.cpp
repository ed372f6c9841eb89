#include "zookeeper/replica/front/connections/keeper_framing.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/replica/common/read_answers.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::replica {
namespace {

constexpr std::int32_t wide_xid_version = 11;
constexpr std::int32_t tracing_version = 12;
constexpr std::int32_t plain_handshake_bytes = 45;
constexpr std::size_t options_offset = length_bytes + sizeof(std::int32_t);
constexpr std::int32_t plain_header_bytes = 8;
constexpr std::int32_t extra_xid_bytes = 4;
constexpr int trace_lines = 4;  // The trace id, the span id, the trace state and the flags.
// The trace state comes from an HTTP header, which ClickHouse limits to 128 KiB by default.
constexpr std::size_t trace_bytes_max = 1U << 20;

// Returns how many one-byte options follow this version in the handshake.
std::int32_t options_of(std::int32_t version) {
  return version == tracing_version ? 2 : 1;
}

std::int32_t low_bits_of(std::int64_t xid) {
  return static_cast<std::int32_t>(xid & std::numeric_limits<std::int32_t>::max());
}

}  // namespace

// ClickHouse does not count the options in the handshake's length prefix (KE-101). So both lengths are accepted.
bool KeeperFraming::is_requested(ByteView input) {
  wire::Reader reader(input);
  const std::int32_t length = reader.read_int();
  const std::int32_t version = reader.read_int();
  return (version == wide_xid_version || version == tracing_version) &&
         (length == plain_handshake_bytes || length == plain_handshake_bytes + options_of(version));
}

bool KeeperFraming::gather(ByteView& bytes, std::size_t size) {
  const ByteView taken = bytes.substr(0, size - std::min(size, head_.size()));
  head_.append(taken);
  bytes.remove_prefix(taken.size());
  return head_.size() >= size;
}

void KeeperFraming::narrow(ByteView bytes, std::string& input) {
  if (stage_ == Stage::handshake && gather(bytes, options_offset)) {
    version_ = wire::Reader(ByteView(head_).substr(length_bytes)).read_int();
    if (gather(bytes, length_bytes + plain_handshake_bytes + static_cast<std::size_t>(options_of(version_)))) {
      translate_handshake(input);
    }
  }
  const std::int32_t header_bytes = plain_header_bytes + (has_wide_xids_ ? extra_xid_bytes : 0);
  while (stage_ == Stage::requests) {
    const ByteView body = bytes.substr(0, body_left_);
    input.append(body);
    bytes.remove_prefix(body.size());
    body_left_ -= body.size();
    if (!skip_trace_context(bytes, input) || !gather(bytes, length_bytes)) {
      return;
    }
    if (const std::int32_t length = wire::Reader(head_).read_int(); length < header_bytes) {
      break_off(input, std::min(length, 0));
    } else if (gather(bytes, length_bytes + static_cast<std::size_t>(header_bytes))) {
      translate_header(input);
      head_.clear();
      body_left_ = static_cast<std::size_t>(length - header_bytes);
      trace_lines_left_ = version_ == tracing_version ? trace_lines : 0;
      trace_bytes_ = 0;
    } else {
      return;
    }
  }
}

void KeeperFraming::break_off(std::string& input, std::int32_t length) {
  wire::Writer(input).write_int(length);
  stage_ = Stage::broken;
}

// A context is the byte 0, or the byte 1 and some lines of text.
bool KeeperFraming::skip_trace_context(ByteView& bytes, std::string& input) {
  for (; trace_lines_left_ > 0 && !bytes.empty(); bytes.remove_prefix(1)) {
    const bool is_first = trace_bytes_++ == 0;
    if (is_first && bytes.front() == '\0') {
      trace_lines_left_ = 0;
    } else if ((is_first && bytes.front() != '\1') || trace_bytes_ > trace_bytes_max) {
      break_off(input, 0);
      return false;
    } else if (bytes.front() == '\n') {
      --trace_lines_left_;
    }
  }
  return trace_lines_left_ == 0;
}

void KeeperFraming::translate_handshake(std::string& input) {
  const auto options = static_cast<std::size_t>(options_of(version_));
  has_wide_xids_ = version_ == wide_xid_version || head_[options_offset] != 0;
  wants_compression_ = head_[options_offset + options - 1] != 0;
  head_.erase(options_offset, options);
  wire::Writer(input).write_string(ByteView(head_).substr(length_bytes));
  head_.clear();
  stage_ = Stage::requests;
}

void KeeperFraming::translate_header(std::string& input) {
  if (!has_wide_xids_) {
    input.append(head_);
    return;
  }
  wire::Reader reader(head_);
  const std::int32_t length = reader.read_int();
  const std::int64_t xid = reader.read_long();
  const std::int32_t type = reader.read_int();
  const bool is_special = xid < 0 && xid >= std::numeric_limits<std::int32_t>::min();
  if (!is_special && wire::Opcode{type} != wire::Opcode::ping) {  // The reply to a ping always has xid -2.
    xids_.push_back(xid);
  }
  wire::Writer writer(input);
  writer.write_int(length - extra_xid_bytes);
  writer.write_int(is_special ? static_cast<std::int32_t>(xid) : low_bits_of(xid));
  writer.write_int(type);
}

std::int64_t KeeperFraming::take_xid(std::int32_t narrow_xid) {
  // A non-negative xid is always in the queue, except in the error reply to a ping.
  const bool is_queued = narrow_xid >= 0 && !xids_.empty() && low_bits_of(xids_.front()) == narrow_xid;
  return is_queued ? xids_.pop_front() : narrow_xid;
}

void KeeperFraming::widen(std::string& output, std::size_t begin) {
  if (begin == output.size()) {
    return;
  }
  wire::Writer writer(output);
  if (!std::exchange(has_replied_, true)) {
    writer.patch_int(begin + length_bytes, version_);
    return;
  }
  if (!has_wide_xids_) {
    return;
  }
  // A single reply may be hundreds of megabytes long, so it is widened in place.
  if (wire::Reader reply(ByteView(output).substr(begin));
      reply.read_buffer().size() >= sizeof(std::int32_t) && reply.remaining() == 0) {
    wire::Reader header(ByteView(output).substr(begin));
    std::string wide;
    wire::Writer(wide).write_int(header.read_int() + extra_xid_bytes);
    wire::Writer(wide).write_long(take_xid(header.read_int()));
    output.replace(begin, header.position(), wide);
    return;
  }
  const std::string frames = output.substr(begin);
  output.resize(begin);
  for (wire::Reader reader(frames); reader.remaining() > 0;) {
    const ByteView frame = reader.read_buffer();
    ensure(reader.ok() && frame.size() >= sizeof(std::int32_t), "only whole replies and events are queued");
    writer.write_int(static_cast<std::int32_t>(frame.size()) + extra_xid_bytes);
    writer.write_long(take_xid(wire::Reader(frame).read_int()));
    output.append(frame.substr(sizeof(std::int32_t)));
  }
}

}  // namespace quorate::replica
