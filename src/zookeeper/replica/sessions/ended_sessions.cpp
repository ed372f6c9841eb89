#include "zookeeper/replica/sessions/ended_sessions.hpp"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

namespace quorate::replica {

void EndedSessions::record(const tree::Tree& tree, const wire::Command& command, std::optional<WallTime> last_heard) {
  const tree::Session* session = tree.sessions().find(command.session);
  if (session == nullptr) {
    return;  // A repeated closeSession.
  }
  using enum EndedSession::Cause;
  const bool is_marked = std::ranges::find(command.credentials, operator_mark) != command.credentials.end();
  const bool is_expiry = command.kind == wire::CommandKind::expire_session;
  EndedSession ended{.id = session->id,
                     .cause = is_expiry ? expired : (is_marked ? by_operator : closed),
                     .time = tree.last_cluster_time(),
                     .zxid = tree.last_zxid(),
                     .owner = session->owner,
                     .ended_on = command.stream.server,
                     .timeout_ms = session->expiry_ms(),
                     .last_heard = last_heard,
                     .closer = client_names(command.credentials),
                     .ephemerals = tree.ephemeral_count(session->id)};
  if (ended.cause != closed) {
    tree.for_each_ephemeral(session->id, [&ended](std::string_view path) {
      ended.ephemeral_paths.emplace_back(path.substr(0, path_bytes_max));
      return ended.ephemeral_paths.size() < paths_max;
    });
  }
  Ring<EndedSession>& ring = ended.cause == closed ? closed_ : others_;
  if (ring.size() == records_max) {
    ring.pop_front();
  }
  ring.push_back(std::move(ended));
}

const EndedSession* EndedSessions::find(SessionId id) const {
  for (const Ring<EndedSession>* ring : {&others_, &closed_}) {
    for (std::size_t i = 0; i < ring->size(); ++i) {
      if ((*ring)[i].id == id) {
        return &(*ring)[i];
      }
    }
  }
  return nullptr;
}

std::vector<const EndedSession*> EndedSessions::newest(std::size_t count, bool with_closed) const {
  std::vector<const EndedSession*> found;
  const auto take = [&](const Ring<EndedSession>& ring) {
    for (std::size_t i = ring.size() - std::min(ring.size(), count); i < ring.size(); ++i) {
      found.push_back(&ring[i]);
    }
  };
  take(others_);
  if (with_closed) {
    take(closed_);
  }
  std::ranges::sort(found, std::greater(), &EndedSession::zxid);
  found.resize(std::min(found.size(), count));
  return found;
}

}  // namespace quorate::replica
