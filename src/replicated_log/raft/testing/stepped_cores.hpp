#pragma once

#include <algorithm>
#include <gtest/gtest.h>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "replicated_log/raft/core.hpp"
#include "replicated_log/raft/testing/cluster.hpp"

namespace quorate::raft::testing {

// Cores whose messages and flushes a test completes one by one. After found(), server 1 leads, and its no-op is
// committed everywhere.
class SteppedCores : public ::testing::Test {
 protected:
  static constexpr NodeId first{1};
  static constexpr NodeId second{2};
  static constexpr NodeId third{3};

  void found(std::vector<Member> members) {
    founded_.configuration.members = std::move(members);
    for (const Member& member : founded_.configuration.members) {
      start(member.id, founded_);
    }
    for (std::int64_t time = 0; leader().role() != Role::leader; time += 100'000) {
      leader().tick(now_ = MonoTime{time});
      settle();
    }
  }
  void start(NodeId id, const Recovered& recovered) {
    cores_.erase(id);
    cores_.try_emplace(id, Config{.self = id, .codec = testing::test_codec()}, recovered, Blob(), Prng(raw(id)));
    for (const Member& member : founded_.configuration.members) {
      core(id).set_link(member.id, links_);
    }
  }
  Core& core(NodeId id) { return cores_.at(id); }
  Core& leader() { return core(first); }

  void collect(NodeId id) {
    while (core(id).has_output()) {
      Output output;
      core(id).take_output(output);
      if (output.token) {
        tokens_[id] = *output.token;
      }
      for (Envelope& envelope : output.send) {
        sent_.emplace_back(id, std::move(envelope));
      }
      for (Envelope& envelope : output.send_after_sync) {
        promised_[id].push_back(std::move(envelope));
      }
      if (!output.apply.empty()) {
        core(id).applied(output.apply.back().back().index);
      }
      reads_.insert(reads_.end(), output.reads.begin(), output.reads.end());
    }
  }
  void flush(NodeId id) {
    collect(id);
    if (const auto token = tokens_.extract(id)) {
      core(id).persisted(token.mapped());
      for (Envelope& envelope : std::exchange(promised_[id], {})) {
        sent_.emplace_back(id, std::move(envelope));
      }
    }
    collect(id);
  }
  // Delivers the pending messages for `to` whose type is in `Kinds`, or all if `Kinds` is empty. Returns their number.
  template <class... Kinds>
  std::size_t deliver(NodeId to) {
    std::size_t count = 0;
    for (auto& [from, envelope] : std::exchange(sent_, {})) {
      if (envelope.to == to && (sizeof...(Kinds) == 0 || (std::holds_alternative<Kinds>(envelope.message) || ...))) {
        EXPECT_TRUE(core(to).step(from, std::move(envelope.message)));
        ++count;
      } else {
        sent_.emplace_back(from, std::move(envelope));
      }
    }
    collect(to);
    return count;
  }
  void settle() {
    do {
      for (const auto& [id, unused] : cores_) {
        deliver(id);
        flush(id);
      }
    } while (!sent_.empty());
  }
  // Proposes a write for which a client of server `waiter` is waiting.
  Index propose(NodeId waiter) {
    const Blob command = Blob::copy("write");
    const Index index = leader().propose({&command, 1}, WallTime{}).value();
    leader().await_commit(waiter);
    collect(first);
    return index;
  }
  std::size_t announcements_of_a_write(NodeId waiter) {
    propose(waiter);
    flush(first);
    return deliver<LeaderFlushed>(waiter);
  }

  // Restarts a server with only the first entry, and in doubt about a second one.
  void restart_in_doubt(NodeId id) {
    Recovered torn = founded_;
    torn.hard_state = core(id).hard_state();
    torn.entries = {core(id).log().at(Index{1})};
    torn.may_lack_last = true;
    start(id, torn);
  }

  LinkTraits links_;
  Recovered founded_;
  MonoTime now_{};
  std::map<NodeId, Core> cores_;
  std::map<NodeId, PersistToken> tokens_;
  std::map<NodeId, std::vector<Envelope>> promised_;
  std::vector<std::pair<NodeId, Envelope>> sent_;
  std::vector<std::uint64_t> reads_;
};

}  // namespace quorate::raft::testing
