// quorate watch with --from or --data (H-604).

#include <fmt/format.h>
#include <quorate/feed.hpp>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/history/change_text.hpp"
#include "programs/cli/history/commands.hpp"
#include "programs/cli/past/history_reader.hpp"
#include "programs/cli/znodes/notation.hpp"
#include "support/base/text.hpp"

namespace quorate::cli {
namespace {

// Prints the "resync" line, which says that events may be missing, in the same form as a plain watch.
zk::Result<void> print_resync(const znodes::Arguments& arguments) {
  print_line(arguments.json ? json_line().field("type", "resync").field("path", arguments.path).finish()
                            : "resync " + name_for_stdout(arguments.path));
  return flush_stdout();
}

void print_followed(const znodes::Arguments& arguments, const zk::Change& change) {
  const bool has_value = change.after && change.after->has_data &&
                         (change.type == zk::ChangeType::created || change.type == zk::ChangeType::data_changed);
  print_line(arguments.json
                 ? change_json(change).finish()
                 : fmt::format("{} {} {}{}", hex_id(change.position.zxid), zk::name_of(change.type),
                               name_for_stdout(change.path),
                               has_value ? " " + znodes::value_text(change.after->data, change.after->is_null) : ""));
}

zk::Result<void> print_changes(const znodes::Arguments& arguments, const std::vector<zk::Change>& changes,
                               bool warns_of_hidden, std::int64_t& left) {
  if (warns_of_hidden) {
    report("watch", "some changes or values are hidden by an ACL, history.exclude or history.showRemovedTo");
  }
  for (std::size_t at = 0; at < changes.size() && left > 0; ++at, --left) {
    print_followed(arguments, changes[at]);
  }
  return flush_stdout();
}

// Prints changes until `left` is 0 or the feed fails. After a failure, `options.from` is the position to resume from.
zk::Result<void> print_feed(zk::Client& client, const znodes::Arguments& arguments, zk::FeedOptions& options,
                            std::int64_t& left) {
  zk::ChangeFeed feed(client, arguments.path, options);
  for (bool has_warned = false; left > 0;) {
    const zk::Result<zk::ChangeBatch> batch = feed.next(zk::forever);
    if (!batch) {
      options.from = feed.position();
      return std::unexpected(batch.error());
    }
    const bool warns = batch->is_incomplete && !std::exchange(has_warned, true);
    if (zk::Result<void> flushed = print_changes(arguments, batch->changes, warns, left); !flushed) {
      return flushed;
    }
  }
  return {};
}

}  // namespace

zk::Result<void> run_follow(zk::Client& client, const znodes::Arguments& arguments) {
  if (!arguments.from && !arguments.with_data) {
    return znodes::run_watch(client, arguments);
  }
  past::HistoryReader reader(client);
  const zk::Result<past::Point> point = reader.place(arguments.from.value_or("now"));
  const zk::Result<std::int64_t> start = point ? reader.zxid_of(*point) : std::unexpected(point.error());
  zk::FeedOptions options{.recursive = arguments.recursive,
                          .with_data = arguments.with_data,
                          .from = start ? std::optional(zk::Position{*start + 1}) : std::nullopt,
                          .time_ms = point.value_or(past::Point{}).time_ms};
  std::int64_t left = arguments.count.value_or(INT64_MAX);
  zk::Result<void> result = start ? zk::Result<void>() : std::unexpected(start.error());
  if (start) {
    report("watch", "watching " + arguments.path);
    result = print_feed(client, arguments, options, left);
  }
  bool has_warned = false;
  while (point && !result && result.error().code == zk::Code::history_gap) {
    const zk::Result<zk::ChangePage> gap = reader.page(arguments.path, {.recursive = options.recursive,
                                                                        .with_data = options.with_data,
                                                                        .from = options.from,
                                                                        .time_ms = options.time_ms});
    if (!gap) {
      return std::unexpected(gap.error());
    }
    // The feed knows only the servers that the user has named. Another member may have the changes.
    if (gap->state == zk::ChangePage::State::not_kept) {
      report("watch", "changes are missing: " + result.error().message + reader.unasked());
      result = print_resync(arguments);
    } else {
      result = print_changes(arguments, gap->changes, gap->is_incomplete && !std::exchange(has_warned, true), left);
    }
    options.from = gap->next;
    if (result) {
      result = print_feed(client, arguments, options, left);
    }
  }
  if (result || result.error().code != zk::Code::unimplemented) {
    return result;
  }
  report("watch", result.error().message + "; a plain watch is used, which can miss changes");
  znodes::Arguments plain = arguments;
  plain.count = arguments.count ? std::optional(left) : std::nullopt;
  result = arguments.from ? print_resync(arguments) : zk::Result<void>();
  return result ? znodes::run_watch(client, plain) : result;
}

}  // namespace quorate::cli
