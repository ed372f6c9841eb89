#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "formats/peer/peer_hello.hpp"
#include "sim/cluster/server.hpp"
#include "sim/cluster/surroundings.hpp"

namespace quorate::sim {

// The fault `clone` (F-706): a copy of a running server's directory is started on another machine, and greets the peer
// port of one member again and again. It does so only while that member hears the original, because otherwise the
// member cannot tell it from a restart.
//
// The copy must never be admitted. A marked copy is refused at once if there is a majority without it, and any other
// one when the original has kept answering.
class CloneGreeter {
 public:
  enum class Kind : std::uint8_t {
    file_copy,  // It knows that it is a copy.
    snapshot,   // It is unmarked, and has another address.
    image,      // It is unmarked, has the original's zoo.cfg, and listens on all addresses.
  };
  using Servers = std::vector<std::unique_ptr<Server>>;

  // Greets all other servers for `for_us`. Returns false if the original does not run.
  static bool start(const Surroundings& around, const Servers& servers, const Server& original, Kind kind,
                    std::int64_t for_us);

 private:
  CloneGreeter(const Surroundings& around, const Server& original, Server& member, Kind kind, MonoTime end);
  void repeat();
  [[nodiscard]] bool is_over() const;
  [[nodiscard]] bool hears_original() const;
  [[nodiscard]] bool is_original_dispensable() const;
  // Returns whether the member has not decided yet.
  [[nodiscard]] bool greet_once();

  Surroundings around_;
  const Server* original_;
  Server* member_;
  std::uint64_t original_life_;
  std::uint64_t member_life_;
  formats::Hello hello_;
  MonoTime end_;
  std::optional<MonoTime> heard_since_;  // The member has heard the original at every greeting since then.
};

}  // namespace quorate::sim
