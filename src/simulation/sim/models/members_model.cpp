#include "simulation/sim/models/members_model.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <ranges>
#include <string_view>
#include <utility>

#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/raft/common/membership.hpp"
#include "replicated_log/raft/common/quorum.hpp"

namespace quorate::sim {
namespace {

using tree::Status;

constexpr std::string_view observer_mark = ":observer;";
constexpr std::string_view line_begin = "server.";
constexpr std::uint64_t groups_key = UINT64_MAX;  // All group and weight lines are kept as one, after the servers.

// Splits `text` at commas, and calls `take` with each piece.
template <class Take>
void for_each_part(std::string_view text, Take take) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(','), text.size());
    take(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

}  // namespace

// Returns the `server.N=...` lines that clients see for this configuration. A member is left out while its Raft role
// differs from the role in its line, as for a future voter that is still catching up as a learner.
MembersModel::Lines MembersModel::lines_of(const raft::Configuration& configuration) {
  Lines lines;
  for (const raft::Member& member : configuration.members) {
    const bool is_observer = member.address.contains(observer_mark);
    if (!member.address.empty() && is_observer == (member.role == raft::MemberRole::learner)) {
      lines[raw(member.id)] = fmt::format("{}{}={}", line_begin, raw(member.id), member.address);
    }
  }
  if (!configuration.groups.empty()) {
    lines[groups_key] = formats::group_lines(configuration.groups).substr(1);
  }
  return lines;
}

MembersModel::Lines MembersModel::lines_in(std::string_view text) {
  Lines lines;
  if (const std::size_t end = text.find('\n'); end != std::string_view::npos) {
    lines[groups_key] = text.substr(end + 1);
    text = text.substr(0, end);
  }
  for_each_part(text, [&lines](std::string_view line) {
    lines[std::stoull(std::string(line.substr(line_begin.size())))] = std::string(line);
  });
  return lines;
}

MembersModel::Lines MembersModel::wanted_by(const wire::ReconfigRequest& request) const {
  if (!is_null(request.new_members)) {
    return lines_in(request.new_members);
  }
  Lines wanted = shown_;
  for_each_part(request.leaving, [&wanted](std::string_view id) { wanted.erase(std::stoull(std::string(id))); });
  for (auto& [id, line] : lines_in(request.joining)) {
    wanted[id] = std::move(line);
  }
  return wanted;
}

// Validates a reconfig request, with the same checks in the same order as ZooKeeper (protocol 12.2). The request's
// syntax is assumed to be valid.
Status MembersModel::ask(const wire::Command& command, const wire::ReconfigRequest& request, Index index) {
  if (change_ || raft::is_joint(configuration_)) {
    return Status::reconfig_in_progress;
  }
  if (request.current_config != -1 && request.current_config != static_cast<std::int64_t>(raw(shown_since_))) {
    return Status::bad_version;
  }
  if (!is_null(request.new_members) && request.new_members.empty()) {
    return Status::marshalling_error;
  }
  Lines wanted = wanted_by(request);
  if (!configuration_.groups.empty() && is_null(request.new_members)) {
    return Status::bad_arguments;
  }
  const auto voters = static_cast<std::size_t>(std::ranges::count_if(
      wanted, [](const auto& each) { return each.first != groups_key && !each.second.contains(observer_mark); }));
  const bool has_permit =
      std::ranges::find(command.credentials, "single-voter", &tree::Identity::id) != command.credentials.end();
  if (voters < (has_permit ? 1U : 2U) || voters > raft::voters_max) {
    return Status::bad_arguments;
  }
  if (std::ranges::find(command.credentials, "super", &tree::Identity::scheme) == command.credentials.end()) {
    return Status::no_auth;
  }
  change_ = Change{.session = command.session, .xid = command.xid, .asked = index, .wanted = std::move(wanted)};
  return Status::ok;
}

MembersModel::Step MembersModel::configure(const raft::Configuration& configuration, Index index) {
  configuration_ = configuration;
  const bool is_joint = raft::is_joint(configuration);
  const Lines next = lines_of(is_joint ? raft::after_joint(configuration) : configuration);
  const Lines known = std::exchange(next_, next);
  const bool is_wanted = !is_joint && change_ && change_->wanted == next;
  Step step;
  if (!is_joint && !next.empty() && (is_wanted || next != shown_)) {
    shown_ = next;
    shown_since_ = index;
    step.text = "";
    for (const std::string& line : std::views::values(shown_)) {
      *step.text += line + "\n";
    }
    *step.text += fmt::format("version={:x}", raw(index));
  }
  // A server may join while a reconfig is pending. If the requested members do not include that server, carrying out
  // the reconfig would remove it permanently. So the reconfig fails instead.
  const bool brings_stranger = change_ && std::ranges::any_of(std::views::keys(next), [&](std::uint64_t id) {
                                 return id != groups_key && !known.contains(id) && !change_->wanted.contains(id);
                               });
  if (is_wanted || brings_stranger) {
    step.end = end(is_wanted ? Status::ok : Status::new_config_no_quorum);
  }
  return step;
}

// the entry that gives up a change counts only if it was appended in the same term in which the leader gave up.
std::optional<MembersModel::End> MembersModel::refuse(const formats::ChangeRefusal& refusal, Term term) {
  const bool is_meant = change_ && refusal.decided == term && refusal.asked == change_->asked;
  return is_meant ? end(Status::new_config_no_quorum) : std::nullopt;
}

std::optional<MembersModel::End> MembersModel::end(Status status) {
  const Change ended = *std::exchange(change_, std::nullopt);
  return End{.session = ended.session, .xid = ended.xid, .status = status};
}

}  // namespace quorate::sim
