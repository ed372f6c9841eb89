#include "host/peers/founding_stage.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <utility>

#include "host/disk/loss_files.hpp"
#include "host/peers/founding_lane.hpp"
#include "host/startup/founding_desk.hpp"
#include "net/clock.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t silence_ms = 1000;   // After a line that says something new,
constexpr std::int64_t repeat_ms = 30'000;  // and after one that does not.
// In which a cluster that has just been started elects its leader, if it can.
constexpr std::int64_t election_patience_ms = 10'000;
constexpr std::int64_t elections = 10;

// Says how things stand when that changes, and now and then.
class StandingLines {
 public:
  explicit StandingLines(bool is_after_loss = false) : is_after_loss_(is_after_loss) {}

  void tell(const Logger& logger, const paxos::Report& report, MonoTime now) {
    std::string text = paxos::describe(report);
    // The advice for a restore is to empty the others, which may hold the only copy of the lost writes.
    if (is_after_loss_ && report.standing == paxos::Standing::restoring) {
      text =
          "this server has left its cluster after an accepted loss, and waits for a majority of the listed voters to "
          "follow. Start them all with their data; one that does not follow says why in its log";
    }
    if (now < next_ || (text == said_ && now < repeat_)) {
      return;
    }
    const bool is_wrong = report.objection != paxos::Objection::none;
    is_wrong ? logger.warning(text) : logger.info(text);
    said_ = std::move(text);
    next_ = after_ms(now, silence_ms);
    repeat_ = after_ms(now, repeat_ms);
  }

 private:
  bool is_after_loss_;
  std::string said_;
  MonoTime next_{};
  MonoTime repeat_{};
};

// Speaks with the others until `is_over(now)`.
template <class IsOver>
Started<void> speak(const Logger& logger, FoundingDesk& desk, FoundingLane& lane, StandingLines lines, IsOver is_over) {
  std::vector<PeerPort::FoundingReceived> received;
  std::vector<paxos::FoundingEnvelope> outgoing;
  for (MonoTime now = net::monotonic_now(); !is_over(now);) {
    if (!lane.wait(received)) {
      return start_failure(StartFailure::Kind::stopped, "stopped before bootstrap completed");
    }
    for (const auto& [from, message] : received) {
      desk.receive(from, message);
    }
    now = net::monotonic_now();
    if (const Result<void> turned = desk.turn(now); !turned) {
      return start_failure(StartFailure::Kind::unusable, turned.error().message);
    }
    // After the turn that ends it too: what the others wait for. They would ask again, but later.
    desk.take_outgoing(outgoing);
    lane.send(outgoing);
    lines.tell(logger, desk.report(), now);
  }
  return {};
}

}  // namespace

Started<paxos::Cluster> find_cluster(const PeerOptions& options, storage::DataDirectory& directory,
                                     const paxos::FoundingState& state, std::vector<net::Listener>& listeners,
                                     const WaitHooks& hooks) {
  if (storage::has_set_aside(directory) && !state.restore.backup) {
    options.logger.warning(
        fmt::format("{} holds data that this server has set aside, so it skips bootstrap and waits to join; to "
                    "bootstrap a new cluster, move that directory away",
                    storage::set_aside_paths(directory.paths()).data));
  }
  // The cluster that a restored directory names does not exist until the voters have agreed on it.
  storage::Identity identity = directory.identity();
  identity.cluster_high = identity.cluster_low = 0;
  FoundingLane lane(options, identity, std::move(listeners), hooks);
  FoundingDesk desk(options, directory, state);
  const StandingLines lines(
      read_departure(directory.disk(), directory.paths().data).value_or(std::nullopt).has_value());
  const Started<void> found = speak(options.logger, desk, lane, lines, [&](MonoTime /*now*/) {
    return desk.cluster() != nullptr || options.cluster.has_new_lines();
  });
  if (!found) {
    return std::unexpected(found.error());
  }
  if (desk.cluster() == nullptr) {
    return start_failure(StartFailure::Kind::new_lines, {});
  }
  listeners = lane.take_listeners();
  return *desk.cluster();
}

Started<bool> avoid_second_cluster(const PeerOptions& options, storage::DataDirectory& directory,
                                   const paxos::Cluster& cluster, std::vector<net::Listener>& listeners,
                                   const WaitHooks& hooks) {
  FoundingLane lane(options, directory.identity(), std::move(listeners), hooks);
  FoundingDesk desk(options, directory, paxos::FoundingState{.enrolled = {}, .decree = {}, .cluster = cluster});
  desk.set_led(true);  // It needs nobody else for that: the others in this stage have to know.
  const MonoTime began = net::monotonic_now();
  bool has_met = false;
  bool has_grown = false;
  const Started<void> done = speak(options.logger, desk, lane, StandingLines(), [&, began](MonoTime now) {
    const paxos::Report report = desk.report();
    const bool is_another = report.objection == paxos::Objection::two_clusters;
    // A member of one that was lost, and has no leader, keeps nobody from its successor. Who has one may be
    // silent for a while, and counts until it says something else.
    has_met = has_met || report.is_other_led;
    has_grown = std::ranges::any_of(report.told, [&cluster](const auto& each) { return each.second == cluster.id; });
    const std::int64_t patience_ms =
        is_another ? std::max(election_patience_ms, elections * options.cluster.election_ms) : silence_ms;
    return !(is_another && has_met) && ((!is_another && report.silent.empty()) || now >= after_ms(began, patience_ms));
  });
  if (!done) {
    return std::unexpected(done.error());
  }
  listeners = lane.take_listeners();
  return has_grown;
}

}  // namespace quorate::host
