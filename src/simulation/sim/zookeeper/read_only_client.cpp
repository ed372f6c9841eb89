#include "simulation/sim/zookeeper/read_only_client.hpp"

#include <fmt/format.h>
#include <optional>
#include <utility>

#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::sim {

ReadOnlyClient::ReadOnlyClient(const Society& society, ReplicaServer& server, Prng prng)
    : society_(society), server_(server), prng_(prng) {
  visit();
}

void ReadOnlyClient::visit() {
  constexpr std::int32_t session_timeout_ms = 2'000;
  check_replies();
  server_.hang_up(std::exchange(connection_, ConnectionId{}));
  if (society_.is_over) {
    return;
  }
  society_.around.scheduler.after(prng_.between(20'000, 400'000), [this] { visit(); });
  connection_ = server_.connect(*this);
  floor_ = server_.read_floor();
  std::string frames;
  wire::append_connect_frame(frames, {.timeout_ms = session_timeout_ms, .accepts_read_only = true});
  frames += request_frame(1, wire::Opcode::exists, read_body("/", false));
  frames += request_frame(2, wire::Opcode::close_session);
  server_.send(connection_, std::move(frames));
}

void ReadOnlyClient::receive(ConnectionId connection, ByteView bytes) {
  if (connection == connection_) {
    received_.append(bytes);
  }
}

void ReadOnlyClient::hung_up(ConnectionId connection) {
  if (connection == connection_) {
    check_replies();
  }
}

void ReadOnlyClient::check_replies() {
  const std::string bytes = std::exchange(received_, {});
  wire::Reader frames(bytes);
  const std::optional<wire::SessionGrant> grant = wire::decode_session_grant(frames.read_buffer());
  const std::optional<wire::ServerMessage> reply = wire::decode_server_message(frames.read_buffer());
  if (!frames.ok() || !grant || !reply || reply->error != 0) {
    return;
  }
  if (grant->is_read_only) {
    ++reads_;
    reads_after_loss_ += floor_ > Zxid{} ? 1U : 0U;
  }
  if (society_.around.judges.checks("I-211") && reply->zxid < floor_) {
    society_.around.judges.violate(
        "I-211", fmt::format("server {} answers a read at zxid {}, but had applied zxid {} before it lost data",
                             raw(server_.id()), raw(reply->zxid), raw(floor_)));
  }
}

}  // namespace quorate::sim
