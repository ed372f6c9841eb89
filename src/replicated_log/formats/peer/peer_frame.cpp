#include "replicated_log/formats/peer/peer_frame.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::formats {

namespace {

// Offsets in a frame's header; the checksum covers all that follows it.
constexpr std::size_t frame_checked_from = 8;
constexpr std::size_t payload_bytes_at = 8;
constexpr std::size_t type_at = 12;
constexpr std::size_t sequence_at = 16;

constexpr std::size_t small = 256;  // Enough for a dozen integer fields.
constexpr std::size_t founding_bytes_max = 512U << 10;
constexpr std::size_t listed_bytes_max = 16U << 10;
constexpr std::size_t server_line_bytes_max = 1024;
constexpr std::size_t standing_bytes_max = 64U << 10;
constexpr std::size_t application_bytes_max = 64U << 10;

constexpr std::size_t idle_bytes_max = 1U << 20;  // The largest buffer that an idle FrameReader keeps.

constexpr std::array rules{
    FrameRule{.type = FrameType::ping, .lane = Lane::control, .payload_bytes_max = 0},
    FrameRule{.type = FrameType::pong, .lane = Lane::control, .payload_bytes_max = 0},
    FrameRule{.type = FrameType::listed_servers, .lane = Lane::control, .payload_bytes_max = listed_bytes_max},
    FrameRule{.type = FrameType::status, .lane = Lane::control, .payload_bytes_max = status_bytes_max},
    FrameRule{.type = FrameType::receiver_line, .lane = Lane::control, .payload_bytes_max = server_line_bytes_max},
    FrameRule{.type = FrameType::founding, .lane = Lane::founding, .payload_bytes_max = founding_bytes_max},
    FrameRule{.type = FrameType::vote_request, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::vote_reply, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::append_request, .lane = Lane::bulk, .payload_bytes_max = frame_payload_bytes_max},
    FrameRule{.type = FrameType::append_reply, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::heartbeat, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::heartbeat_reply, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::snapshot_chunk, .lane = Lane::bulk, .payload_bytes_max = frame_payload_bytes_max},
    FrameRule{.type = FrameType::snapshot_reply, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::timeout_now, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::read_request, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::read_reply, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::log_report, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::repair_request, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::repair_entries, .lane = Lane::bulk, .payload_bytes_max = frame_payload_bytes_max},
    FrameRule{.type = FrameType::repair_chunk, .lane = Lane::bulk, .payload_bytes_max = frame_payload_bytes_max},
    FrameRule{.type = FrameType::leader_flushed, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::stream_writes, .lane = Lane::bulk, .payload_bytes_max = frame_payload_bytes_max},
    FrameRule{.type = FrameType::stream_expected, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::application, .lane = Lane::control, .payload_bytes_max = application_bytes_max},
    FrameRule{.type = FrameType::state_digest, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::clock_reading, .lane = Lane::control, .payload_bytes_max = 2 * small},
    FrameRule{.type = FrameType::standing, .lane = Lane::control, .payload_bytes_max = standing_bytes_max},
    FrameRule{.type = FrameType::voter_flushed, .lane = Lane::control, .payload_bytes_max = small},
    // A mark travels with its entries, so it costs no system call.
    FrameRule{.type = FrameType::commit_mark, .lane = Lane::bulk, .payload_bytes_max = small},
    FrameRule{.type = FrameType::term_query, .lane = Lane::control, .payload_bytes_max = small},
    FrameRule{.type = FrameType::term_answer, .lane = Lane::control, .payload_bytes_max = small},
};

std::unexpected<Error> corrupt(const char* what) {
  return failure(ErrorCode::corrupt, std::string("peer frame: ") + what);
}

// The type takes the lowest byte of its field, and this check takes the other three. The frame's checksum cannot expose
// a length that has grown until all those bytes have arrived, which may take minutes on a quiet link.
constexpr unsigned length_check_shift = 8;
std::uint32_t length_check(std::size_t payload_bytes) {
  constexpr std::uint32_t check_max = 0xFF'FFFF;
  return static_cast<std::uint32_t>(payload_bytes % check_max) + 1;
}

bool may_come_on(const FrameRule& rule, Lane lane) {
  return rule.lane == lane || rule.type == FrameType::ping || rule.type == FrameType::pong;
}

}  // namespace

const FrameRule* find_frame_rule(FrameType type) {
  const auto* const found = std::ranges::find(rules, type, &FrameRule::type);
  return found == rules.end() ? nullptr : found;
}

std::size_t begin_frame(std::string& out) {
  const std::size_t begun = out.size();
  out.resize(begun + frame_header_bytes);
  return begun;
}

void finish_frame(std::string& out, std::size_t begun, FrameType type, FrameCounter& counter) {
  ensure(begun + frame_header_bytes <= out.size(), "the offset comes from begin_frame()");
  const std::size_t payload_bytes = out.size() - begun - frame_header_bytes;
  const FrameRule* const rule = find_frame_rule(type);
  ensure(rule != nullptr && payload_bytes <= rule->payload_bytes_max, "a message fits into its frame (R-308)");
  char* const at = out.data() + begun;
  put_little(at + payload_bytes_at, static_cast<std::uint32_t>(payload_bytes));
  put_little(at + type_at, static_cast<std::uint32_t>(type) | (length_check(payload_bytes) << length_check_shift));
  put_little(at + sequence_at, counter.next++);
  put_little(at, checksum(ByteView(out).substr(begun + frame_checked_from), counter.connection));
}

void encode_empty_frame(std::string& out, FrameType type, FrameCounter& counter) {
  finish_frame(out, begin_frame(out), type, counter);
}

std::span<char> FrameReader::room(std::size_t bytes_min) {
  if (begin_ == end_) {
    begin_ = end_ = 0;
    if (buffer_.size() > std::max(bytes_min, idle_bytes_max)) {
      buffer_ = std::string();  // Frees the memory that a large message needed.
    }
  }
  if (buffer_.size() - end_ < bytes_min) {
    // Moves the unconsumed bytes to the front. Any growth is in proportion to the bytes actually received.
    const std::size_t waits = end_ - begin_;
    std::copy_n(buffer_.begin() + static_cast<std::ptrdiff_t>(std::exchange(begin_, 0)), waits, buffer_.begin());
    end_ = waits;
    const std::size_t wanted = std::max({buffer_.size(), waits + bytes_min, 2 * waits});
    buffer_.resize_and_overwrite(wanted, [wanted](char*, std::size_t) { return wanted; });
  }
  return std::span(buffer_).subspan(end_);
}

void FrameReader::received(std::size_t bytes) {
  ensure(bytes <= buffer_.size() - end_, "the received bytes fit into the buffer");
  end_ += bytes;
}

Result<std::optional<Frame>> FrameReader::next() {
  const ByteView bytes = waiting();
  if (bytes.size() < frame_header_bytes) {
    return std::nullopt;
  }
  const std::size_t payload_bytes = get_little<std::uint32_t>(bytes.data() + payload_bytes_at);
  const auto type_and_check = get_little<std::uint32_t>(bytes.data() + type_at);
  if (type_and_check >> length_check_shift != length_check(payload_bytes)) {
    return corrupt("the length does not match its check");
  }
  const FrameRule* const rule = find_frame_rule(static_cast<FrameType>(static_cast<std::uint8_t>(type_and_check)));
  if (rule == nullptr || !may_come_on(*rule, lane_)) {
    return corrupt("unexpected frame type");
  }
  if (payload_bytes > rule->payload_bytes_max) {
    return corrupt("too long for its type");
  }
  if (get_little<std::uint64_t>(bytes.data() + sequence_at) != counter_.next) {
    return corrupt("out of sequence");
  }
  const std::size_t whole = frame_header_bytes + payload_bytes;
  if (bytes.size() < whole) {
    return std::nullopt;
  }
  if (checksum(bytes.substr(frame_checked_from, whole - frame_checked_from), counter_.connection) !=
      get_little<std::uint64_t>(bytes.data())) {
    return corrupt("the checksum does not match");
  }
  ++counter_.next;
  return Frame{.type = rule->type, .payload = take_payload(payload_bytes)};
}

// A payload that fills most of the buffer takes ownership of it. A smaller one is copied, so that an entry kept in
// memory does not pin a much larger buffer.
Blob FrameReader::take_payload(std::size_t bytes) {
  const std::size_t start = begin_ + frame_header_bytes;
  begin_ = start + bytes;
  if (bytes <= buffer_.size() / 2) {
    return Blob::copy(ByteView(buffer_).substr(start, bytes));
  }
  std::string rest = buffer_.substr(begin_, end_ - begin_);
  const Blob whole = Blob::adopt(std::exchange(buffer_, std::move(rest)));
  begin_ = 0;
  end_ = buffer_.size();
  return whole.slice(start, bytes);
}

}  // namespace quorate::formats
