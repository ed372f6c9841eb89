#include "replicated_log/node/members/feature_levels.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <ranges>

namespace quorate::node {

namespace {

bool has_incarnation(const raft::Member& member, const paxos::Incarnation& incarnation) {
  return member.incarnation_high == incarnation.high && member.incarnation_low == incarnation.low;
}

paxos::Incarnation incarnation_in(const raft::Configuration& configuration, NodeId id) {
  const raft::Member* const member = raft::find_member(configuration, id);
  return member == nullptr ? paxos::Incarnation{}
                           : paxos::Incarnation{.high = member->incarnation_high, .low = member->incarnation_low};
}

}  // namespace

FeatureLevels::FeatureLevels(const raft::Core& core, const AppliedState& state, WriteForwarder& forwarder,
                             std::uint32_t pin)
    : core_(core), state_(state), forwarder_(forwarder), pin_(pin) {
  forwarder_.check_raises_with([this](std::uint32_t level) { return may_append_raise(level); });
}

bool FeatureLevels::can_reach(std::uint32_t level) const {
  const auto supports_level = [&](const raft::Member& member) {
    return member.id == core_.self() || raft::is_awaited(member) || level_of(member).value_or(0) >= level;
  };
  return state_.feature_level() >= level ||
         (allows(level) && std::ranges::all_of(core_.configuration().members, supports_level));
}

bool FeatureLevels::require_level(std::uint32_t level) {
  const bool is_supported = can_reach(level);
  if (is_supported && state_.feature_level() < level) {
    forwarder_.raise_level(level);
  }
  refused_level_ = is_supported ? refused_level_ : level;
  return is_supported;
}

void FeatureLevels::set_member_level(NodeId member, std::uint32_t level, std::uint32_t pin) {
  const ReportedLevel report{.server = member,
                             .incarnation = incarnation_in(core_.configuration(), member),
                             .level = level,
                             .pin = pin,
                             .birth = birth_of(member)};
  if (level > 0 && std::exchange(member_levels_[member], report) != report) {
    ++revision_;
  }
}

void FeatureLevels::set_member_birth(NodeId member, std::uint64_t birth) {
  const auto heard = member_levels_.find(member);
  if (heard != member_levels_.end() && std::exchange(heard->second.birth, birth) != birth) {
    ++revision_;
  }
}

std::uint64_t FeatureLevels::birth_of(NodeId member) const {
  const auto heard = member_levels_.find(member);
  const bool is_known =
      heard != member_levels_.end() && heard->second.incarnation == incarnation_in(core_.configuration(), member);
  return is_known ? heard->second.birth : 0;
}

std::vector<ReportedLevel> FeatureLevels::reports() const {
  const auto all = std::views::values(member_levels_);
  return {all.begin(), all.end()};
}

void FeatureLevels::restore(std::span<const ReportedLevel> reports) {
  for (const ReportedLevel& report : reports) {
    member_levels_[report.server] = report;
    ++revision_;
  }
}

std::vector<formats::LevelLimit> FeatureLevels::limits() const {
  const std::uint32_t highest = formats::known_feature_level();
  const auto self = raw(core_.self());
  std::vector<formats::LevelLimit> limits;
  if (!allows(highest)) {
    limits.push_back({.level = pin_, .reason = fmt::format("server {} has maxFeatureLevel={}", self, pin_)});
  }
  for (const raft::Member& member : core_.configuration().members) {
    const std::uint32_t level = level_of(member).value_or(0);
    if (member.id == core_.self() || raft::is_awaited(member) || level >= highest) {
      continue;
    }
    std::string reason = fmt::format("server {} ", raw(member.id));
    if (level == 0) {
      reason += fmt::format("has not reported its level to server {} (start it, or ask another server)", self);
    } else if (member_levels_.at(member.id).pin == level) {
      reason += fmt::format("last reported maxFeatureLevel={}", level);
    } else {
      reason += fmt::format("last ran a release that supports only level {}", level);
    }
    limits.push_back({.level = level, .reason = std::move(reason)});
  }
  return limits;
}

std::optional<std::string> FeatureLevels::take_refusal() {
  const std::uint32_t level = std::exchange(refused_level_, 0);
  if (level == 0 || can_reach(level)) {
    return std::nullopt;
  }
  std::string line = "a request or a setting " + needs_text(level);
  return std::exchange(last_refusal_, line) != line ? std::optional(std::move(line)) : std::nullopt;
}

// A feature level that an earlier incarnation with the same id has announced does not count.
std::optional<std::uint32_t> FeatureLevels::level_of(const raft::Member& member) const {
  const auto heard = member_levels_.find(member.id);
  const bool is_known = heard != member_levels_.end() && has_incarnation(member, heard->second.incarnation);
  return is_known ? std::optional(heard->second.level) : std::nullopt;
}

void FeatureLevels::set_common_level(std::uint32_t level) {
  common_level_ = level;
  common_level_of_ = core_.configuration_id();
}

std::uint32_t FeatureLevels::common_level() const {
  return common_level_of_ == core_.configuration_id() ? common_level_ : 0;
}

// A server of an older release may have joined while the command that raises the feature level was on its way. So the
// leader checks again that all members of its newest configuration support `level`. If a member joined before
// this term and has announced nothing to this leader, the leader relies on the requesting server's check.
bool FeatureLevels::may_append_raise(std::uint32_t level) {
  const raft::Configuration& earlier = changed_in_ == core_.term() ? before_changes_ : state_.configuration();
  const auto supports_level = [&](const raft::Member& member) {
    const std::optional<std::uint32_t> heard = level_of(member);
    return member.id == core_.self() || raft::is_awaited(member) ||
           (heard ? *heard >= level : has_incarnation(member, incarnation_in(earlier, member.id)));
  };
  if (allows(level) &&
      (level <= common_level() || std::ranges::all_of(core_.configuration().members, supports_level))) {
    return true;
  }
  proposed_level_ = {};
  refused_level_ = level;
  return false;
}

void FeatureLevels::tick_as_leader() {
  // A member could be downgraded just after it announced its feature level. It then rejects the entry with an error.
  const std::pair wanted(core_.term(), common_level());
  if (wanted.second > state_.feature_level() && proposed_level_ != wanted && forwarder_.has_room(0)) {
    proposed_level_ = wanted;
    forwarder_.raise_level(wanted.second);
  }
}

void FeatureLevels::on_configuration() {
  if (const Term term = state_.configuration_entry().term; std::exchange(changed_in_, term) != term) {
    before_changes_ = state_.former_configuration();
  }
  // Both configurations count, because a replay applies old ones, and the newest one may be overwritten.
  revision_ += std::erase_if(member_levels_, [this](const auto& each) {
    return raft::find_member(core_.configuration(), each.first) == nullptr &&
           raft::find_member(state_.configuration(), each.first) == nullptr;
  });
}

}  // namespace quorate::node
