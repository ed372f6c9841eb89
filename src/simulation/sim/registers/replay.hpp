#pragma once

// Replay checks the clients' replies against the committed log (I-502). Each reply carries the log index at which it
// was answered, so the expected result can simply be looked up. This complements the consistency checkers in
// sim/history, which know no log indexes and have to search for a valid order.

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "replicated_log/raft/common/entry.hpp"
#include "simulation/sim/registers/register_store.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class Replay {
 public:
  // Must be called once for every committed entry, in log order.
  void commit(const raft::Entry& entry);

  // Returns the log index of the write whose unique id is `mark`, or 0 if that write is not in the log.
  [[nodiscard]] Index index_of(std::uint64_t mark) const;
  // Returns the log index of the oldest state that a linearizable call may see if it begins now.
  [[nodiscard]] Index floor() const { return floor_; }
  // Checks the reply to a write. `index` and `took_effect` are what the client was told. Returns a description of the
  // violation, or an empty string if the reply is correct.
  [[nodiscard]] std::string judge_write(const RegisterWrite& write, Index index, bool took_effect, Index floor);
  // Like judge_write(), for a read that returned the state at `index`. A linearizable read also raises floor() to
  // `index`.
  [[nodiscard]] std::string judge_read(std::uint32_t key, std::int64_t value, Index index, Index floor,
                                       bool is_linearizable);

 private:
  struct Version {
    Index index{};
    std::int64_t value = 0;
  };
  struct Outcome {
    Index index{};
    bool took_effect = false;
  };
  [[nodiscard]] std::int64_t value_at(std::uint32_t key, Index index) const;

  std::map<std::uint32_t, std::vector<Version>> registers_;     // Every value that each register has had.
  boost::unordered_flat_map<std::uint64_t, Outcome> outcomes_;  // Keyed by RegisterWrite::mark.
  node::AppliedState streams_{register_format, {}};  // Detects writes that must be skipped, such as duplicates.
  Index last_{};
  Index floor_{};  // The highest index of any reply to a write or a linearizable read.
};

}  // namespace quorate::sim
