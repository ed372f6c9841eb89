#include "simulation/sim/cluster/state_trace.hpp"

#include <fmt/format.h>
#include <optional>
#include <string>
#include <variant>

#include "simulation/sim/cluster/server.hpp"

namespace quorate::sim {
namespace {

constexpr std::uint64_t traced_entries_max = 16;

std::string traced_log(const raft::Log& log) {
  std::string terms;
  Index start = next(log.last().index);
  while (raw(start) > 1 && raw(log.last().index) - raw(previous(start)) < traced_entries_max) {
    const std::optional<Term> term = log.term_at(previous(start));
    if (!term) {
      break;
    }
    terms.insert(0, std::to_string(raw(*term)) + (terms.empty() ? "" : ","));
    start = previous(start);
  }
  return fmt::format(R"("log":[{}],"log_start":{})", terms, raw(start));
}

}  // namespace

StateTrace::Summary StateTrace::summarize(const Server& server) {
  Summary summary;
  summary.status = !server.is_serving() ? "down" : server.is_paused() ? "paused" : "up";
  if (!server.is_serving()) {
    return summary;
  }
  const raft::Core& core = server.core();
  const auto* leader = std::get_if<raft::Leader>(&core.role_state());
  const auto* candidate = std::get_if<raft::Candidate>(&core.role_state());
  summary.role = leader != nullptr      ? "leader"
                 : candidate == nullptr ? "follower"
                 : candidate->is_pre    ? "pre-candidate"
                                        : "candidate";
  summary.term = core.term();
  summary.vote = core.hard_state().vote;
  summary.last = core.log().last();
  summary.commit = core.commit_index();
  summary.durable = core.durable_index();
  summary.due = leader != nullptr      ? leader->next_heartbeat
                : candidate != nullptr ? candidate->deadline
                                       : std::get<raft::Follower>(core.role_state()).deadline;
  return summary;
}

void StateTrace::observe(Server& server, MonoTime now) {
  const Summary summary = summarize(server);
  Traced& traced = traced_[server.id()];
  if (summary == traced.summary) {
    return;
  }
  if (summary.due != traced.summary.due) {
    traced.timer_set = now;
    traced.timer_deadline = after_us(now, elapsed_us(server.clock().monotonic(now), summary.due));
  }
  traced.summary = summary;
  if (!server.is_serving()) {
    trace_.state(server.id(), R"("status":"down","role":"","timers":[])");
    return;
  }
  // A deadline in the past belongs to a timer that is not running.
  const std::string timer = traced.timer_deadline < traced.timer_set
                                ? ""
                                : fmt::format(R"({{"name":"{}","key":0,"set":{},"deadline":{}}})",
                                              summary.role == "leader" ? "heartbeat" : "election",
                                              raw(traced.timer_set), raw(traced.timer_deadline));
  trace_.state(server.id(),
               fmt::format(R"("status":"{}","role":"{}","term":{},{},"commit":{},"vote":{},"durable":{},"timers":[{}])",
                           summary.status, summary.role, raw(summary.term), traced_log(server.core().log()),
                           raw(summary.commit), raw(summary.vote), raw(summary.durable), timer));
}

}  // namespace quorate::sim
