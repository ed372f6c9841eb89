#include "replicated_log/storage/opening/decide.hpp"

#include <algorithm>
#include <array>
#include <type_traits>

#include "replicated_log/storage/opening/decision_table.hpp"
#include "support/base/ensure.hpp"

namespace quorate::storage {

namespace {
namespace start_table {

using enum Order;
using enum DirectoryState;
using enum LogState;
using enum Role;
using enum Action;

using decision_table::any;
using decision_table::Cell;
using decision_table::operator|;

struct Row {
  std::size_t number;
  Cell<Order> order;
  Cell<DirectoryState> directory;
  Cell<LogState> log;
  Cell<Role> role;
  Action action;
  Reason reason = Reason::none;
};

constexpr auto staying = rejoin | heal | none;
constexpr auto own = trial | bad_record | over_old_log | restored | no_cluster | in_cluster;
constexpr auto damaged = cuttable | uncuttable;
constexpr auto usable = intact | cuttable | incomplete | accepted;
constexpr auto by_itself = standalone | lone;
constexpr auto fits = sole_voter | member;
constexpr auto no_lines = standalone | unlisted;
constexpr auto no_peers = no_lines | lone;
constexpr auto has_peers = fits | sole_observer;
constexpr auto has_lines = has_peers | lone;

// No two rows overlap, so their order does not matter.
// clang-format off
constexpr auto rows = std::to_array<Row>({
    //   order     directory     log                role                action          reason
    // An order to stay out or to leave applies regardless of the directory's contents.
    { 1, stay_out, any,          any,               any,                refuse,         Reason::kept_out},
    { 2, leave,    any,          any,               any,                leave_cluster},
    // The identity file is missing, belongs to another server, or is damaged.
    { 3, staying,  empty,        any,               any,                create},
    { 4, staying,  other_server, any,               any,                refuse,         Reason::wrong_id},
    { 5, staying,  no_identity,  any,               no_peers,           refuse,         Reason::damaged_file},
    { 6, staying,  no_identity,  any,               has_peers,          resync,         Reason::damaged_file},
    // The server was removed or has diverged, so there is no need to read its log.
    { 7, rejoin,   own,          any,               any,                set_aside},
    { 8, heal,     own,          any,               no_peers,           refuse,         Reason::diverged},
    { 9, heal,     own,          any,               has_peers,          resync,         Reason::diverged},
    // It is not yet known which cluster the directory belongs to.
    {10, none,     bad_record,   any,               no_peers,           refuse,         Reason::damaged_file},
    {11, none,     bad_record,   any,               has_peers,          resync,         Reason::damaged_file},
    {12, none,     over_old_log, any,               any,                refuse,         Reason::old_log},
    {13, none,     restored,     any,               any,                finish_restore},
    {14, none,     no_cluster,   any,               no_lines,           refuse,         Reason::needs_lines},
    {15, none,     no_cluster,   any,               has_lines,          find_cluster},
    // From here on, the log decides. Only peers can make up for entries that may be missing.
    {16, none,     in_cluster,   unread,            any,                read_log},
    {17, none,     in_cluster,   damaged,           no_peers,           refuse,         Reason::damaged_log},
    {18, none,     in_cluster,   uncuttable,        has_peers,          resync,         Reason::damaged_log},
    {19, none,     in_cluster,   incomplete,        no_lines,           refuse,         Reason::damaged_log},
    // These configurations could lead to two clusters. In row 20, the server would commit without the other voters. In
    // row 21, no member is listed as a voter, so the listed voters could bootstrap a cluster of their own.
    {20, none,     in_cluster,   intact | accepted, unlisted,           refuse,         Reason::has_voters},
    {21, none,     in_cluster,   usable,            sole_observer,      refuse,         Reason::must_vote},
    // The server runs.
    {22, none,     in_cluster,   cuttable,          fits,               cut_and_fetch},
    {23, none,     in_cluster,   incomplete,        fits | lone,        resume_repair},
    {24, none,     in_cluster,   accepted,          fits | by_itself,   resume_repair},
    {25, none,     in_cluster,   intact,            sole_voter,         ask_then_start},
    {26, none,     in_cluster,   intact,            member | by_itself, start},
    // A copy never runs as a member, but its log may be the best one. A standalone server has nobody to wait for.
    {27, staying,  copy,         unread,            any,                read_log},
    {28, staying,  copy,         usable | damaged,  any,                settle_copy,    Reason::wrong_id},
    {29, staying,  unproven,     any,               any,                refuse,         Reason::no_data},
    // Nothing of a trial start is worth keeping, and its cluster id would keep the server from joining the others.
    {30, none,     trial,        any,               any,                end_trial},
});
// clang-format on

}  // namespace start_table

Order order_of(const Findings& findings, const StartSettings& settings) {
  if (findings.divergence == Divergence::stop) {
    return Order::stay_out;
  }
  if (settings.is_leaving) {
    return Order::leave;
  }
  if (settings.is_removed) {
    return Order::rejoin;
  }
  return findings.divergence == Divergence::resync ? Order::heal : Order::none;
}

DirectoryState directory_of(const Findings& findings, const StartSettings& settings) {
  if (findings.directory == DirectoryState::empty && settings.is_standalone && !settings.may_be_empty) {
    return DirectoryState::unproven;
  }
  if (findings.is_trial && settings.lists_other_voters) {
    return DirectoryState::trial;
  }
  if (findings.directory == DirectoryState::other_server && !settings.is_standalone && !settings.is_library) {
    return DirectoryState::copy;
  }
  return findings.directory;
}

Role role_of(const Members& members, const StartSettings& settings) {
  if (settings.is_standalone) {
    return members.other_voters.empty() ? Role::standalone : Role::unlisted;
  }
  if (settings.is_library && !settings.lists_others) {
    return Role::lone;
  }
  if (!members.is_self_sole_voter()) {
    return Role::member;
  }
  const bool has_successor =
      std::ranges::find_first_of(members.learners, settings.listed_voters) != members.learners.end();
  if (settings.is_observer && !has_successor) {
    return Role::sole_observer;
  }
  return settings.lists_others ? Role::sole_voter : Role::member;
}

Plan look_up(const Case& found) {
  const std::vector<Plan> plans = matching_rows(found);
  ensure(plans.size() == 1, "exactly one row of the start table matches (R-130)");
  return plans.front();
}

}  // namespace

std::vector<Plan> matching_rows(const Case& found) {
  std::vector<Plan> plans;
  for (const start_table::Row& row : start_table::rows) {
    if (row.order.has(found.order) && row.directory.has(found.directory) && row.log.has(found.log) &&
        row.role.has(found.role)) {
      plans.push_back({.row = row.number, .action = row.action, .reason = row.reason, .role = found.role});
    }
  }
  return plans;
}

Plan decide(const Findings& findings, const StartSettings& settings) {
  Plan plan = look_up({.order = order_of(findings, settings),
                       .directory = directory_of(findings, settings),
                       .log = findings.log,
                       .role = role_of(findings.members, settings)});
  // A lost acknowledgement or vote matters only if another server may have received it. The server lines count too,
  // because the entries that added other voters may be among the lost ones.
  const bool has_others = !findings.members.other_voters.empty() || settings.lists_others;
  plan.is_in_doubt =
      findings.is_torn_after_ceiling || (has_others && (findings.may_lack_last || findings.may_lack_vote));
  return plan;
}

Action action_for_log(const Findings& findings, Role role) {
  return look_up({.order = Order::none, .directory = DirectoryState::in_cluster, .log = findings.log, .role = role})
      .action;
}

Plan plan_before_log(const Findings& findings) {
  return look_up({.order = order_of(findings, {}),
                  .directory = findings.directory,
                  .log = LogState::unread,
                  .role = Role::member});
}

Verdict verdict_on(const Findings& findings) {
  if (action_for_log(findings) != Action::start) {
    return Verdict::stops_start;
  }
  return findings.has_spare_damage ? Verdict::damaged_spares : Verdict::sound;
}

}  // namespace quorate::storage
