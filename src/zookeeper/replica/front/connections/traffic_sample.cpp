#include "zookeeper/replica/front/connections/traffic_sample.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t huge_reply_bytes = 64U << 10;
constexpr std::int32_t watch_event_xid = -1;

std::string_view sampled_path(wire::Reader& reader) {
  const std::string_view path = reader.read_string();
  // Leave out extensions_path, which clients read to discover Quorate's extensions. It is not a real znode.
  return path.starts_with('/') && path != wire::extensions_path ? path.substr(0, TrafficSample::path_bytes_max) : "";
}

// Fills in the kind, operation and path. Returns false unless the request reads or writes znodes. `reader` must be
// positioned after the xid.
bool describe_request(wire::Reader& reader, TrafficEvent& event) {
  const wire::OpcodeInfo* info = wire::find_opcode(reader.read_int(), wire::Dialect::keeper);
  if (info == nullptr || info->opcode == wire::Opcode::close_session ||
      (info->op_class != wire::OpClass::read && info->op_class != wire::OpClass::write)) {
    return false;
  }
  if (info->opcode == wire::Opcode::multi || info->opcode == wire::Opcode::multi_read) {
    reader.read_int();  // The header of the first operation.
    reader.read_bool();
    reader.read_int();
  }
  event.kind = info->op_class == wire::OpClass::write ? TrafficEvent::Kind::write : TrafficEvent::Kind::read;
  event.operation = info->name;
  event.path = sampled_path(reader);
  return true;
}

}  // namespace

void TrafficSample::take_request(Connection& connection, ByteView frame, std::size_t reply_bytes, MonoTime now) {
  TrafficEvent event{.at = now,
                     .weight = (frame.size() >= large_bytes ? large_requests_ : small_requests_).pick(prng_),
                     .request_bytes = static_cast<std::uint32_t>(frame.size())};
  wire::Reader reader(frame);
  const std::int32_t xid = reader.read_int();
  // Skip the connection's first frame. It is the handshake, which gets here if a read-only server answers it at once.
  if (connection.receiving.consumed == 0 || !describe_request(reader, event)) {
    return;
  }
  const bool is_answered = connection.writes.unanswered.empty();
  event.reply_bytes = is_answered && reply_bytes < large_bytes ? static_cast<std::uint32_t>(reply_bytes) : 0;
  const std::uint64_t number = keep(connection, std::move(event));
  if (!is_answered) {
    connection.sampled.unanswered.push_back({.number = number, .xid = xid});
  }
  // If a client repeats xids or uses reserved ones, some samples are never matched with a reply. Drop the oldest, so
  // that the list stays bounded.
  while (connection.sampled.unanswered.size() > connection.writes.unanswered.size()) {
    connection.sampled.unanswered.pop_front();
  }
}

void TrafficSample::take_reply(Connection& connection, ByteView frame, MonoTime now) {
  wire::Reader reply(frame);
  reply.read_int();  // The length.
  const std::int32_t xid = reply.read_int();
  if (xid == watch_event_xid) {
    return;
  }
  Ring<Connection::SampledRequest>& awaited = connection.sampled.unanswered;
  TrafficEvent* request = !awaited.empty() && awaited.front().xid == xid ? find(awaited.pop_front().number) : nullptr;
  const auto bytes = static_cast<std::uint32_t>(frame.size());
  if (bytes < large_bytes) {
    if (request != nullptr) {
      request->reply_bytes = bytes;
    }
    return;
  }
  SamplingGap& gap = bytes >= huge_reply_bytes ? huge_replies_ : large_replies_;
  if (!gap.is_due()) {
    return;
  }
  TrafficEvent event{.at = now, .weight = gap.pick(prng_), .reply_bytes = bytes, .operation = "other"};
  // Find the operation and path for this reply. Use the request's sample if there is one. Otherwise look at the start
  // of the input, which still holds the request unless it went through the log.
  wire::Reader input(connection.input.view());
  if (request != nullptr) {
    event.operation = request->operation;
    event.path = request->path;
  } else if (wire::Reader first(input.read_buffer()); first.read_int() == xid) {
    describe_request(first, event);
  }
  event.kind = TrafficEvent::Kind::output;
  keep(connection, std::move(event));
}

void TrafficSample::take_watch_event(const Connection& connection, ByteView frame, MonoTime now) {
  constexpr std::size_t path_offset = 28;  // The length, the reply header, the event's type and the session's state.
  wire::Reader reader(frame.substr(std::min(path_offset, frame.size())));
  keep(connection, {.at = now,
                    .kind = TrafficEvent::Kind::output,
                    .weight = watch_events_.pick(prng_),
                    .reply_bytes = static_cast<std::uint32_t>(frame.size()),
                    .operation = "watchEvent",
                    .path = std::string(sampled_path(reader))});
}

void TrafficSample::count_handshake(Connection& connection, bool is_new, MonoTime now) {
  if (handshakes_.is_due()) {
    connection.sampled.handshake =
        keep(connection, {.at = now,
                          .kind = is_new ? TrafficEvent::Kind::new_session : TrafficEvent::Kind::resumed_session,
                          .weight = handshakes_.pick(prng_),
                          .operation = is_new ? "createSession" : "resumeSession"});
  }
}

void TrafficSample::note_login(const Connection& connection) {
  if (TrafficEvent* handshake = find(connection.sampled.handshake)) {
    handshake->client = client_names(connection.credentials());
  }
}

std::uint64_t TrafficSample::count_read(tree::CredentialsView client, std::string_view operation, std::string_view path,
                                        MonoTime now) {
  if (now >= after_ms(ticked_, 1000)) {
    tick(now);
  }
  if (!small_requests_.is_due()) {
    return 0;
  }
  return keep({.at = now,
               .weight = small_requests_.pick(prng_),
               .request_bytes = static_cast<std::uint32_t>(operation.size() + path.size()),
               .operation = operation,
               .client = client_names(client),
               .path = std::string(path.substr(0, path_bytes_max))});
}

void TrafficSample::note_reply(std::uint64_t number, std::size_t bytes) {
  if (TrafficEvent* request = find(number)) {
    request->reply_bytes = static_cast<std::uint32_t>(bytes);
  }
}

void TrafficSample::tick(MonoTime now) {
  const auto period_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(elapsed_us(ticked_, now) / 1000, 1));
  for (SamplingGap* gap :
       {&small_requests_, &large_requests_, &large_replies_, &huge_replies_, &watch_events_, &handshakes_}) {
    gap->adapt(period_ms, prng_);
  }
  ticked_ = now;
  while (!samples_.empty() && after_ms(samples_.front().at, window_ms) < now) {
    samples_.pop_front();
  }
}

std::uint64_t TrafficSample::keep(const Connection& connection, TrafficEvent event) {
  event.session = connection.session.id;
  event.client = client_names(connection.credentials());
  return keep(std::move(event));
}

std::uint64_t TrafficSample::keep(TrafficEvent event) {
  if (samples_.size() == samples_max) {
    samples_.pop_front();
  }
  samples_.push_back(std::move(event));
  return ++latest_number_;
}

TrafficEvent* TrafficSample::find(std::uint64_t number) {
  const std::uint64_t later = latest_number_ - number;
  return later < samples_.size() ? &samples_[samples_.size() - 1 - later] : nullptr;
}

}  // namespace quorate::replica
