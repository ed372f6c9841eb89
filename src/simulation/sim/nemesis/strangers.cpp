#include "simulation/sim/nemesis/strangers.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "replicated_log/paxos/restore.hpp"
#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/cluster/place.hpp"

namespace quorate::sim {
namespace {

constexpr paxos::ClusterId another_cluster{.high = simulated_cluster.high + 1, .low = simulated_cluster.low + 1};
constexpr std::uint64_t stranger_incarnation_offset = 50;

// A fake connection that delivers one hello, and records the answer.
class HelloConnection final : public host::Connection {
 public:
  HelloConnection(Transport& transport, const formats::Hello& hello, std::shared_ptr<std::string> answer)
      : transport_(transport), answer_(std::move(answer)) {
    formats::encode_hello(hello_, hello);
  }

  Result<void> attach(std::uint32_t number, std::int64_t /*give_up_ms*/, bool /*watches_output*/) override {
    transport_.post({.number = number, .input = true});
    return {};
  }
  void watch_output(bool /*is_on*/) override {}
  [[nodiscard]] Result<void> connect_outcome() const override { return {}; }
  net::Transfer read(std::span<char> into) override {
    return {.bytes = std::exchange(hello_, {}).copy(into.data(), into.size()), .blocked = true};
  }
  net::Transfer send(ByteView bytes) override {
    answer_->append(bytes);
    return {.bytes = bytes.size()};
  }
  [[nodiscard]] std::uint64_t unacknowledged() const override { return 0; }

 private:
  Transport& transport_;
  std::string hello_;
  std::shared_ptr<std::string> answer_;
};

// A handshake in which the sender has shown the cluster secret.
class ShownSecret final : public host::Handshake {
 public:
  Result<bool> advance(host::PeerLink& /*link*/, MonoTime /*now*/) override { return true; }
  [[nodiscard]] bool is_waiting() const override { return false; }
  [[nodiscard]] MonoTime next_attempt(MonoTime now) const override { return now; }
  [[nodiscard]] bool has_authenticated() const override { return true; }
};

storage::Identity stranger_identity(Stranger::Kind kind, const Server& namesake) {
  const paxos::ClusterId cluster = kind == Stranger::Kind::twin ? paxos::ClusterId{} : another_cluster;
  storage::Identity identity{.cluster_high = cluster.high,
                             .cluster_low = cluster.low,
                             .node = namesake.id(),
                             .incarnation_high = namesake.incarnation() + stranger_incarnation_offset,
                             .incarnation_low = raw(namesake.id())};
  identity.starts = 1;
  return identity;
}

}  // namespace

std::optional<formats::Verdict> greet(Server& member, const formats::Hello& hello, bool has_secret) {
  const auto answer = std::make_shared<std::string>();
  member.transport().inject({.connection = std::make_unique<HelloConnection>(member.transport(), hello, answer),
                             .source = *net::parse_address("10.255.255.255", 0),
                             .handshake = has_secret ? std::make_unique<ShownSecret>() : nullptr});
  // One turn accepts the connection, and the next reads from it.
  for (int turn = 0; turn < 2 && member.is_up(); ++turn) {
    member.turn();
  }
  const auto greeting = formats::decode_hello_answer(*answer);
  return greeting && *greeting ? std::optional((*greeting)->value.verdict) : std::nullopt;
}

void greet_from_other_cluster(const Surroundings& around, Server& member, const Server& namesake) {
  formats::PeerIdentity sender = namesake.peer_identity();
  sender.cluster = another_cluster;
  const auto verdict = greet(member, {.sender = sender, .receiver = member.id(), .connection = UINT64_MAX});
  if (around.judges.checks("R-801") && verdict == formats::Verdict::welcome) {
    around.judges.violate("R-801", fmt::format("server {} admits a server of another cluster", raw(member.id())));
  } else if (verdict) {
    member.count_refused_stranger();
  }
}

void greet_from_unlisted_copy(const Surroundings& around, Server& member, NodeId original, MonoTime end) {
  constexpr std::int64_t interval_us = 500'000;
  constexpr std::uint64_t late_start = 1'000'000'007;
  if (around.scheduler.now() >= end) {
    return;
  }
  const auto seat_of_original = [&]() -> const raft::Member* {
    const bool listens = member.is_serving() && !member.is_paused() && member.id() != original;
    return listens ? raft::find_member(member.core().configuration(), original) : nullptr;
  };
  for (const formats::Lane lane : {formats::Lane::bulk, formats::Lane::control, formats::Lane::founding}) {
    const raft::Member* const seat = seat_of_original();
    if (seat == nullptr) {
      break;
    }
    const formats::PeerIdentity copy{.cluster = member.peer_identity().cluster,
                                     .server = original,
                                     .incarnation = {.high = seat->incarnation_high, .low = seat->incarnation_low},
                                     .start = late_start};
    const auto verdict =
        greet(member, {.sender = copy, .receiver = member.id(), .lane = lane, .connection = 1}, /*has_secret=*/false);
    // The member may have forgotten the original in the turns that it took to answer.
    if (seat_of_original() != nullptr && around.judges.checks("S-309") && verdict == formats::Verdict::welcome) {
      around.judges.violate("S-309", fmt::format("server {} opens its {} lane to an unlisted copy of server {}",
                                                 raw(member.id()), formats::name_of(lane), raw(original)));
    }
  }
  around.scheduler.after(interval_us,
                         [around, &member, original, end] { greet_from_unlisted_copy(around, member, original, end); });
}

void greet_from_rehearsal(const Surroundings& around, Server& member, const std::function<bool()>& goes_on) {
  constexpr std::int64_t interval_us = 300'000;  // This is shorter than the wait for a first election.
  if (!goes_on()) {
    return;
  }
  if (member.is_serving() && !member.is_paused()) {
    const std::vector<raft::Member>& members = member.core().configuration().members;
    const auto other = std::ranges::find_if(members, [&](const raft::Member& each) { return each.id != member.id(); });
    if (other != members.end()) {
      const formats::PeerIdentity sender{
          .cluster = paxos::replacement_id({.fingerprint = 1, .source = simulated_cluster}, 1),
          .server = other->id,
          .incarnation = {.high = other->incarnation_high + stranger_incarnation_offset, .low = other->incarnation_low},
          .start = 1};
      const auto verdict = greet(member, {.sender = sender, .receiver = member.id(), .connection = 1});
      if (around.judges.checks("R-801") && verdict == formats::Verdict::welcome) {
        around.judges.violate("R-801", fmt::format("server {} admits a rehearsal of a restore", raw(member.id())));
      }
    }
  }
  around.scheduler.after(interval_us, [around, &member, goes_on] { greet_from_rehearsal(around, member, goes_on); });
}

Stranger::Stranger(const Surroundings& around, Kind kind, const Server& namesake,
                   std::vector<formats::ServerLine> lines)
    : kind_(kind),
      identity_(stranger_identity(kind, namesake)),
      options_{.node = namesake.id(), .cluster = {.servers = std::move(lines), .watcher = nullptr}},
      process_(around,
               {.id = kind == Kind::twin ? Network::outsider : namesake.id(),
                .clock = clock_,
                .paused_until = never_paused_},
               options_, *this, [](const Result<void>& /*turned*/) {}) {}

Result<void> Stranger::turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) {
  constexpr std::int64_t question_interval_ms = 500;
  const paxos::Incarnation incarnation{.high = identity_.incarnation_high, .low = identity_.incarnation_low};
  if (kind_ == Kind::twin && now >= next_question_) {
    next_question_ = after_ms(now, question_interval_ms);
    for (const formats::ServerLine& line : options_.cluster.servers) {
      outgoing.push_back({.to = node_id(line.id),
                          .message = {.sender = incarnation, .content = paxos::Ask{.nonce = 1, .cluster = {}}}});
    }
  }
  for (const auto& [from, message] : received) {
    if (const auto* ask = std::get_if<paxos::Ask>(&message.content); ask != nullptr && kind_ == Kind::other_cluster) {
      const paxos::Founder self{.seat = {.id = identity_.node, .incarnation = incarnation},
                                .address = place_of(identity_.node, raft::MemberRole::voter)};
      paxos::Answer answer;
      answer.nonce = ask->nonce;
      answer.cluster = paxos::Cluster{.id = another_cluster, .founders = {self}};
      answer.is_led = true;
      outgoing.push_back({.to = from, .message = {.sender = incarnation, .content = std::move(answer)}});
    }
  }
  return {};
}

}  // namespace quorate::sim
