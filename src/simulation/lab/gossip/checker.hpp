#pragma once

// The invariants of gossip (L-409), and the measurement of how a write spreads. It knows only what members report
// through Monitor.

#include <map>
#include <optional>
#include <vector>

#include "simulation/lab/gossip/member.hpp"

namespace quorate::lab::gossip {

class Checker final : public Monitor {
 public:
  Checker(World& world, const Options& options);

  // A member starts anew, with this value from its disk.
  void booted(Id member, const Value& value);
  void heard(Id member, const Update& update) override;
  void recorded(Id member, Id subject, const Record& before, const Record& after) override;
  void probed(Id member, Id target) override;
  void sent(Id member, const News& news) override;
  void adopted(Id member, const Value& value) override;
  void acknowledged(const Value& value) override;

  // Describes one difference between a running member's view and the truth, if there is any.
  [[nodiscard]] std::optional<std::string> find_divergence() const;
  void describe(Fields& fields) const;

 private:
  // What one member has seen of another since its own last start.
  struct Seen {
    Record newest;
    unsigned sends = 0;
    unsigned probed_at = 0;  // The value of Life::probes when the subject was last probed.
  };
  struct Life {
    std::vector<Seen> seen;
    unsigned probes = 0;
    bool is_informed = false;
  };

  [[nodiscard]] const Member& member_of(Id id) const { return static_cast<const Member&>(world_.node(id)); }

  World& world_;
  const Options& options_;
  Limits limits_;
  std::vector<Life> lives_;
  std::vector<std::uint64_t> announced_;  // Each member's highest incarnation ever.
  std::map<std::pair<Id, std::uint64_t>, Time> first_suspected_;
  Value newest_;
  Time newest_at_ = 0;
  Id informed_ = 0;
  std::optional<Time> window_;
};

}  // namespace quorate::lab::gossip
