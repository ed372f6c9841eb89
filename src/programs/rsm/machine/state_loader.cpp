#include "programs/rsm/machine/state_loader.hpp"

namespace quorate::rsm {

StateLoader::StateLoader(MachineHost& host, std::shared_ptr<LoadJob> first, Index index)
    : host_(host),
      instance_(first ? nullptr : host.make_instance()),
      first_(std::move(first)),
      running_{.job = first_, .index = index} {}

// A running load is not abandoned for a newer snapshot, or a member whose loads are slow might never finish one.
void StateLoader::add(std::shared_ptr<LoadJob> job, Index index) {
  waiting_ = {.job = std::move(job), .index = index};
  if (!is_loading()) {
    start_waiting();
  }
}

std::optional<quorate::Result<Index>> StateLoader::finish() {
  // The order matters: a job that is not abandoned after its end has seen all records.
  if (!is_loading() || !running_.job->has_ended() || running_.job->is_abandoned()) {
    return std::nullopt;
  }
  quorate::Result<std::shared_ptr<Instance>> loaded = running_.job->take_outcome();
  if (!loaded) {
    abandon();
    return std::unexpected(loaded.error());
  }
  if (std::shared_ptr<Instance> former = std::exchange(instance_, std::move(*loaded))) {
    host_.discard(std::move(former));
  }
  const Index index = running_.index;
  start_waiting();
  return index;
}

void StateLoader::abandon() const {
  if (is_loading()) {
    running_.job->abandon();
  }
}

void StateLoader::start_waiting() {
  running_ = std::exchange(waiting_, {});
  if (is_loading()) {
    host_.start_load(running_.job);
  }
}

}  // namespace quorate::rsm
