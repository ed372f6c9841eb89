#include "replicated_log/host/disk/repair_watch.hpp"

#include <fmt/format.h>
#include <utility>

#include "replicated_log/host/common/split_risk.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t tell_again_ms = 60'000;

}  // namespace

RepairWatch::RepairWatch(const StorageOptions& options, const storage::DataDirectory& directory, const raft::Core& core,
                         const LossWatch& loss, RepairStats& stats)
    : options_(options),
      directory_(directory),
      core_(core),
      loss_(loss),
      stats_(stats),
      is_watching_(directory.loss().has_value()) {}

void RepairWatch::tick(MonoTime now) {
  if (!is_watching_ || loss_.must_restart()) {
    return;
  }
  if (!core_.repair().is_active()) {
    report_end();
    return;
  }
  stats_.wait = describe_wait();
  if (std::exchange(told_, stats_.wait) != stats_.wait || now >= tell_again_) {
    tell_again_ = after_ms(now, tell_again_ms);
    const bool is_stuck = core_.leader() == NodeId{} && !core_.repair().fetch() && loss_.wait().empty();
    options_.logger.warning(fmt::format(
        "this server's log is incomplete after damage: {}{}", stats_.wait,
        is_stuck ? fmt::format(". Run quorate doctor. If no other server will come, it may advise this command: {}",
                               options_.accept_command)
                 : ""));
  }
}

std::string RepairWatch::describe_wait() const {
  const raft::LogRepair::Wait wait = core_.repair_wait();
  const NodeId source = core_.leader() != NodeId{} ? core_.leader() : wait.source;
  if (source != NodeId{}) {
    return fmt::format("fetching the missing entries from server {}", raw(source));
  }
  if (!loss_.wait().empty()) {
    return loss_.wait();
  }
  if (!wait.absent.empty()) {
    return fmt::format("waiting for {}, which may have acknowledged writes that are missing here",
                       servers_named(wait.absent));
  }
  if (!wait.doubtful.empty()) {
    return fmt::format("waiting for the operator, because {} lost entries too", servers_named(wait.doubtful));
  }
  return "waiting for a server that has the missing entries";
}

void RepairWatch::report_end() {
  options_.logger.info(
      fmt::format("the log is repaired up to entry {}, and this server votes again. The damaged files are kept in {}",
                  raw(core_.log().last().index), directory_.salvage_directory()));
  ++stats_.repaired;
  stats_.wait.clear();
  is_watching_ = false;
}

}  // namespace quorate::host
