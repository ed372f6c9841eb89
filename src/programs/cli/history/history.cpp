// quorate history (H-501).

#include <algorithm>
#include <fmt/format.h>
#include <ranges>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/history/change_text.hpp"
#include "programs/cli/history/commands.hpp"
#include "programs/cli/history/undo_command.hpp"
#include "programs/cli/past/history_reader.hpp"
#include "programs/cli/znodes/subtree.hpp"
#include "support/base/display/visible.hpp"
#include "support/base/text.hpp"
#include "zookeeper/history/entry_reader.hpp"
#include "zookeeper/history/login_text.hpp"
#include "zookeeper/history/undo/offers.hpp"

namespace quorate::cli {
namespace {

// How many changes of an entry are shown without --open.
constexpr std::size_t shown_changes_max = 3;

std::string change_line(const zk::Change& change) {
  const std::string path = visible_name(change.path);
  if (!change.after || !change.before) {
    const zk::ZnodeImage& image = change.after ? *change.after : *change.before;
    const std::string kind =
        image.kind == zk::ZnodeKind::persistent ? "" : fmt::format(" ({})", zk::name_of(image.kind));
    return fmt::format("{} {}{}: {}", zk::name_of(change.type), path, kind, short_value(image));
  }
  if (change.type == zk::ChangeType::counter_raised) {
    return fmt::format("raised the counter of {}: {} -> {}", path, change.before->wide_counter(),
                       change.after->wide_counter());
  }
  if (change.type == zk::ChangeType::data_changed) {
    return fmt::format("set {}: {}", path, value_change_text(*change.before, *change.after));
  }
  if (change.before->acl == change.after->acl) {
    const bool is_hidden = change.after->acl.empty() || history::has_hidden_hash(change.after->acl);
    return fmt::format("changed {}: {}", path,
                       is_hidden ? "its ACL, in no way that you may see" : "the same ACL again");
  }
  return fmt::format("changed {}: {}", path, difference_text(*change.before, *change.after));
}

// Prints an entry with the commands that undo it (H-510).
class EntryPrinter {
 public:
  EntryPrinter(history::EntryReader& reader, const znodes::Arguments& arguments)
      : reader_(reader), arguments_(arguments) {}

  zk::Result<void> print(const history::Entry& entry) {
    const zk::Result<zk::Change> newest = reader_.details_of(entry.last());
    if (!newest) {
      return std::unexpected(newest.error());
    }
    const history::Effect effect = entry.effect();
    const bool is_single = entry.changes.size() == 1;
    const std::int64_t first = entry.first().position.zxid;
    const std::int64_t seconds = (newest->time_ms - entry.first().time_ms) / 1000;
    const std::string time = past::time_text(newest->time_ms);
    const std::string extent =
        seconds > 1 ? fmt::format(", in {} changes over {} s", entry.changes.size(), seconds) : "";
    print_line(fmt::format("{}  {}{}  {}  {}", time, first == newest->position.zxid ? "" : hex_id(first) + "..",
                           hex_id(newest->position.zxid), history::author_text(*newest),
                           is_single ? change_line(*newest)
                                     : fmt::format("{} within {}{}", effect.text(), visible_name(entry.top), extent)));
    indent_.assign(time.size() + 2, ' ');
    if (zk::Result<void> printed = is_single ? zk::Result<void>() : print_changes(entry); !printed) {
      return printed;
    }
    if (!is_single && !arguments_.opens_entries) {
      print_line(indent_ + "to open: " + open_command(history::scope_of(entry), arguments_.connection));
    }
    if (entry.may_be_partial) {
      print_line(indent_ + "warning: a gap or a limit hides what came just before, so the undo may be incomplete");
    }
    const history::Offers offers = history::offers_for(entry, effect);
    offer(arguments_.opens_entries && !is_single ? "to undo the whole entry" : "to undo", offers.undo);
    offer("to only restore what it deleted", offers.restore);
    return flush_stdout();
  }

  [[nodiscard]] bool has_offered() const { return has_offered_; }

 private:
  zk::Result<void> print_changes(const history::Entry& entry) {
    std::size_t shown = 0;
    for (const history::Footprint* change : std::views::reverse(entry.changes)) {
      if (!change->is_wanted || (shown == shown_changes_max && !arguments_.opens_entries)) {
        continue;
      }
      const zk::Result<zk::Change> details = reader_.details_of(*change);
      if (!details) {
        return std::unexpected(details.error());
      }
      ++shown;
      print_line(fmt::format("{}  {}  {}", indent_, hex_id(change->position.zxid), change_line(*details)));
      if (arguments_.opens_entries) {
        offer(details->before && details->after ? "    to undo" : "    to undo, with its subtree",
              history::offer_for_part(entry, *change));
      }
    }
    if (shown < entry.changes.size()) {
      print_line(
          fmt::format("{}  ... and {}", indent_, history::counted_things(entry.changes.size() - shown, "more change")));
    }
    return {};
  }

  void offer(std::string_view label, const std::optional<history::UndoScope>& scope) {
    if (scope) {
      print_line(fmt::format("{}{}: {}", indent_, label, undo_command(*scope, arguments_.connection)));
      has_offered_ = true;
    }
  }

  history::EntryReader& reader_;
  const znodes::Arguments& arguments_;
  std::string indent_;
  bool has_offered_ = false;
};

// Reports the changes that are missing between the page's start and the beginning of the listing.
void report_gap(const past::HistoryReader& reader, const zk::ChangePage& page, const history::Listing& listing) {
  (void)flush_stdout();
  const std::string unasked = reader.unasked();
  const std::string rest = unasked.empty() ? "" : unasked + "; if they are running, name them with --server";
  if (page.next.zxid > 0) {
    report("history",
           fmt::format("gap: {} the changes {}..{}{}", rest.empty() ? "no server has" : "the history here lacks",
                       hex_id(std::max(page.next.zxid, listing.range.after + 1)), hex_id(page.start.zxid - 1), rest));
  } else {
    report("history", fmt::format("the changes before {} are not kept{}{}", hex_id(page.start.zxid),
                                  rest.empty() ? "" : " here", rest));
  }
}

zk::Result<history::Listing> listing_from(const znodes::Arguments& arguments, past::HistoryReader& reader) {
  const std::optional<zk::ChangeType> kind = history::parse_kind(arguments.only.value_or(""));
  if (arguments.only && !kind) {
    return zk::error(zk::Code::bad_arguments, "--kind takes creates, deletes, values or acls");
  }
  if (arguments.author == "") {
    return zk::error(zk::Code::bad_arguments, "--author takes a login or an IP address");
  }
  // The id 0 stands for the servers themselves.
  const bool is_servers = arguments.session == "0" || arguments.session == "0x0";
  const zk::Result<history::Session> session = session_flag(is_servers ? std::nullopt : arguments.session);
  const zk::Result<past::Point> since =
      session ? reader.place(arguments.from.value_or("0")) : std::unexpected(session.error());
  zk::Result<std::int64_t> after = since ? reader.zxid_of(*since) : std::unexpected(since.error());
  if (since && !after && after.error().code == zk::Code::history_gap) {
    const zk::Result<zk::Position> in_gap = history::position_at(reader.pages(), since->time_ms);
    after = in_gap ? zk::Result<std::int64_t>(in_gap->zxid - 1) : std::unexpected(in_gap.error());
  }
  const zk::Result<std::int64_t> through = after ? reader.find_point(arguments.through.value_or("now")) : after;
  if (!through) {
    return std::unexpected(through.error());
  }
  if (*through < *after) {
    return zk::error(zk::Code::bad_arguments, "--until is before --since");
  }
  return history::Listing{.path = arguments.path,
                          .is_recursive = arguments.recursive,
                          .range = {.after = *after, .through = *through},
                          .session = *session,
                          .author = is_servers ? "the server" : arguments.author.value_or(""),
                          .kind = kind};
}

// This and print_entries() return whether something is hidden.
zk::Result<bool> print_json_changes(past::HistoryReader& reader, const history::Listing& listing, std::int64_t count) {
  zk::ChangeQuery query{.recursive = listing.is_recursive,
                        .backwards = true,
                        .with_data = true,
                        .from = zk::Position{listing.range.through + 1},
                        .with_tokens = true};
  bool is_incomplete = false;
  while (*query.from > zk::Position{listing.range.after + 1} && count > 0) {
    const zk::Result<zk::ChangePage> page = reader.page(listing.path, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    for (const zk::Change& change : page->changes) {
      if (change.position.zxid <= listing.range.after || count == 0) {
        break;
      }
      is_incomplete = is_incomplete || listing.lacks_author_of(change);
      if (listing.matches(change)) {
        print_line(change_json(change).finish());
        --count;
      }
    }
    if (page->state == zk::ChangePage::State::not_kept) {
      report_gap(reader, *page, listing);
    }
    if (const zk::Result<void> flushed = flush_stdout(); !flushed) {
      return std::unexpected(flushed.error());
    }
    is_incomplete = is_incomplete || page->is_incomplete;
    query.from = page->next;
  }
  return is_incomplete;
}

zk::Result<bool> print_entries(past::HistoryReader& reader, const history::Listing& listing,
                               const znodes::Arguments& arguments) {
  history::EntryReader entries(reader.pages(), listing,
                               {.memory_bytes_max = past::HistoryReader::memory_bytes_max / 4,
                                .on_gap = [&](const zk::ChangePage& gap) { report_gap(reader, gap, listing); }});
  EntryPrinter printer(entries, arguments);
  for (std::int64_t left = arguments.count.value_or(INT64_MAX); left > 0; --left) {
    const zk::Result<const history::Entry*> entry = entries.next();
    if (entry && *entry == nullptr) {
      break;
    }
    const zk::Result<void> printed = entry ? printer.print(**entry) : std::unexpected(entry.error());
    if (!printed && entry && printed.error().code == zk::Code::history_gap) {
      report("history", printed.error().message);  // It has expired during the listing.
    } else if (!printed) {
      return std::unexpected(printed.error());
    }
  }
  if (printer.has_offered()) {
    remind_of_login("history", arguments.connection);
  }
  return entries.is_incomplete();
}

}  // namespace

zk::Result<void> run_history(zk::Client& client, const znodes::Arguments& arguments) {
  past::HistoryReader reader(client);
  const zk::Result<history::Listing> listing = listing_from(arguments, reader);
  if (!listing) {
    return std::unexpected(listing.error());
  }
  const zk::Result<bool> is_incomplete = arguments.json
                                             ? print_json_changes(reader, *listing, arguments.count.value_or(INT64_MAX))
                                             : print_entries(reader, *listing, arguments);
  if (is_incomplete.value_or(false)) {
    (void)flush_stdout();
    report("history",
           "some changes, values or authors are hidden by an ACL, history.exclude or history.showRemovedTo; "
           "an operator's --auth, or the server's loopback address, may show more");
  }
  return znodes::outcome_of(is_incomplete);
}

}  // namespace quorate::cli
