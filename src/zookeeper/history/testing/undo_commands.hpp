#pragma once

// Runs the logic of `quorate history` and `quorate undo` on a ModelServer. The property test uses the module only
// through this header.

#include <optional>
#include <ranges>
#include <string>
#include <vector>

#include "zookeeper/history/entry_reader.hpp"
#include "zookeeper/history/testing/model_server.hpp"
#include "zookeeper/history/undo/offers.hpp"
#include "zookeeper/history/undo/undo_search.hpp"

namespace quorate::history::testing {

using Command = UndoScope;

// An entry of a listing, with the commands that are printed for it.
struct Line {
  std::int64_t first = 0;
  std::int64_t last = 0;
  Effect effect{};
  Offers offers{};
  std::vector<Command> parts{};  // Newest first.
  bool may_be_partial = false;
};

inline constexpr UndoLimits model_limits{.memory_bytes_max = 1U << 30, .changes_max = 1'000'000};

inline PageSource pages_of(const ModelServer& server) {
  return [&server](const std::string& path, const zk::ChangeQuery& query) { return server.page(path, query); };
}

// `quorate history`. An empty range stands for the whole history.
inline std::vector<Line> list_lines(const ModelServer& server, Listing listing,
                                    std::size_t memory_bytes_max = model_limits.memory_bytes_max) {
  listing.range.through = listing.range.through == 0 ? server.zxid : listing.range.through;
  EntryReader reader(pages_of(server), listing, {.memory_bytes_max = memory_bytes_max});
  std::vector<Line> lines;
  while (const Entry* entry = reader.next().value()) {
    lines.push_back({.first = entry->first().position.zxid,
                     .last = entry->last().position.zxid,
                     .effect = entry->effect(),
                     .offers = offers_for(*entry, entry->effect()),
                     .may_be_partial = entry->may_be_partial});
    for (const Footprint* change : std::views::reverse(entry->changes)) {
      if (const std::optional<Command> part = offer_for_part(*entry, *change)) {
        lines.back().parts.push_back(*part);
      }
    }
  }
  return lines;
}

// One run of `quorate undo`.
class UndoRun {
 public:
  UndoRun(const ModelServer& server, const UndoRequest& request, UndoLimits limits = model_limits)
      : search_(source_of(server), as_printed(request), limits) {
    search_.run(server.zxid).value();
    const UndoPlan& plan = search_.plan();
    for (const std::vector<UndoAction>* actions : {&plan.removals, &plan.writes}) {
      for (const UndoAction& each : *actions) {
        if (each.sets_data && each.sets_acl) {  // These are two requests.
          writes.push_back({std::string(each.path), ModelServer::state_of(each.target)});
          writes.back().state->data = each.present->data;
        }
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

  [[nodiscard]] const UndoSearch& search() const { return search_; }

  std::vector<ModelServer::Write> writes;
  std::vector<std::string> reported;
  std::vector<std::string> ancestors;
  bool is_refused = false;
  std::size_t differing = 0;

 private:
  static UndoSource source_of(const ModelServer& server) {
    const auto count_children = [&server](const std::string& path) {
      return static_cast<std::int32_t>(std::ranges::count(server.subtree(path), path, ModelServer::parent));
    };
    return {.pages = pages_of(server), .count_children = count_children};
  }
  // A printed command has either the id or the token.
  static UndoRequest as_printed(UndoRequest request) {
    request.scope.session = Session::parse(request.scope.session.text()).value_or(Session());
    return request;
  }

  UndoSearch search_;
};

}  // namespace quorate::history::testing
