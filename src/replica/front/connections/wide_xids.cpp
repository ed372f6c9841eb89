#include "replica/front/connections/wide_xids.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/ensure.hpp"
#include "replica/common/read_answers.hpp"
#include "wire/zookeeper/jute.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::replica {
namespace {

constexpr std::int32_t wide_xid_version = 11;
constexpr std::int32_t tracing_version = 12;
constexpr std::int32_t plain_handshake_bytes = 45;
constexpr std::size_t compression_offset = length_bytes + sizeof(std::int32_t);
constexpr std::int32_t wide_header_bytes = 12;
constexpr std::int32_t extra_xid_bytes = 4;

std::int32_t low_bits_of(std::int64_t xid) {
  return static_cast<std::int32_t>(xid & std::numeric_limits<std::int32_t>::max());
}

}  // namespace

// This dialect's handshake has one extra byte, which ClickHouse does not count in the length prefix (KE-101). So both
// lengths are accepted.
bool WideXids::is_requested(ByteView input) {
  wire::Reader reader(input);
  const std::int32_t length = reader.read_int();
  return (length == plain_handshake_bytes || length == plain_handshake_bytes + 1) &&
         reader.read_int() == wide_xid_version;
}

bool WideXids::asks_for_tracing(ByteView handshake) {
  return wire::Reader(handshake).read_int() == tracing_version;
}

bool WideXids::gather(ByteView& bytes, std::size_t size) {
  const ByteView taken = bytes.substr(0, size - std::min(size, head_.size()));
  head_.append(taken);
  bytes.remove_prefix(taken.size());
  return head_.size() >= size;
}

void WideXids::narrow(ByteView bytes, std::string& input) {
  if (stage_ == Stage::handshake && gather(bytes, length_bytes + plain_handshake_bytes + 1)) {
    translate_handshake(input);
  }
  while (stage_ == Stage::requests) {
    const ByteView body = bytes.substr(0, body_left_);
    input.append(body);
    bytes.remove_prefix(body.size());
    body_left_ -= body.size();
    if (!gather(bytes, length_bytes)) {
      return;
    }
    if (const std::int32_t length = wire::Reader(head_).read_int(); length < wide_header_bytes) {
      wire::Writer(input).write_int(std::min(length, 0));
      stage_ = Stage::broken;
    } else if (gather(bytes, length_bytes + wide_header_bytes)) {
      translate_header(input);
    } else {
      return;
    }
  }
}

void WideXids::translate_handshake(std::string& input) {
  wants_compression_ = head_[compression_offset] != 0;
  head_.erase(compression_offset, 1);
  wire::Writer(input).write_string(ByteView(head_).substr(length_bytes));
  head_.clear();
  stage_ = Stage::requests;
}

void WideXids::translate_header(std::string& input) {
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
  body_left_ = static_cast<std::size_t>(length - wide_header_bytes);
  head_.clear();
}

std::int64_t WideXids::take_xid(std::int32_t narrow_xid) {
  // A non-negative xid is always in the queue, except in the error reply to a ping.
  const bool is_queued = narrow_xid >= 0 && !xids_.empty() && low_bits_of(xids_.front()) == narrow_xid;
  return is_queued ? xids_.pop_front() : narrow_xid;
}

void WideXids::widen(std::string& output, std::size_t begin) {
  if (begin == output.size()) {
    return;
  }
  wire::Writer writer(output);
  if (!std::exchange(has_replied_, true)) {
    writer.patch_int(begin + length_bytes, wide_xid_version);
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
