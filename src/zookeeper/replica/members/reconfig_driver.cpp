#include "zookeeper/replica/members/reconfig_driver.hpp"

#include <utility>
#include <vector>

#include "support/base/limits.hpp"

namespace quorate::replica {
void ReconfigDriver::submit(wire::Command command, Origin&& origin) {
  std::vector<tree::Identity> with_permit(command.credentials.begin(), command.credentials.end());
  with_permit.push_back(single_voter_permit);
  if (node_.changes().allows_single_voter() && wire::credentials_bytes(with_permit) <= limits::credentials_bytes_max) {
    command.credentials = with_permit;
  }
  queue_.enqueue(command, std::move(origin));
}

std::uint32_t ReconfigDriver::level_needed_by(const wire::Command& command) const {
  const std::uint32_t level = node_.state().feature_level();
  const bool needs_more = level < formats::base_feature_level &&
                          machine_.check_reconfig(command, level).status == tree::Status::bad_arguments &&
                          machine_.check_reconfig(command, formats::base_feature_level).status == tree::Status::ok;
  return needs_more ? formats::base_feature_level : 0;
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
