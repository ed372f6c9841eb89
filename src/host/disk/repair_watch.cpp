#include "host/disk/repair_watch.hpp"

#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/text.hpp"
#include "storage/damage/log_cut.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t tell_again_ms = 60'000;

std::string servers_named(const std::vector<NodeId>& ids) {
  std::string list;
  for (const NodeId id : ids) {
    append_item(list, std::to_string(raw(id)));
  }
  return (ids.size() == 1 ? "server " : "servers ") + list;
}

}  // namespace

RepairWatch::RepairWatch(const StorageOptions& options, const storage::DataDirectory& directory, raft::Core& core,
                         DiskEnvironment& environment, RepairStats& stats)
    : options_(options),
      directory_(directory),
      core_(core),
      environment_(environment),
      stats_(stats),
      loss_(directory.loss()) {}

void RepairWatch::tick(MonoTime now) {
  if (!loss_) {
    return;
  }
  if (!core_.repair().is_active()) {
    report_end();
    return;
  }
  was_accepted_ = was_accepted_ || core_.repair().accepts_loss();
  stats_.wait = describe_wait();
  if (std::exchange(told_, stats_.wait) != stats_.wait || now >= tell_again_) {
    tell_again_ = after_ms(now, tell_again_ms);
    const bool is_stuck = core_.leader() == NodeId{} && !core_.repair().fetch() && !core_.repair().accepts_loss();
    options_.logger.warning(fmt::format(
        "this server's log is incomplete after damage: {}{}", stats_.wait,
        is_stuck
            ? fmt::format(". If no other server will come, see what going on would lose: {}", options_.accept_command)
            : ""));
  }
  look_for_acceptance();
}

std::string RepairWatch::describe_wait() const {
  const raft::LogRepair::Wait wait = core_.repair_wait();
  const NodeId source = core_.leader() != NodeId{} ? core_.leader() : wait.source;
  if (source != NodeId{}) {
    return fmt::format("fetching the missing entries from server {}", raw(source));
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

void RepairWatch::look_for_acceptance() {
  if (std::exchange(is_looking_, true)) {
    return;
  }
  environment_.run_on(DiskThread::scrub, [this, loss = *loss_] {
    environment_.run_on_loop([this, is_accepted = storage::is_accepted(directory_, loss)] {
      is_looking_ = false;
      if (is_accepted) {
        core_.accept_loss();
      }
    });
  });
}

void RepairWatch::report_end() {
  const Index last = core_.log().last().index;
  if (was_accepted_) {
    options_.logger.warning(fmt::format(
        "the loss was accepted: this server votes again, with a log that ends at entry {}. Later writes may be lost",
        raw(last)));
  } else {
    options_.logger.info(
        fmt::format("the log is repaired up to entry {}, and this server votes again. The damaged files are kept in {}",
                    raw(last), directory_.salvage_directory()));
  }
  ++stats_.repaired;
  stats_.wait.clear();
  loss_.reset();
}

}  // namespace quorate::host
