// The named scopes of the exhaustive search.

#include <algorithm>
#include <iterator>

#include "simulation/sim/search/explore.hpp"

namespace quorate::sim {
namespace {

const std::vector<NodeId>& first_two() {
  static const std::vector<NodeId> ids = {NodeId{1}, NodeId{2}};
  return ids;
}

std::vector<Scope> elections() {
  const Scope votes = {.name = "votes",
                       .words = "one term of elections, three time-outs, one crash",
                       .term_max = Term{1},
                       .time_outs = 3,
                       .crashes = 1,
                       .has_pre_vote = false,
                       .has_heartbeats = false,
                       .is_symmetric = true};
  Scope lying_disk = votes;
  lying_disk.name = "lying-disk";
  lying_disk.words = "votes, with a crash that takes a durable vote back: has to be found";
  lying_disk.disk_lies = true;
  Scope pre_votes = votes;
  pre_votes.name = "pre-votes";
  pre_votes.words = "one term of elections with pre-votes, two time-outs, one crash";
  pre_votes.time_outs = 2;
  pre_votes.has_pre_vote = true;
  Scope two_terms = votes;
  two_terms.name = "elections";
  two_terms.words = "two terms of elections, three time-outs, one crash";
  two_terms.term_max = Term{2};
  return {votes, lying_disk, pre_votes, two_terms};
}

std::vector<Scope> replication() {
  const Scope pipeline = {.name = "pipeline",
                          .words = "one leader, two proposals, every write a step of its own",
                          .has_leader = true,
                          .proposals = 2,
                          .has_step_down = false,
                          .has_heartbeats = false};
  Scope crash = pipeline;
  crash.name = "replication";
  crash.words = "one leader, two proposals, one crash, every write a step of its own";
  crash.crashes = 1;
  Scope heartbeats = pipeline;
  heartbeats.name = "heartbeats";
  heartbeats.words = "one leader with heartbeats, two proposals, lost quorums";
  heartbeats.has_heartbeats = true;
  heartbeats.has_step_down = true;
  heartbeats.disk_is_instant = true;
  Scope figure_8 = pipeline;
  figure_8.name = "figure-8";
  figure_8.words = "from a leader of term 1 on: two more elections, two proposals";
  figure_8.term_max = Term{3};
  figure_8.time_outs = 2;
  figure_8.has_pre_vote = false;
  figure_8.disk_is_instant = true;
  return {pipeline, crash, heartbeats, figure_8};
}

std::vector<Scope> changes() {
  const Scope removal = {.name = "removal",
                         .words = "one leader, voter 3 is removed, one proposal, two time-outs",
                         .has_leader = true,
                         .term_max = Term{2},
                         .time_outs = 2,
                         .proposals = 1,
                         .changes = 1,
                         .targets = {first_two()},
                         .has_pre_vote = false,
                         .has_step_down = false,
                         .has_heartbeats = false,
                         .disk_is_instant = true};
  Scope addition = removal;
  addition.name = "addition";
  addition.words = "voters 1 and 2, server 3 becomes one, one proposal, one time-out, one refusal";
  addition.founders = first_two();
  addition.time_outs = 1;
  addition.refusals = 1;
  addition.targets = {{NodeId{1}, NodeId{2}, NodeId{3}}};
  Scope replacement = addition;
  replacement.name = "replacement";
  replacement.words = "voters 1 and 2 become 1 and 3 by way of joint consensus, the same";
  replacement.targets = {{NodeId{1}, NodeId{3}}};
  const Scope whole = {.name = "whole",
                       .words = "two terms of elections, two proposals, one crash, one change of the members",
                       .term_max = Term{2},
                       .time_outs = 3,
                       .proposals = 2,
                       .crashes = 1,
                       .changes = 1,
                       .targets = {first_two()}};
  return {removal, addition, replacement, whole};
}

std::vector<Scope> damage() {
  const Scope lost_end = {.name = "lost-end",
                          .words = "one leader, one proposal, one log loses its end, one time-out",
                          .has_leader = true,
                          .term_max = Term{3},
                          .time_outs = 1,
                          .proposals = 1,
                          .damages = 1,
                          .has_pre_vote = false,
                          .has_step_down = false,
                          .has_heartbeats = false,
                          .disk_is_instant = true};
  Scope timeout = lost_end;
  timeout.name = "doubt-timeout";
  timeout.words = "lost-end, with a timeout that ends the doubt: has to be found";
  timeout.term_max = Term{2000};  // With this bug a server skips a thousand terms, so the limit must be high.
  timeout.time_outs = 3;
  timeout.trusts_timeout = true;
  Scope elections = lost_end;
  elections.name = "lost-end-elections";
  elections.words = "lost-end, with two more elections";
  elections.term_max = Term{4};
  elections.time_outs = 2;
  Scope two = lost_end;
  two.name = "two-lost-ends";
  two.words = "lost-end, with damage twice, to one log or two";
  two.term_max = Term{4};
  two.damages = 2;
  return {lost_end, timeout, elections, two};
}

// R-321 lets a follower commit early only under several conditions. For each condition, this list has the smallest
// scope that exercises it.
std::vector<Scope> early_commits() {
  const Scope early = {.name = "early-commit",
                       .words = "followers commit early; one leader, two proposals, one crash",
                       .has_leader = true,
                       .proposals = 2,
                       .crashes = 1,
                       .has_pre_vote = false,
                       .has_step_down = false,
                       .has_heartbeats = false,
                       .has_early_commit = true};
  const auto variant = [&early](std::string_view name, std::string_view words) {
    Scope scope = early;
    scope.name = name;
    scope.words = words;
    scope.proposals = 1;
    scope.crashes = 0;
    return scope;
  };
  Scope elections = variant("early-elections", "early commits; one proposal, one more election");
  elections.term_max = Term{2};
  elections.time_outs = 1;
  Scope five = variant("early-five", "no early commits among five voters on fast links");
  five.founders = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}};
  Scope observer = variant("early-observer", "early commits; server 3 is an observer");
  observer.founders = {NodeId{1}, NodeId{2}, NodeId{4}};
  observer.observers = {NodeId{3}};
  Scope change = observer;
  change.name = "early-change";
  change.words = "early commits while voters 1 2 4 become 1 2 3, and one more election";
  change.changes = 1;
  change.targets = {{NodeId{1}, NodeId{2}, NodeId{3}}};
  change.term_max = Term{2};
  change.time_outs = 1;
  change.refusals = 1;
  change.disk_is_instant = true;
  Scope leases = variant("early-leases", "no early commits while leases are on");
  leases.has_leases = true;
  Scope doubt = variant("early-doubt", "early commits; one proposal, one log loses its end");
  doubt.term_max = Term{2};
  doubt.damages = 1;
  doubt.refusals = 2;
  doubt.disk_is_instant = true;
  Scope doubt_election = doubt;
  doubt_election.name = "early-doubt-election";
  doubt_election.words = "early-doubt, with an election";
  doubt_election.term_max = Term{3};
  doubt_election.time_outs = 1;
  return {early, elections, five, observer, change, leases, doubt, doubt_election};
}

// In these scopes the leader and one follower are no quorum, except in `reads-three`.
std::vector<Scope> shortcuts() {
  const Scope commit = {.name = "voter-commit",
                        .words = "three of five voters acknowledge to each other; one proposal, one crash",
                        .founders = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}},
                        .has_leader = true,
                        .proposals = 1,
                        .crashes = 1,
                        .has_pre_vote = false,
                        .has_step_down = false,
                        .has_heartbeats = false,
                        .has_early_commit = true,
                        .has_slow_links = true};
  const auto variant = [](Scope scope, std::string_view name, std::string_view words) {
    scope.name = name;
    scope.words = words;
    scope.crashes = 0;
    return scope;
  };
  Scope elections = variant(commit, "voter-elections", "server 3 is a quorum alone; one proposal, one more election");
  elections.founders.resize(3);
  elections.heavy = NodeId{3};
  elections.term_max = Term{2};
  elections.time_outs = 1;
  Scope doubt = variant(commit, "voter-doubt", "four voters; one proposal, one log loses its end");
  doubt.founders.resize(4);
  doubt.term_max = Term{2};
  doubt.damages = 1;
  doubt.refusals = 2;
  doubt.disk_is_instant = true;
  Scope five = variant(commit, "reads-five", "three of five voters; one proposal, two reads at a follower");
  five.reads = 2;
  five.disk_is_instant = true;
  Scope deposed = variant(elections, "reads-deposed", "voter-elections, with two reads at a follower");
  deposed.reads = 2;
  deposed.disk_is_instant = true;
  Scope three = variant(deposed, "reads-three", "three voters; one proposal, one more election, two reads");
  three.heavy = NodeId{};
  return {commit, elections, doubt, five, deposed, three};
}

std::vector<Scope> all() {
  std::vector<Scope> known = elections();
  std::ranges::move(replication(), std::back_inserter(known));
  std::ranges::move(changes(), std::back_inserter(known));
  std::ranges::move(damage(), std::back_inserter(known));
  std::ranges::move(early_commits(), std::back_inserter(known));
  std::ranges::move(shortcuts(), std::back_inserter(known));
  return known;
}

}  // namespace

std::span<const Scope> scopes() {
  static const std::vector<Scope> known = all();
  return known;
}

const Scope* find_scope(std::string_view name) {
  const auto found = std::ranges::find(scopes(), name, &Scope::name);
  return found == scopes().end() ? nullptr : &*found;
}

}  // namespace quorate::sim
