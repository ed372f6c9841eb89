#include "simulation/sim/registers/register_workload.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/history/causal.hpp"
#include "simulation/sim/history/linearizability.hpp"
#include "simulation/sim/history/proposed_order.hpp"
#include "simulation/sim/history/sequential.hpp"

namespace quorate::sim {
namespace {

constexpr std::uint64_t last_call_mark = std::uint64_t{1} << 62U;

}  // namespace

std::unique_ptr<Server> RegisterWorkload::make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                                      std::uint64_t seed) {
  auto server = std::make_unique<RegisterServer>(id, around_, founding, is_founder, seed);
  servers_.push_back(server.get());
  return server;
}

void RegisterWorkload::begin() {
  const Knobs& knobs = around_.knobs;
  around_.judges.tell_of_commits([this](const raft::Entry& entry) { replay_.commit(entry); });
  clients_.push_back(std::make_unique<Clients>(around_, servers_, replay_,
                                               Group{.level = ReadLevel::linearizable,
                                                     .clients = knobs.clients,
                                                     .first_key = 0,
                                                     .keys = knobs.keys,
                                                     .requests_per_second = knobs.requests_per_second},
                                               fork(seed_, 4)));
  if (knobs.weak_clients > 0) {
    clients_.push_back(std::make_unique<Clients>(around_, servers_, replay_,
                                                 Group{.level = ReadLevel::sequential,
                                                       .clients = knobs.weak_clients,
                                                       .first_key = knobs.keys,
                                                       .keys = weak_keys,
                                                       .requests_per_second = knobs.weak_clients,
                                                       .first_mark = std::uint64_t{1} << 40U},
                                                 fork(seed_, 5)));
  }
  for (const auto& group : clients_) {
    group->begin();
  }
}

void RegisterWorkload::stop() {
  for (const auto& group : clients_) {
    group->stop();
  }
}

std::string RegisterWorkload::what_waits() const {
  return std::ranges::any_of(clients_, [](const auto& group) { return group->waiting() > 0; }) ? "clients wait" : "";
}

// Returns the callback that checks the reply to a call made by ask_all(). For a read, `floor` is the log index of the
// oldest state that the read may return.
Reply RegisterWorkload::answer_to(const std::string& call, std::optional<Index> floor) {
  open_.insert(call);
  return [this, call, floor](const Answer& answer) {
    if (answer.kind != Answer::Kind::done) {
      return;
    }
    open_.erase(call);
    const std::string wrong = floor ? replay_.judge_read(0, answer.value, answer.index, *floor, true) : std::string();
    if (around_.judges.checks("I-502") && !wrong.empty()) {
      around_.judges.violate("I-502", wrong);
    }
  };
}

// The mark is odd, so a follower forwards the write. Like the write in ask_all(), this write changes nothing.
void RegisterWorkload::try_write(NodeId at, std::function<void()> on_success) {
  if (RegisterServer& server = *servers_[raw(at) - 1]; server.is_serving()) {
    const std::uint64_t mark = last_call_mark + 2 * probes_++ + 1;
    server.write(RegisterWrite{.mark = mark, .key = 0, .is_compare_and_set = true, .expected = -1, .value = 0},
                 [on_success = std::move(on_success)](const Answer& answer) {
                   if (answer.kind == Answer::Kind::done) {
                     on_success();
                   }
                 });
  }
}

// Sends a read to every member and a write to the leader. The write is a compare-and-set that never matches. It changes
// nothing, so it need not be recorded in the histories.
void RegisterWorkload::ask_all(NodeId leader, const std::vector<NodeId>& members) {
  for (const NodeId id : members) {
    servers_[raw(id) - 1]->read(0, answer_to(fmt::format("a read at server {}", raw(id)), replay_.floor()));
  }
  servers_[raw(leader) - 1]->write(
      RegisterWrite{.mark = last_call_mark, .key = 0, .is_compare_and_set = true, .expected = -1, .value = 0},
      answer_to("a write", std::nullopt));
}

std::vector<std::string> RegisterWorkload::unanswered() const {
  return {open_.begin(), open_.end()};
}

void RegisterWorkload::judge() {
  around_.judges.judge_marks();
  const SearchLimits first{.steps = around_.knobs.search_steps, .seen_bytes = 64U << 20};
  const SearchLimits second{.steps = around_.knobs.second_search_steps, .seen_bytes = 512U << 20};
  const auto decided = [&](const Clients& clients, const auto& check, OrderLaw law) {
    auto found = check(clients.history(), first);
    if (found.verdict == Verdict::gave_up && explains(clients.history(), clients.logged_order(), law)) {
      found.verdict = Verdict::holds;
    }
    return found.verdict == Verdict::gave_up ? check(clients.history(), second) : found;
  };
  const History& strict = clients_.front()->history();
  const Linearizability found = decided(*clients_.front(), check_linearizable, OrderLaw::linearizable);
  judge_history("I-203", found.verdict, describe(strict, found));
  if (clients_.size() > 1 && !around_.judges.violation()) {
    const History& weak = clients_.back()->history();
    const SequentialConsistency sequential = decided(*clients_.back(), check_sequential, OrderLaw::sequential);
    judge_history("CONS-05", sequential.verdict, describe(weak, sequential));
    const CausalConsistency causal = check_causal(weak);
    judge_history("CONS-06", causal.verdict, describe(weak, causal));
    // Note whether any sequential read was stale, which shows that the read levels really differ (READ-02).
    is_weak_stale_ = check_linearizable(weak, first).verdict == Verdict::broken;
  }
}

void RegisterWorkload::judge_history(RuleId invariant, Verdict verdict, const std::string& words) {
  if (around_.judges.checks(invariant, unless("undecided-history", verdict == Verdict::gave_up)) &&
      verdict == Verdict::broken) {
    around_.judges.violate(invariant.name(), words);
  }
  undecided_histories_ += verdict == Verdict::gave_up ? 1U : 0U;
}

void RegisterWorkload::add_to(Report& report) const {
  for (const auto& group : clients_) {
    report.answered += group->answered();
    report.unanswered += group->unanswered();
  }
  report.undecided_histories += undecided_histories_;
  report.goals["weak reads that were stale"] += is_weak_stale_ ? 1U : 0U;
}

}  // namespace quorate::sim
