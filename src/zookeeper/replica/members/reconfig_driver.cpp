#include "zookeeper/replica/members/reconfig_driver.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>

#include "support/base/limits.hpp"
#include "zookeeper/tree/acl/scheme_ids.hpp"

namespace quorate::replica {
void ReconfigDriver::submit(wire::Command command, Origin&& origin) {
  std::vector<tree::Identity> with_permit(command.credentials.begin(), command.credentials.end());
  with_permit.push_back(single_voter_permit);
  if (node_.changes().allows_single_voter() && wire::credentials_bytes(with_permit) <= limits::credentials_bytes_max) {
    command.credentials = with_permit;
  }
  for (const std::uint32_t level : {formats::local_addresses_level, formats::groups_level}) {
    if (needs_level(command, level)) {
      node_.writes().raise_level(level);  // The raise is queued before the reconfig, so it is applied first.
    }
  }
  queue_.enqueue(command, std::move(origin));
}

// Raising the feature level rules out a downgrade to the previous release. So it is done only for a request that is
// valid at the higher level and invalid without it, and only if the members support that level.
bool ReconfigDriver::needs_level(const wire::Command& command, std::uint32_t level) const {
  if (node_.state().feature_level() >= level || !node_.levels().allows(level) ||
      machine_.check_reconfig(command, level - 1).status != tree::Status::bad_arguments) {
    return false;
  }
  const Reconfiguration change = machine_.check_reconfig(command, level);
  const auto supports_level = [&](const raft::Member& member) {
    const std::optional<std::uint32_t> heard = node_.levels().level_of(member);
    // Two kinds of member need not have reported a level. A member that has never run is checked when it connects. A
    // member that this reconfig removes may be down, and must not block its own removal.
    return member.id == node_.core().self() || raft::is_awaited(member) ||
           (heard ? *heard >= level : !node::has_line(change.servers, raw(member.id)));
  };
  return change.status == tree::Status::ok && std::ranges::all_of(node_.core().configuration().members, supports_level);
}

bool ReconfigDriver::require_levels_for(const Submission& write) {
  // The credential for letAnySaslUserDoX takes effect only from corrections_level on, so try to raise the feature
  // level. If that fails, the write proceeds with the client's other credentials.
  if (node_.state().feature_level() < formats::corrections_level &&
      std::ranges::any_of(write.credentials, tree::is_any_sasl_user_permit) &&
      write.kind == wire::CommandKind::client_request && write.opcode != wire::Opcode::close_session &&
      write.level_needed < formats::corrections_level && node_.levels().require_level(formats::corrections_level)) {
    return true;
  }
  return write.level_needed == 0 || node_.levels().require_level(write.level_needed);
}

void ReconfigDriver::on_applied(const Outcome& outcome, const Origin& origin) {
  const wire::Command& command = outcome.command;
  if (outcome.kind == Outcome::Kind::reconfig_rejected && origin.front != Origin::nobody) {
    audit(audit_event_of(command.session, command.credentials), outcome.status);
  } else if (outcome.kind == Outcome::Kind::reconfig_accepted) {
    node_.changes().on_requested(outcome.change.servers, outcome.change.leaving, outcome.change.is_whole);
    caller_.reset();
    if (origin.front != Origin::nobody) {
      caller_ = {.origin = origin, .xid = command.xid, .who = audit_event_of(command.session, command.credentials)};
    }
  } else if (outcome.kind == Outcome::Kind::change_refused) {
    node_.changes().on_refused();
    answer_caller(outcome);
  } else if (outcome.kind == Outcome::Kind::configuration && node_.state().ended_change() != nullptr) {
    answer_caller(outcome);
  }
}

void ReconfigDriver::answer_caller(const Outcome& outcome) {
  if (const std::optional<Caller> caller = std::exchange(caller_, std::nullopt)) {
    audit(caller->who, outcome.status);
    router_.reply_to_reconfig(outcome, caller->origin, caller->xid);
  }
}

void ReconfigDriver::audit(AuditEvent event, tree::Status status) const {
  if (audit_) {
    event.operation = "reconfig";
    event.znode = tree::members_path;
    event.result = status == tree::Status::ok ? "success" : "failure";
    audit_(event);
  }
}

}  // namespace quorate::replica
