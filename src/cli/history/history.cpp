// quorate history (H-501).

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <utility>
#include <vector>

#include "base/text.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/history/change_text.hpp"
#include "cli/history/commands.hpp"
#include "cli/history/undo_command.hpp"
#include "cli/past/history_reader.hpp"
#include "history/runs.hpp"

namespace quorate::cli {
namespace {

std::string run_text(const history::Run& run) {
  const zk::Change& change = run.newest;
  if (run.count > 1) {
    return run.is_top_deleted ? fmt::format("deleted {} and {} below it", run.top, counted_znodes(run.count - 1))
                              : fmt::format("deleted {} below {}", counted_znodes(run.count), run.top);
  }
  if (!change.after || !change.before) {
    const zk::ZnodeImage& image = change.after ? *change.after : *change.before;
    const std::string kind =
        image.kind == zk::ZnodeKind::persistent ? "" : fmt::format(" ({})", zk::name_of(image.kind));
    return fmt::format("{} {}{}: {}", zk::name_of(change.type), change.path, kind, short_value(image));
  }
  if (change.type == zk::ChangeType::counter_raised) {
    return fmt::format("raised the counter of {}: {} -> {}", change.path, change.before->counter,
                       change.after->counter);
  }
  if (change.type == zk::ChangeType::data_changed) {
    return fmt::format("set {}: {}", change.path, value_change_text(*change.before, *change.after));
  }
  if (change.before->acl == change.after->acl) {
    const bool is_hidden = change.after->acl.empty() || history::has_hidden_hash(change.after->acl);
    return fmt::format("changed {}: {}", change.path,
                       is_hidden ? "its ACL, in no way that you may see" : "the same ACL again");
  }
  return fmt::format("changed {}: {}", change.path, difference_text(*change.before, *change.after));
}

void print_run(const history::Run& run) {
  const zk::Change& change = run.newest;
  const std::string time = past::time_text(change.time_ms);
  const std::string first = run.first.zxid == change.position.zxid ? "" : hex_id(run.first.zxid) + "..";
  print_line(fmt::format("{}  {}{}  {}  {}", time, first, hex_id(change.position.zxid), history::author_text(change),
                         run_text(run)));
}

// Prints the command that undoes a row's whole action, once for each action (H-510). A row need not show all of it.
class UndoAdvisor {
 public:
  UndoAdvisor(past::HistoryReader& reader, const ConnectionOptions& connection)
      : finder_(reader.pages(), past::HistoryReader::examined_changes_max), connection_(connection) {}

  void advise(const history::Run& run) {
    const zk::Change& change = run.newest;
    const zk::ZnodeImage& image = change.after ? *change.after : *change.before;
    advised_.erase(advised_.upper_bound(change.position.zxid), advised_.end());
    if (change.cause != zk::ChangeCause::request || (run.count == 1 && image.kind == zk::ZnodeKind::ephemeral) ||
        advised_.contains(change.position.zxid)) {
      return;
    }
    // Each search takes a few requests, and most rows that neither delete nor change an ACL stand alone.
    const bool is_likely = !change.after || change.type == zk::ChangeType::acl_changed || change.position.ordinal > 0;
    std::size_t& searches_left = is_likely ? likely_searches_left_ : other_searches_left_;
    const zk::Result<history::Action> action =
        searches_left > 0 ? finder_.find(change.path, change.position.zxid) : zk::error(zk::Code::limit_reached, "");
    searches_left -= searches_left > 0 ? 1 : 0;
    has_given_up_ = has_given_up_ || (!action && !change.after);
    if (action && (!change.after || action->changes > 1)) {
      print_advice(run, *action);
    }
  }

  void finish() const {
    if (has_advised_) {
      remind_of_login("history", connection_);
    }
    if (has_given_up_) {
      (void)flush_stdout();
      report("history", "some deletes have no command to undo them here; list a smaller subtree to get theirs");
    }
  }

 private:
  void print_advice(const history::Run& run, const history::Action& action) {
    const std::string indent(past::time_text(run.newest.time_ms).size() + 2, ' ');
    if (action.changes != run.count) {
      print_line(fmt::format("{}part of {}", indent, action.summary()));
    }
    if (action.may_be_partial) {
      print_line(indent + "warning: the history lacks what came just before or after, so the undo may be incomplete");
    }
    print_line(fmt::format("{}to undo: {}", indent, undo_command(history::scope_of(action), connection_)));
    const std::vector<std::int64_t> zxids = action.zxids();
    advised_.insert(zxids.begin(), zxids.end());
    has_advised_ = true;
  }

  history::ActionFinder finder_;
  const ConnectionOptions& connection_;
  std::set<std::int64_t> advised_;  // The zxids of those actions, as far as rows may still come for them.
  std::size_t likely_searches_left_ = 500;
  std::size_t other_searches_left_ = 20;
  bool has_advised_ = false;
  bool has_given_up_ = false;
};

// Prints the changes that it is given, newest first, as far as the flags select them.
class HistoryPrinter {
 public:
  HistoryPrinter(const znodes::Arguments& arguments, UndoAdvisor& advisor, const past::Point& since,
                 std::optional<std::int64_t> session)
      : arguments_(arguments),
        advisor_(advisor),
        since_(since),
        session_(session),
        lines_left_(arguments.count.value_or(INT64_MAX)) {}

  [[nodiscard]] bool is_done() const { return has_reached_start_ || lines_left_ == 0; }
  [[nodiscard]] bool lacks_authors() const { return lacks_authors_; }

  void add(zk::Change change) {
    has_reached_start_ =
        has_reached_start_ || (since_.zxid ? change.position.zxid <= *since_.zxid : change.time_ms <= since_.time_ms);
    if (is_done()) {
      return;
    }
    lacks_authors_ = lacks_authors_ || (session_ && !change.author);
    if (session_ && (!change.author || change.author->session_id != *session_)) {
      return;
    }
    if (arguments_.json) {
      print_line(change_json(change).finish());
      --lines_left_;
    } else {
      runs_.add(std::move(change));
      print_complete_runs();
    }
  }

  void end_runs() {
    runs_.close_all();
    print_complete_runs();
  }

 private:
  void print_complete_runs() {
    for (std::optional<history::Run> run; lines_left_ > 0 && (run = runs_.take()); --lines_left_) {
      print_run(*run);
      advisor_.advise(*run);
    }
  }

  const znodes::Arguments& arguments_;
  UndoAdvisor& advisor_;
  past::Point since_;
  std::optional<std::int64_t> session_;
  std::int64_t lines_left_;
  history::RunGrouper runs_;
  bool has_reached_start_ = false;
  bool lacks_authors_ = false;
};

// Says what is missing between the page's start and `end`, which is where the listing would stop.
void report_gap(const zk::ChangePage& page, const zk::Position& end, bool is_wanted) {
  (void)flush_stdout();
  if (page.next.zxid > 0) {
    report("history", fmt::format("gap: no server has the changes {}..{}", hex_id(std::max(page.next, end).zxid),
                                  hex_id(page.start.zxid - 1)));
  } else if (is_wanted) {
    report("history", fmt::format("the changes before {} are not kept", hex_id(page.start.zxid)));
  }
}

}  // namespace

zk::Result<void> run_history(zk::Client& client, const znodes::Arguments& arguments) {
  past::HistoryReader reader(client);
  const zk::Result<past::Point> since = reader.place(arguments.from.value_or("0"));
  const zk::Result<std::int64_t> session =
      since ? past::parse_session("--session", arguments.session.value_or("0")) : std::unexpected(since.error());
  const zk::Result<std::int64_t> now = session ? reader.zxid_of({}) : session;
  if (now && since->zxid > *now) {
    return subtree_api::not_reached(*since->zxid, *now);
  }
  if (!now) {
    return std::unexpected(now.error());
  }
  // A quiet znode has no change at which to notice the time, so the search ends at its zxid, if that can be found.
  const zk::Position end{.zxid = (since->zxid ? *since->zxid : reader.zxid_of(*since).value_or(0)) + 1};
  UndoAdvisor advisor(reader, arguments.connection);
  HistoryPrinter printer(arguments, advisor, *since, arguments.session ? std::optional(*session) : std::nullopt);
  zk::ChangeQuery query{
      .recursive = arguments.recursive, .backwards = true, .with_data = true, .from = zk::Position{*now + 1}};
  bool is_incomplete = false;
  while (*query.from > end && !printer.is_done()) {
    zk::Result<zk::ChangePage> page = reader.page(arguments.path, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    for (zk::Change& change : page->changes) {
      printer.add(std::move(change));
    }
    if (page->state == zk::ChangePage::State::not_kept) {
      printer.end_runs();
      report_gap(*page, end, !printer.is_done());
    }
    if (zk::Result<void> flushed = flush_stdout(); !flushed) {
      return flushed;
    }
    is_incomplete = is_incomplete || page->is_incomplete;
    query.from = page->next;
  }
  printer.end_runs();
  advisor.finish();
  if (is_incomplete || printer.lacks_authors()) {
    (void)flush_stdout();
    report("history", "some changes, values or authors are hidden by an ACL or by history.exclude");
  }
  return {};
}

}  // namespace quorate::cli
