#include "simulation/sim/registers/replay.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace quorate::sim {

std::int64_t Replay::value_at(std::uint32_t key, Index index) const {
  const auto versions = registers_.find(key);
  if (versions == registers_.end()) {
    return 0;
  }
  const auto after = std::ranges::upper_bound(versions->second, index, {}, &Version::index);
  return after == versions->second.begin() ? 0 : std::prev(after)->value;
}

void Replay::commit(const raft::Entry& entry) {
  last_ = entry.index;
  node::Committed committed;
  streams_.advance(entry, committed);
  const std::optional<RegisterWrite> write = decode_register_write(committed);
  if (!write) {
    return;
  }
  const bool takes_effect = !write->is_compare_and_set || value_at(write->key, entry.index) == write->expected;
  outcomes_[write->mark] = Outcome{.index = entry.index, .took_effect = takes_effect};
  if (takes_effect) {
    registers_[write->key].push_back(Version{.index = entry.index, .value = write->value});
  }
}

Index Replay::index_of(std::uint64_t mark) const {
  const auto outcome = outcomes_.find(mark);
  return outcome == outcomes_.end() ? Index{} : outcome->second.index;
}

std::string Replay::judge_write(const RegisterWrite& write, Index index, bool took_effect, Index floor) {
  const auto outcome = outcomes_.find(write.mark);
  if (outcome == outcomes_.end() || outcome->second.index != index) {
    return fmt::format("a write is acknowledged at index {}, but is not there in the log", raw(index));
  }
  if (write.is_compare_and_set && outcome->second.took_effect != took_effect) {
    return fmt::format("the outcome of the write at {} is not what its client was told", raw(index));
  }
  if (index <= floor) {
    return fmt::format("the write at {} began after a client had already seen index {}", raw(index), raw(floor));
  }
  floor_ = std::max(floor_, index);
  return {};
}

std::string Replay::judge_read(std::uint32_t key, std::int64_t value, Index index, Index floor, bool is_linearizable) {
  if (index > last_) {
    return fmt::format("a read sees index {}, but only {} is committed", raw(index), raw(last_));
  }
  if (index < floor) {
    return fmt::format("a read sees index {}, but began after index {} had been seen", raw(index), raw(floor));
  }
  if (value_at(key, index) != value) {
    return fmt::format("register {} is {} at index {}, but was read as {}", key, value_at(key, index), raw(index),
                       value);
  }
  floor_ = is_linearizable ? std::max(floor_, index) : floor_;
  return {};
}

}  // namespace quorate::sim
