#include "zookeeper/http_api/reads/history_call.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/history/login_text.hpp"
#include "zookeeper/history/undo/offers.hpp"
#include "zookeeper/http_api/reads/history_json.hpp"
#include "zookeeper/http_api/reads/undo_planner.hpp"

namespace quorate::http_api {
namespace {

constexpr std::int64_t listing_ms_max = 5000;
constexpr std::size_t listing_memory_bytes_max = 128U << 20;
constexpr std::size_t listing_data_bytes_max = 16U << 20;  // This and the next limit are totals for all rows.
constexpr std::size_t listing_parts_max = 1000;

void write_offer(JsonWriter& json, std::string_view key, const std::optional<history::UndoScope>& scope) {
  if (scope) {
    write_undo_target(json.key(key), *scope);
  }
}

}  // namespace

HistoryCall::HistoryCall(ReadGate& gate, ApiCall call, history::Listing listing)
    : clock_(gate.host()),
      call_(std::move(call)),
      listing_(std::move(listing)),
      pages_([this, &gate](const std::string& path, const zk::ChangeQuery& query) {
        return await_changes(gate, call_, {.path = path, .query = query});
      }),
      rows_max_(call_.count("limit")),
      parts_max_(std::min(call_.count("parts"), listing_parts_max / rows_max_)),
      data_bytes_max_(listing_data_bytes_max / 2 / rows_max_ / (1 + parts_max_)) {}

bool HistoryCall::find_range() {
  const zk::Result<zk::Position> end = history::position_at(pages_, call_.integer("until_ms", zk::end_of_history));
  const zk::Result<zk::Position> start =
      end && call_.parameter("since_ms") ? history::position_at(pages_, call_.integer("since_ms")) : zk::Position{1};
  if (!end || !start) {
    return false;
  }
  listing_.range = {.after = std::max(start->zxid - 1, call_.integer("since")),
                    .through = std::min(end->zxid - 1, call_.integer("until", INT64_MAX))};
  return true;
}

void HistoryCall::answer() {
  if (!find_range()) {
    return;
  }
  const MonoTime deadline = after_ms(clock_.now(), listing_ms_max);
  const auto is_late = [this, deadline] { return clock_.now() >= deadline; };
  std::size_t gaps = 0;
  history::EntryReader reader(pages_, listing_,
                              {.memory_bytes_max = listing_memory_bytes_max,
                               .is_late = is_late,
                               .on_gap = [&gaps](const zk::ChangePage& gap) { gaps += gap.next.zxid > 0 ? 1U : 0U; }});
  json_.key("rows").begin_array();
  for (std::size_t rows = 0; rows < rows_max_; ++rows) {
    const zk::Result<const history::Entry*> entry = reader.next();
    // A plain row cannot say that time has run out within it, so it is left out.
    if (entry && (*entry == nullptr ||
                  (listing_.grouping == history::Grouping::deletes && (*entry)->may_be_partial && is_late()))) {
      break;
    }
    if (const zk::Result<void> written = entry ? write_row(reader, **entry) : std::unexpected(entry.error());
        !written) {
      if (written.error().code != zk::Code::cancelled) {
        call_.fail(503, "Busy", "A part of the history has expired while it was read. Try again.");
      }
      return;
    }
  }
  json_.end();
  call_.reply(json_.field("more", reader.has_more()).field("gaps", gaps).field("incomplete", reader.is_incomplete()));
}

zk::Result<void> HistoryCall::write_row(history::EntryReader& reader, const history::Entry& entry) {
  const zk::Result<zk::Change> newest = reader.details_of(entry.last());
  if (!newest) {
    return std::unexpected(newest.error());
  }
  const std::int64_t first = entry.first().position.zxid;
  json_.begin_object();
  write_change(json_, *newest, data_bytes_max_);
  json_.field("who", history::author_text(*newest)).field("count", entry.changes.size());
  json_.field("top", entry.top).field("top_deleted", !newest->after && newest->path == entry.top);
  json_.field("first_zxid", hex_id(first)).field("undo_to", hex_id(first - 1));
  if (listing_.grouping == history::Grouping::entries) {
    if (zk::Result<void> written = write_entry(reader, entry); !written) {
      return written;
    }
  }
  json_.end();
  return {};
}

zk::Result<void> HistoryCall::write_entry(history::EntryReader& reader, const history::Entry& entry) {
  const history::Effect effect = entry.effect();
  const history::Offers offers = history::offers_for(entry, effect);
  json_.key("entry").begin_object();
  json_.field("effect", effect.text()).field("token", history::Session{.token = entry.session.token}.text());
  json_.field("first_time_ms", entry.first().time_ms).field("may_be_partial", entry.may_be_partial);
  write_offer(json_, "undo", offers.undo);
  write_offer(json_, "restore", offers.restore);
  json_.key("parts").begin_array();
  for (const history::Footprint* change : std::views::reverse(entry.changes) |
                                              std::views::filter(&history::Footprint::is_wanted) |
                                              std::views::take(parts_max_)) {
    const zk::Result<zk::Change> details = reader.details_of(*change);
    if (!details) {
      return std::unexpected(details.error());
    }
    json_.begin_object();
    write_change(json_, *details, data_bytes_max_);
    write_offer(json_, "undo", history::offer_for_part(entry, *change));
    json_.end();
  }
  json_.end();
  json_.end();
  return {};
}

}  // namespace quorate::http_api
