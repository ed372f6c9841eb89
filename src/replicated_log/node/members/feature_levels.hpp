#pragma once

// FeatureLevels raises the cluster's feature level to the highest one that all members support and no pin forbids
// . A raise is a command in the log. Every server queues one as soon as it finds the level too low, so its later
// writes are applied at the new level. The leader checks each raise again before it appends it.
//
// Only a connected member can vouch for a level above formats::base_feature_level. What an absent member last reported
// may be out of date, so it can hold the level back, but never lets it rise.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/formats/feature_level.hpp"
#include "replicated_log/node/common/reported_level.hpp"
#include "replicated_log/node/writes/write_forwarder.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::node {

class FeatureLevels : private Immovable {
 public:
  // `pin` is this server's maxFeatureLevel, or 0.
  FeatureLevels(const raft::Core& core, const AppliedState& state, WriteForwarder& forwarder, std::uint32_t pin);

  // ---- The level.

  // Raises the level if that is due. Call it once this server has applied all that is committed, before the first write
  // of a client, and then on each tick.
  void advance(MonoTime now);
  // Returns whether a command that needs `level` may be queued next. If the level has yet to rise, this makes sure that
  // a raise is queued first. If it returns false, obstacle() has the reason.
  [[nodiscard]] bool admit(std::uint32_t level) { return level <= state_.feature_level() || raise_for(level); }
  // Returns the highest level that all members allow now. It can be below the cluster's level, which never falls.
  [[nodiscard]] std::uint32_t reachable() const;
  // A clause that names the members which keep the level from rising, as of the latest advance() or refusal. It is
  // empty if there are none, or if this release knows no higher level.
  [[nodiscard]] const std::string& obstacle() const { return obstacle_; }
  [[nodiscard]] std::uint32_t pin() const { return pin_; }

  // ---- What the members support.

  // Sets the highest level of this server's release, which is otherwise formats::known_feature_level().
  void set_supported(std::uint32_t level) { supported_ = level; }
  // Sets the connected members, each with the highest level that its release and its pin allow. Levels above the base
  // level count only until the configuration changes, and only if `is_whole`, which says that no member is missing from
  // the configuration while it is being replaced.
  void set_connected(std::map<NodeId, std::uint32_t> levels, bool is_whole = true);
  // Records the level and the pin that a member has announced when it connected. A level of 0 is ignored.
  void set_member_level(NodeId member, std::uint32_t level, std::uint32_t pin = 0);
  // Records the directory on which a connected member runs. It is stored together with the member's level.
  void set_member_birth(NodeId member, std::uint64_t birth);
  // Returns what set_member_birth() has recorded for the member's present incarnation, or 0.
  [[nodiscard]] std::uint64_t birth_of(NodeId member) const;
  // Returns what the members have reported, to be stored for the next start.
  [[nodiscard]] std::vector<ReportedLevel> reports() const;
  // Takes the reports that earlier starts have stored. Call it before any member connects.
  void restore(std::span<const ReportedLevel> reports);
  // The result changes whenever reports() does.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  // Call it when a configuration has been applied.
  void on_configuration();

 private:
  [[nodiscard]] ReportedLevel report_of(NodeId member) const;
  [[nodiscard]] std::uint32_t allowed_by(const raft::Member& member) const;
  [[nodiscard]] std::uint32_t next_level() const;
  [[nodiscard]] std::string describe_obstacle() const;
  [[nodiscard]] bool raise_for(std::uint32_t level);
  void queue_raise(std::uint32_t level);

  const raft::Core& core_;
  const AppliedState& state_;
  WriteForwarder& forwarder_;
  const std::uint32_t pin_;
  std::uint32_t supported_ = formats::known_feature_level();
  std::map<NodeId, std::uint32_t> connected_;
  std::optional<raft::LogId> connected_in_;  // The configuration at the latest set_connected().
  bool is_whole_ = true;
  std::map<NodeId, ReportedLevel> member_levels_;
  std::uint64_t revision_ = 0;
  std::string obstacle_;

  // The latest raise that this server has queued.
  struct Raise {
    std::uint32_t level = 0;
    std::uint64_t number = 0;  // Its number in this server's stream.
  };
  Raise queued_;
  // The next three fields are the backoff of advance(): the term in which it applies, the earliest time of the next
  // attempt to raise the level, and the current pause. A new term resets the backoff.
  Term retry_term_{};
  MonoTime retry_at_{};
  std::int64_t retry_pause_us_ = 0;
};

}  // namespace quorate::node
