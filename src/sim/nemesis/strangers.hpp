#pragma once

// Processes that use the id of a server, and are not that server.

#include <memory>
#include <optional>
#include <vector>

#include "formats/peer/peer_hello.hpp"
#include "sim/cluster/server.hpp"
#include "sim/cluster/stage_process.hpp"

namespace quorate::sim {

// Connects to a member that is running, without the network, and sends it `hello`. Returns its verdict, or nothing if
// its process has ended meanwhile. The connection is of no use afterwards.
[[nodiscard]] std::optional<formats::Verdict> greet(Server& member, const formats::Hello& hello);

// F-111: a server of another cluster with the same ids dials this member, which has to refuse it.
void greet_from_other_cluster(const Surroundings& around, Server& member, const Server& namesake);

// A server that speaks only the bootstrap protocol. It runs until it is destroyed.
class Stranger final : private host::StartStage {
 public:
  enum class Kind : std::uint8_t {
    twin,           // F-702: it runs on another machine with an empty disk, and asks all servers to be let in.
    other_cluster,  // F-704: it runs at the server's own address, in another cluster that has a leader.
  };

  // `lines` lists all machines.
  Stranger(const Surroundings& around, Kind kind, const Server& namesake, std::vector<formats::ServerLine> lines);

 private:
  [[nodiscard]] storage::Identity identity() const override { return identity_; }
  Result<void> turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) override;
  [[nodiscard]] bool is_over(MonoTime /*now*/) const override { return false; }

  const Kind kind_;
  const storage::Identity identity_;
  const host::PeerOptions options_;
  const Clock clock_;
  const MonoTime never_paused_{};
  MonoTime next_question_{};
  StageProcess process_;
};

}  // namespace quorate::sim
