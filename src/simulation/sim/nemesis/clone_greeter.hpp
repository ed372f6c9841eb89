#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

// Carries out the fault `clone` (F-706). This class acts as a second machine that was started from a copy of a running
// server's data directory, and repeatedly sends a hello to one member's peer port. It does so only while the member is
// receiving messages from the original server. Otherwise the member could not tell a clone from a restart.
//
// The member must never admit the clone. It must refuse at once if the hello has `is_copy` set and a majority that
// is not in doubt is reachable without the original. Otherwise it must refuse after the original has kept answering for
// a while.
class CloneGreeter {
 public:
  enum class Kind : std::uint8_t {
    file_copy,  // The clone knows that it is a copy, and says so in its hello.
    snapshot,   // The clone does not know that it is a copy, and has its own address.
    image,      // Like `snapshot`, but the clone has the original's zoo.cfg and listens on all addresses.
  };
  using Servers = std::vector<std::unique_ptr<Server>>;

  // Makes the clone send hellos to all other servers for `for_us`. Returns false if the original is not running.
  static bool start(const Surroundings& around, const Servers& servers, const Server& original, Kind kind,
                    std::int64_t for_us);

 private:
  CloneGreeter(const Surroundings& around, const Server& original, Server& member, Kind kind, MonoTime end);
  void repeat();
  [[nodiscard]] bool is_over() const;
  [[nodiscard]] bool hears_original() const;
  [[nodiscard]] bool is_original_dispensable() const;
  // Sends one hello. Returns true if the member has not decided about the clone yet.
  [[nodiscard]] bool greet_once();

  Surroundings around_;
  const Server* original_;
  Server* member_;
  std::uint64_t original_life_;
  std::uint64_t member_life_;
  formats::Hello hello_;
  MonoTime end_;
  std::optional<MonoTime> heard_since_;  // Since when the member has been in continuous contact with the original.
};

}  // namespace quorate::sim
