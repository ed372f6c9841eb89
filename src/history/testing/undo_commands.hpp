#pragma once

// Runs the logic of `quorate history` and `quorate undo` on a ModelServer. The property test uses the module only
// through this header.

#include <optional>
#include <string>
#include <vector>

#include "history/testing/model_server.hpp"
#include "history/undo/advisor.hpp"
#include "history/undo/undo_search.hpp"

namespace quorate::history::testing {

using Command = UndoScope;

struct Offer {
  // The number of changes that the line of the history listing stands for, or 0 if the command undoes more than that.
  std::size_t changes = 0;
  Command command{};
};

inline constexpr UndoLimits model_limits{.memory_bytes_max = 1U << 30, .changes_max = 1'000'000};

inline PageSource pages_of(const ModelServer& server) {
  return [&server](const std::string& path, const zk::ChangeQuery& query) { return server.page(path, query); };
}

// Returns the undo commands that `history -R` prints for the lines whose newest change has one of `zxids`.
inline std::vector<Offer> list_offers(const ModelServer& server, const std::string& path,
                                      const std::vector<std::int64_t>& zxids) {
  RunGrouper grouper;
  for (zk::ChangeQuery query{.recursive = true, .backwards = true, .from = zk::Position{server.zxid + 1}};
       query.from->zxid > 1;) {
    zk::ChangePage page = server.page(path, query);
    for (zk::Change& change : page.changes) {
      grouper.add(std::move(change));
    }
    query.from = page.next;
  }
  grouper.close_all();
  UndoAdvisor advisor(pages_of(server), model_limits);
  std::vector<Offer> offers;
  while (const std::optional<Run> run = grouper.take()) {
    const std::int64_t zxid = run->newest.position.zxid;
    if (const auto advice = std::ranges::count(zxids, zxid) > 0 ? advisor.advise(*run) : std::nullopt) {
      offers.push_back({.changes = advice->whole.empty() ? run->count : 0, .command = advice->scope});
    }
  }
  return offers;
}

// One run of `quorate undo`.
class UndoRun {
 public:
  UndoRun(const ModelServer& server, const Command& command, bool skips_conflicts)
      : search_(pages_of(server),
                {.scope = command, .on_conflict = skips_conflicts ? OnConflict::skip : OnConflict::stop}, "/zookeeper",
                model_limits) {
    search_.run(server.zxid).value();
    const UndoPlan& plan = search_.plan();
    for (const std::vector<UndoAction>* actions : {&plan.removals, &plan.writes}) {
      for (const UndoAction& each : *actions) {
        if (each.present == nullptr || each.target == nullptr || each.sets_data || each.sets_acl) {
          writes.push_back({std::string(each.path), ModelServer::state_of(each.target)});
        }
      }
    }
    for (const std::vector<UndoNote>* notes : {&plan.conflicts, &plan.left_alone}) {
      for (const UndoNote& note : *notes) {
        reported.emplace_back(note.path);
      }
    }
    ancestors.assign(plan.ancestors.begin(), plan.ancestors.end());
    is_refused = !plan.obstacle.path.empty();
    differing = search_.remainder().total;
  }

  // Call after applying `writes`. Updates `differing`, and returns the commands that reverse the undo.
  std::vector<Command> check(std::int64_t now) {
    const UndoOutcome outcome = search_.check(now).value();
    differing = outcome.remainder.total;
    return outcome.take_back;
  }

  std::vector<ModelServer::Write> writes;
  std::vector<std::string> reported;
  std::vector<std::string> ancestors;
  bool is_refused = false;
  std::size_t differing = 0;

 private:
  UndoSearch search_;
};

}  // namespace quorate::history::testing
