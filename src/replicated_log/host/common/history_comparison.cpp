#include "replicated_log/host/common/history_comparison.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/node/state/lineage.hpp"

namespace quorate::host {
namespace {
namespace comparison {

using formats::DataEnd;
using formats::Leadership;

const Leadership* leadership_at(const DataEnd& data, Index index) {
  const auto found = std::ranges::find_if(
      data.ancestry.lineage, [index](const Leadership& each) { return each.first <= index && index <= each.last; });
  return found == data.ancestry.lineage.end() ? nullptr : &*found;
}

// Returns what a server with this data would tell its peers. The part that only a journal has is left out, because its
// terms are unknown.
formats::Standing standing_of(const DataEnd& data) {
  formats::Standing standing{.term = std::max(data.ancestry.newest_term, data.term), .lineage = data.ancestry.lineage};
  if (standing.lineage.empty() && data.term != Term{}) {
    standing.lineage.push_back({.term = data.term, .first = data.index, .last = data.index});
  }
  for (const Leadership& each : standing.lineage) {
    standing.last = {.term = each.term, .index = each.last};
    if (each.first <= data.ancestry.committed) {
      standing.commit = {.term = each.term, .index = std::min(each.last, data.ancestry.committed)};
    }
  }
  return standing;
}

bool is_same_leadership(const Leadership* one, const Leadership* other) {
  return one != nullptr && other != nullptr && one->term == other->term && one->noop != 0 && one->noop == other->noop;
}

// Two uses of one term lie apart in time, so the time of an entry identifies its leadership as well as a checksum does.
bool has_time(const Leadership& leadership, std::uint64_t time_ms) {
  return time_ms != 0 &&
         (time_ms == leadership.first_ms || time_ms == leadership.last_ms ||
          (leadership.command_ms != 0 && leadership.command_ms <= time_ms && time_ms <= leadership.last_ms));
}

// Whether `log` is shown to have the last entry of `data`, and therefore all earlier ones.
bool has_last_entry(const DataEnd& log, const DataEnd& data) {
  const auto may_have_term = [&data](Term term) { return term == data.term || term == Term{} || data.term == Term{}; };
  if (data.index == Index{} ||
      (log.index == data.index && may_have_term(log.term) && data.time_ms != 0 && log.time_ms == data.time_ms)) {
    return true;
  }
  const Leadership* const own = leadership_at(log, data.index);
  return own != nullptr && may_have_term(own->term) &&
         (is_same_leadership(own, leadership_at(data, data.index)) || has_time(*own, data.time_ms));
}

// Whether `log` has all committed entries of `data`, and a later leader has replaced the rest. Any deposed leader may
// have such entries.
bool has_replaced_tail(const DataEnd& log, const DataEnd& data) {
  const Index committed = data.ancestry.committed;
  return data.term != Term{} && is_behind(data, log) && committed < data.index &&
         is_same_leadership(leadership_at(log, committed), leadership_at(data, committed)) &&
         node::contradicts(log.ancestry.lineage, {.term = data.term, .index = data.index});
}

// Whether `log` and the committed entries of `data` must be different histories. Terms and times never decrease along a
// log, so a decrease between the two proves a fork. Uncommitted entries of `log` count only if `data` knows no later
// term, which could have replaced them. This needs no lineage in `data`, so it also works for backups, journals and
// data that 0.6.0 has stored.
bool is_out_of_order(const DataEnd& log, const DataEnd& data) {
  const bool is_binding = data.term != Term{} && log.term >= std::max(data.ancestry.newest_term, data.term);
  if (is_binding && log.term > data.term && log.index <= data.ancestry.committed) {
    return true;
  }
  const auto contradicts = [&](Index index, std::uint64_t time_ms) {
    return time_ms != 0 && (is_binding || index <= log.ancestry.committed) &&
           ((index <= data.index && time_ms > data.time_ms) || (index >= data.index && time_ms < data.time_ms));
  };
  return data.time_ms != 0 && data.ancestry.committed >= data.index &&
         (contradicts(log.index, log.time_ms) || std::ranges::any_of(log.ancestry.lineage, [&](const Leadership& each) {
            return contradicts(each.first, each.first_ms) ||
                   (each.command <= each.last && contradicts(each.command, each.command_ms));
          }));
}

}  // namespace comparison
}  // namespace

Kinship compare(const formats::DataEnd& one, const formats::DataEnd& other) {
  if (one.cluster != other.cluster) {
    return Kinship::unknown;
  }
  if (node::have_forked(comparison::standing_of(one), comparison::standing_of(other))) {
    return Kinship::forked;
  }
  const bool has_other = comparison::has_last_entry(one, other) || comparison::has_replaced_tail(one, other);
  const bool is_in_other = comparison::has_last_entry(other, one) || comparison::has_replaced_tail(other, one);
  if (has_other || is_in_other) {
    return !is_in_other ? Kinship::contains : has_other ? Kinship::equal : Kinship::is_contained;
  }
  return comparison::is_out_of_order(one, other) || comparison::is_out_of_order(other, one) ? Kinship::forked
                                                                                            : Kinship::unknown;
}

bool contains(const formats::DataEnd& one, const formats::DataEnd& other) {
  const Kinship kinship = compare(one, other);
  return kinship == Kinship::equal || kinship == Kinship::contains;
}

bool have_forked(const formats::DataEnd& one, const formats::DataEnd& other) {
  return compare(one, other) == Kinship::forked;
}

bool covers(const formats::DataEnd& one, const formats::DataEnd& other) {
  return one.cluster == other.cluster && !is_behind(one, other) && !have_forked(one, other);
}

std::uint64_t last_shared_zxid(const formats::DataEnd& one, const formats::DataEnd& other) {
  if (one.cluster != other.cluster) {
    return 0;
  }
  if (comparison::has_last_entry(one, other) || comparison::has_last_entry(other, one)) {
    return std::min(one.zxid, other.zxid);
  }
  Index shared{};
  for (const formats::Leadership& each : one.ancestry.lineage) {
    if (const formats::Leadership* const same = comparison::leadership_at(other, each.first);
        comparison::is_same_leadership(&each, same)) {
      shared = std::min(each.last, same->last);
    }
  }
  return shared == Index{} ? 0 : one.zxid - raw(one.index) + raw(shared);
}

formats::DataEnd history_of(const formats::ServerReport& report) {
  using Damage = formats::ServerReport::Damage;
  formats::DataEnd end = report.end;
  Index& committed = end.ancestry.committed;
  if (report.damage == Damage::diverged) {  // The server has judged by a commit that its files may not show.
    committed = end.index;
  } else if (const std::uint64_t base = end.zxid - raw(end.index);
             report.damage == Damage::none && !report.is_restored() && report.journal.last_zxid > base) {
    committed = std::max(committed, std::min(end.index, Index{report.journal.last_zxid - base}));
  }
  return with_journal(end, report.journal);
}

formats::Ancestry make_ancestry(formats::Lineage lineage, Index committed, Term newest_term) {
  if (lineage.size() > formats::Ancestry::leaderships_max) {
    lineage.erase(lineage.begin(), lineage.end() - formats::Ancestry::leaderships_max);
  }
  return {.lineage = std::move(lineage), .committed = committed, .newest_term = newest_term};
}

}  // namespace quorate::host
