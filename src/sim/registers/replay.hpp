#pragma once

// The log as a witness of the registers (I-502): it is the order of all writes, and every answer names the state that
// it comes from. So each is held against that very state, in one pass, beside the checkers that trust no index.

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "raft/common/entry.hpp"
#include "sim/registers/register_store.hpp"

namespace quorate::sim {

class Replay {
 public:
  // Every committed entry once, in order.
  void commit(const raft::Entry& entry);

  // Where a write stands in the log; 0: nowhere.
  [[nodiscard]] Index index_of(std::uint64_t mark) const;
  // For a call that begins now: no answer that it gets may be of an older state.
  [[nodiscard]] Index floor() const { return floor_; }
  // A write was answered, and stands at `index`; `took_effect`: as its client was told. What is wrong with that; empty:
  // nothing.
  [[nodiscard]] std::string judge_write(const RegisterWrite& write, Index index, bool took_effect, Index floor);
  // A read was answered from the state behind `index`. `is_linearizable`: later calls know of that state.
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

  std::map<std::uint32_t, std::vector<Version>> registers_;     // All that they ever held.
  boost::unordered_flat_map<std::uint64_t, Outcome> outcomes_;  // By mark.
  node::AppliedState streams_{register_format, {}};             // Tells which writes count.
  Index last_{};
  Index floor_{};  // The newest state that anybody was answered from.
};

}  // namespace quorate::sim
