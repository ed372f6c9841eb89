#pragma once

// BootstrapLane runs the production bootstrap protocol on one simulated machine, over its disk and the simulated links
// . It does so for a start that has no cluster yet, and then for the member, which answers the others.

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "host/startup/founding_desk.hpp"
#include "sim/cluster/surroundings.hpp"

namespace quorate::sim {

class BootstrapLane {
 public:
  using Send = std::function<void(const paxos::FoundingEnvelope&)>;

  // Of a member, whose storage owns `directory`.
  BootstrapLane(const host::PeerOptions& options, storage::DataDirectory& directory, const paxos::FoundingState& state,
                Send send)
      : desk_(options, directory, state), send_(std::move(send)) {}
  // Of a start that is waiting. Errors: the disk's.
  static Result<std::unique_ptr<BootstrapLane>> open(const formats::ContentFormat& format, storage::Disk& disk,
                                                     const host::PeerOptions& options, std::uint64_t clock, Send send);

  [[nodiscard]] host::FoundingDesk& desk() { return desk_; }
  // Only of a start that is waiting.
  [[nodiscard]] const storage::Identity& identity() const { return own_directory_->identity(); }
  // Advances time, writes and sends. Errors: the disk's.
  Result<void> turn(MonoTime now);
  // The start can go on. A server that is to join does so at once, and the simulated leaders admit it afterwards.
  [[nodiscard]] bool has_found_cluster() const { return desk_.cluster() != nullptr || is_joining(); }
  [[nodiscard]] bool is_joining() const { return desk_.report().standing == paxos::Standing::joining; }

 private:
  std::unique_ptr<storage::DataDirectory> own_directory_;
  host::FoundingDesk desk_;
  Send send_;
};

}  // namespace quorate::sim
