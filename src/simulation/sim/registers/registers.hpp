#pragma once

// Registers is a minimal application of the replicated log. It exercises the production replication code without
// ZooKeeper's data tree on top.

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/registers/register_store.hpp"

namespace quorate::sim {

// A server's reply to a client.
struct Answer {
  enum class Kind : std::uint8_t {
    done,     // The write was applied, or the read has a value.
    refused,  // The call certainly had no effect. `leader` is a hint where to retry.
  };
  Kind kind = Kind::refused;
  std::int64_t value = 0;  // The value that was read. For a compare-and-set, 1 if it took effect and 0 if not.
  NodeId leader{};
  Index index{};  // The log index of the write, or of the state that was read.
};
using Reply = std::function<void(const Answer&)>;

class Registers final : private node::Application {
 public:
  // `store` is the state that was loaded at startup.
  Registers(RegisterStore store, Restart restart, const Surroundings& around, Counters& counters);
  [[nodiscard]] node::Node& node() { return node_; }

  // ---- The clients' side.
  // Returns false if the write is refused. `is_full` means that the disk has no space for writes.
  bool write(const RegisterWrite& write, bool is_full, Reply reply);
  void read(std::uint32_t key, MonoTime now, Reply reply);
  // Reads the local state, which may be stale. Such reads are sequentially consistent, but not linearizable (CONS-05).
  void read_here(std::uint32_t key, Index at_least, const Reply& reply) const;

  void answer_reads(const node::Output& output);
  // Simulates a bit flip, either in the digest or in a part of the state that no client reads.
  void flip(bool is_in_digest) { (is_in_digest ? digest_flips_ : state_flips_) ^= 1U; }
  void mend() { digest_flips_ = state_flips_ = 0; }
  [[nodiscard]] std::uint64_t true_digest() const { return store_.digest(); }
  // Adds a trace event for each write that `output` proposes for the log.
  void note_proposals(const node::Output& output);

 private:
  struct WaitingWrite {
    MonoTime since{};
    bool is_forwarded = false;
    Reply reply;
  };
  struct WaitingRead {
    std::uint32_t key = 0;
    Reply reply;
  };
  bool execute(const node::Committed& committed) override;
  [[nodiscard]] std::uint64_t digest() const override { return store_.digest() ^ digest_flips_; }
  [[nodiscard]] node::StateSize size() const override { return {}; }
  [[nodiscard]] Settings settings() const override {
    return {.last_time = store_.time(), .has_leases = around_.knobs.has_leases};
  }
  void begin_snapshot(formats::ItemWriter write) override;
  bool step_check(std::size_t items) override;
  [[nodiscard]] bool is_intact() const override { return !is_flip_found_; }
  [[nodiscard]] std::unique_ptr<node::DetachedState> load() const override;
  void install(const formats::SnapshotHeader& header, node::DetachedState& state) override;

  Surroundings around_;
  Counters& counters_;
  RegisterStore store_;
  std::uint64_t state_flips_ = 0;
  std::uint64_t digest_flips_ = 0;
  bool is_flip_found_ = false;
  node::Node node_;
  boost::unordered_flat_map<std::uint64_t, WaitingWrite> writes_;  // Keyed by RegisterWrite::mark.
  boost::unordered_flat_map<std::uint64_t, WaitingRead> reads_;
  std::uint64_t last_read_ = 0;
};

}  // namespace quorate::sim
