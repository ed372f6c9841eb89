// quorate history (H-501).

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/text.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/history/change_text.hpp"
#include "cli/history/commands.hpp"
#include "cli/history/undo_command.hpp"
#include "cli/past/history_reader.hpp"
#include "history/undo/advisor.hpp"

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

// Prints the command that undoes a line of the listing (H-510).
class AdvicePrinter {
 public:
  AdvicePrinter(past::HistoryReader& reader, const ConnectionOptions& connection)
      : advisor_(reader.pages(), {.memory_bytes_max = past::HistoryReader::memory_bytes_max,
                                  .changes_max = past::HistoryReader::examined_changes_max}),
        connection_(connection) {}

  void advise(const history::Run& run) {
    const std::optional<history::UndoAdvisor::Advice> advice = advisor_.advise(run);
    if (!advice) {
      return;
    }
    const std::string indent(past::time_text(run.newest.time_ms).size() + 2, ' ');
    if (!advice->whole.empty()) {
      print_line(fmt::format("{}part of {}", indent, advice->whole));
    }
    if (advice->may_be_partial) {
      print_line(indent + "warning: the history lacks what came just before or after, so the undo may be incomplete");
    }
    print_line(fmt::format("{}to undo: {}", indent, undo_command(advice->scope, connection_)));
    has_advised_ = true;
  }

  void finish() const {
    if (has_advised_) {
      remind_of_login("history", connection_);
    }
  }

 private:
  history::UndoAdvisor advisor_;
  const ConnectionOptions& connection_;
  bool has_advised_ = false;
};

// Prints the changes that match --since, --session and --count. They must be added newest first.
class HistoryPrinter {
 public:
  HistoryPrinter(const znodes::Arguments& arguments, AdvicePrinter& advisor, const past::Point& since,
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
  AdvicePrinter& advisor_;
  past::Point since_;
  std::optional<std::int64_t> session_;
  std::int64_t lines_left_;
  history::RunGrouper runs_;
  bool has_reached_start_ = false;
  bool lacks_authors_ = false;
};

// Reports the changes that are missing between the page's start and `end`, the oldest position to list.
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
  // Convert a --since time to the zxid at which the backward search can stop. Without that zxid, the search continues
  // until it finds a change older than --since, which is slow for a znode that rarely changes.
  const zk::Position end{.zxid = (since->zxid ? *since->zxid : reader.zxid_of(*since).value_or(0)) + 1};
  AdvicePrinter advisor(reader, arguments.connection);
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
