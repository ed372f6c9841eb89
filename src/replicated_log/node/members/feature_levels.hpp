#pragma once

// FeatureLevels decides when the cluster's feature level is raised. A raise is a command in the log. It is
// appended only if every member is known to support the new level, so servers of two releases can run together.
// A member that is away counts with the level that it last reported, also across restarts of this server.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/level_limit.hpp"
#include "replicated_log/node/common/reported_level.hpp"
#include "replicated_log/node/writes/write_forwarder.hpp"

namespace quorate::node {

class FeatureLevels {
 public:
  FeatureLevels(const raft::Core& core, const AppliedState& state, WriteForwarder& forwarder, std::uint32_t pin);
  FeatureLevels(const FeatureLevels&) = delete;
  FeatureLevels& operator=(const FeatureLevels&) = delete;

  // This server's maxFeatureLevel, or 0. The pins of the others are part of the levels that they announce.
  [[nodiscard]] std::uint32_t pin() const { return pin_; }
  // Whether this server's own pin allows `level`.
  [[nodiscard]] bool allows(std::uint32_t level) const { return pin_ == 0 || level <= pin_; }
  // Whether require_level() would return true.
  [[nodiscard]] bool can_reach(std::uint32_t level) const;
  // Makes sure that the feature level `level` is in force when this server's next write is applied, by queueing a
  // command that raises the level if needed. Returns false if some member is not known to support that level.
  [[nodiscard]] bool require_level(std::uint32_t level);
  // Sets the highest feature level that all members support, or 0 if a member is disconnected. A leader raises the
  // cluster's feature level to this value, unless the configuration changes first.
  void set_common_level(std::uint32_t level);
  // Records the highest feature level that a member supports, as announced when it connected. 0 is ignored.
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
  // Returns one item for each member, including this server, that rules out a level of this release.
  [[nodiscard]] std::vector<formats::LevelLimit> limits() const;
  // limits() stays the same as long as this does.
  using Basis = std::pair<std::uint64_t, raft::LogId>;
  [[nodiscard]] Basis basis() const { return {revision_, core_.configuration_id()}; }
  // Completes a sentence that begins with what cannot be done without `level`, and names the members in the way.
  [[nodiscard]] std::string needs_text(std::uint32_t level) const { return formats::needs_level_text(level, limits()); }
  // Returns a line for the log if a raise was refused since the last call, unless it has just returned the same line.
  [[nodiscard]] std::optional<std::string> take_refusal();
  // Returns the feature level that this incarnation of the member has announced, if any.
  [[nodiscard]] std::optional<std::uint32_t> level_of(const raft::Member& member) const;
  // Call it on each tick of a leader that has applied an entry of its term.
  void tick_as_leader();
  // Call it when a configuration has been applied.
  void on_configuration();

 private:
  [[nodiscard]] std::uint32_t common_level() const;
  [[nodiscard]] bool may_append_raise(std::uint32_t level);

  const raft::Core& core_;
  const AppliedState& state_;
  WriteForwarder& forwarder_;
  const std::uint32_t pin_;
  std::uint32_t common_level_ = 0;
  raft::LogId common_level_of_;  // The configuration that `common_level_` applies to.
  // The term and feature level of the last proposed raise, kept to avoid proposing it twice.
  std::pair<Term, std::uint32_t> proposed_level_{};
  std::map<NodeId, ReportedLevel> member_levels_;
  std::uint64_t revision_ = 0;
  std::uint32_t refused_level_ = 0;  // The level of the latest refusal that take_refusal() has not seen, or 0.
  std::string last_refusal_;
  // `changed_in_` is the term of the latest applied configuration entry. `before_changes_` is the configuration that
  // was in force before the first change in that term.
  raft::Configuration before_changes_;
  Term changed_in_{};
};

}  // namespace quorate::node
