#pragma once

// A machine that serves registers.

#include <cstdint>

#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/registers/registers.hpp"

namespace quorate::sim {

class RegisterServer final : public Server {
 public:
  using Server::Server;

  // A paused server handles write() and read() when it resumes.
  void write(const RegisterWrite& wanted, Reply reply);
  void read(std::uint32_t key, Reply reply);
  void read_here(std::uint32_t key, Index at_least, const Reply& reply);
  bool flip_memory(bool is_in_digest) override;

 private:
  template <class Call>
  void after_pause(Call call);
  [[nodiscard]] const formats::ContentFormat& format() const override { return register_format; }
  // Starts the server as if with --found. Without that, a sole voter would wait for the other voters in its
  // configuration file, which this program never adds.
  void boot(host::StartOptions& options, Counters& /*counters*/) override { options.cluster.is_told_to_found = true; }
  formats::SnapshotSink sink() override;
  node::Node& begin(Restart restart, Counters& counters) override;
  void observe_output(const node::Output& output) override { registers_->note_proposals(output); }
  void apply_all() override { registers_->node().apply(SIZE_MAX); }
  void answer_reads(const node::Output& output) override { registers_->answer_reads(output); }
  [[nodiscard]] std::uint64_t true_digest() const override { return registers_->true_digest(); }
  void mend_memory() override;
  void ended(bool /*power*/) override { registers_.reset(); }

  RegisterStore loaded_{0};             // The state that is loaded from a snapshot at startup.
  std::optional<Registers> registers_;  // Exists while the process is running.
};

}  // namespace quorate::sim
