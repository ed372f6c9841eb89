#include "replica/front/requests/traffic_sample.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "wire/zookeeper/jute.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::replica {
namespace {

constexpr std::uint32_t mean_gap_max = 1U << 20;
constexpr std::uint32_t samples_a_doubling = 32;  // Once a second's share is used up.

// `body` stands behind the request header.
std::string_view sampled_path(wire::Opcode opcode, wire::Reader& body) {
  if (opcode == wire::Opcode::multi || opcode == wire::Opcode::multi_read) {
    body.read_int();  // The header of the first operation.
    body.read_bool();
    body.read_int();
  }
  const std::string_view path = body.read_string();
  return path.starts_with('/') ? path.substr(0, TrafficSample::path_bytes_max) : "";
}

}  // namespace

void TrafficSample::take(ByteView frame, SessionId session, MonoTime now) {
  const std::uint32_t weight = gap_;
  counted_ += weight;
  ++taken_;
  if (taken_ > samples_a_second && taken_ % samples_a_doubling == 0) {
    mean_gap_ = std::min(2 * mean_gap_, mean_gap_max);
  }
  draw_gap();
  wire::Reader reader(frame);
  reader.read_int();  // The xid.
  const wire::OpcodeInfo* info = wire::find_opcode(reader.read_int(), wire::Dialect::keeper);
  if (info == nullptr || info->opcode == wire::Opcode::close_session ||
      (info->op_class != wire::OpClass::read && info->op_class != wire::OpClass::write)) {
    return;
  }
  if (samples_.size() == samples_max) {
    samples_.pop_front();
  }
  samples_.push_back({.at = now,
                      .weight = weight,
                      .bytes = static_cast<std::uint32_t>(frame.size()),
                      .is_write = info->op_class == wire::OpClass::write,
                      .session = session,
                      .path = std::string(sampled_path(info->opcode, reader))});
}

void TrafficSample::tick(MonoTime now) {
  const auto period_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(elapsed_us(ticked_, now) / 1000, 1));
  const std::uint64_t a_second = (counted_ + gap_ - countdown_) * 1000 / period_ms;
  mean_gap_ = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(a_second / samples_a_second, 1, mean_gap_max));
  ticked_ = now;
  taken_ = 0;
  counted_ = 0;
  draw_gap();  // The rest of a burst's gap must not be charged to whichever request comes next.
  while (!samples_.empty() && after_ms(samples_.front().at, window_ms) < now) {
    samples_.pop_front();
  }
}

// A fixed gap would always hit the same request of a client that repeats a sequence.
void TrafficSample::draw_gap() {
  gap_ = 1 + static_cast<std::uint32_t>(prng_.below((2 * std::uint64_t{mean_gap_}) - 1));
  countdown_ = gap_;
}

}  // namespace quorate::replica
