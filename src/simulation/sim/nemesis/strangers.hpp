#pragma once

// Simulated processes that wrongly use the id of one of the cluster's servers.

#include <functional>
#include <optional>
#include <vector>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/stage_process.hpp"

namespace quorate::sim {

// Sends `hello` to a running member on a one-off connection that bypasses the simulated network. Returns the member's
// verdict, or nothing if its process has ended meanwhile. The sender is an unlisted machine. With `has_secret` it has
// authenticated itself, so that the member judges the hello alone.
[[nodiscard]] std::optional<formats::Verdict> greet(Server& member, const formats::Hello& hello,
                                                    bool has_secret = true);

// S-309: until `end`, an unlisted machine without the secret greets `member` as a later start of the member `original`,
// whether that one runs or not. Checks that it gets no lane, and so receives no entry and no snapshot.
void greet_from_unlisted_copy(const Surroundings& around, Server& member, NodeId original, MonoTime end);

// F-111: sends `member` a hello with the server id of `namesake` but a different cluster id. Checks that the member
// refuses it.
void greet_from_other_cluster(const Surroundings& around, Server& member, const Server& namesake);

// while `goes_on`, a rehearsal of a restore on an unlisted machine keeps greeting `member`, under the id of
// another member. Its cluster descends from the real one, and yet must not keep `member` from voting.
void greet_from_rehearsal(const Surroundings& around, Server& member, const std::function<bool()>& goes_on);

// A server that speaks only the bootstrap protocol. It runs until it is destroyed.
class Stranger final : private host::StartStage {
 public:
  enum class Kind : std::uint8_t {
    twin,           // F-702: an empty server on another machine, which asks all servers to admit it.
    other_cluster,  // F-704: a member of another working cluster, which runs at the real server's address.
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
