#include "programs/server/admin_port/up_channel.hpp"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

#include "replicated_log/host/posix/socket_transport.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/text.hpp"
#include "support/net/clock.hpp"

namespace quorate::server {

namespace {

bool is_socket_of_parent(int socket) {
  ucred peer{};
  socklen_t bytes = sizeof(peer);
  return ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 && peer.pid == ::getppid();
}

bool is_ready_to_serve(const admin::Vitals& vitals) {
  return vitals.stage == admin::Stage::running && vitals.is_caught_up && vitals.has_leader;
}

// `servers` has bit n set for server n.
bool is_quorum_for(const replica::Replica& replica, std::int64_t servers) {
  const auto is_included = [servers](NodeId id) { return raw(id) < 64 && ((servers >> raw(id)) & 1) != 0; };
  return raft::Electorate(replica.core().configuration()).has_quorum(is_included);
}

void answer_on_loop(LoopView& loop, const FaultQuestion& question, const std::function<void(std::int64_t)>& answer) {
  using enum FaultQuestion::Kind;
  replica::Replica& replica = loop.replica;
  const SessionId session{question.value};
  if (question.kind == led_term) {
    answer(replica.node().is_ready_leader() ? static_cast<std::int64_t>(raw(replica.core().term())) : 0);
  } else if (question.kind == lacks_quorum) {
    answer(loop.peers == nullptr || is_quorum_for(replica, question.value) ? 0 : 1);
  } else if (question.kind == has_session) {
    answer(replica.tree().sessions().find(session) != nullptr ? 1 : 0);
  } else if (question.kind == end_session) {
    answer(replica.node().is_ready_leader() && replica.close_for_operator(session, {}) ? 1 : 0);
  } else {
    const auto dropped = std::make_shared<std::int64_t>(0);
    loop.admin.visit_fronts([dropped, session](replica::Front& front) { *dropped += front.drop(session) ? 1 : 0; },
                            [dropped, answer] { answer(*dropped); });
  }
}

}  // namespace

UpChannel::UpChannel(Config& config, LoopLink& loop) : listed_servers_(config.cluster.servers.size()) {
  const char* const variable = std::getenv(up_channel_variable);
  std::string_view numbers = variable != nullptr ? variable : "";
  const int socket = parse_number<int>(take_field(numbers, ',')).value_or(-1);
  if (!is_socket_of_parent(socket)) {
    return;
  }
  FaultSwitches* const switches =
      FaultSwitches::map(net::Descriptor(parse_number<int>(numbers).value_or(-1))).value_or(nullptr);
  if (switches == nullptr || raw(config.node) >= switches->is_cut_off.size()) {
    return;
  }
  host::cut_peers_while(&switches->is_cut_off.at(raw(config.node)));
  config.loses_reply = [switches](SessionId session) { return switches->replace_session(raw(session), 0); };
  (void)::fcntl(socket, F_SETFD, FD_CLOEXEC);
  socket_ = std::make_shared<net::Descriptor>(socket);
  thread_ = std::thread([this, &loop] { answer_questions(loop); });
}

UpChannel::~UpChannel() {
  if (thread_.joinable()) {
    (void)::shutdown(socket_->number(), SHUT_RDWR);
    thread_.join();
  }
}

// A server that was paused or cut off for a moment still believes in its former leader, so only a read barrier proves
// that it can serve.
bool UpChannel::is_confirmed(LoopLink& loop, std::int64_t asked_at) const {
  if (*confirmed_ >= asked_at) {
    return true;
  }
  const auto note = [confirmed = confirmed_, asked_at](bool is_fresh) {
    *confirmed = std::max(confirmed->load(), is_fresh ? asked_at : 0);
  };
  loop.post([note](LoopView& view) { view.fresh_reads.await(/*by_lease=*/false, note, view.now); });
  return false;
}

void UpChannel::answer_questions(LoopLink& loop) const {
  for (FaultQuestion question; TEMP_FAILURE_RETRY(::recv(socket_->number(), &question, sizeof(question), 0)) > 0;) {
    const auto answer = [socket = socket_, question](std::int64_t value) {
      const FaultQuestion packet{.kind = question.kind, .serial = question.serial, .value = value};
      (void)::send(socket->number(), &packet, sizeof(packet), MSG_DONTWAIT | MSG_NOSIGNAL);
    };
    const admin::Vitals vitals = loop.vitals(net::monotonic_now());
    const bool asks_for_quorum = question.kind == FaultQuestion::Kind::lacks_quorum;
    if (question.kind == FaultQuestion::Kind::is_ready) {
      answer(is_ready_to_serve(vitals) ? 1 : 0);
    } else if (question.kind == FaultQuestion::Kind::serves_since) {
      answer(is_ready_to_serve(vitals) && is_confirmed(loop, question.value) ? 1 : 0);
    } else if (asks_for_quorum && vitals.is_removed) {
      answer(1);
    } else if (asks_for_quorum && vitals.stage == admin::Stage::waiting_for_peers) {
      // A server with an empty directory knows the members only from its file.
      answer(std::cmp_less_equal(2 * std::popcount(static_cast<std::uint64_t>(question.value)), listed_servers_) ? 1
                                                                                                                 : 0);
    } else if (!loop.post([question, answer](LoopView& view) { answer_on_loop(view, question, answer); })) {
      answer(0);
    }
  }
}

}  // namespace quorate::server
