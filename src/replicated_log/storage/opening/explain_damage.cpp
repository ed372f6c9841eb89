#include "replicated_log/storage/opening/explain_damage.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "support/base/ensure.hpp"

namespace quorate::storage {

namespace {

using Cause = Fault::Cause;

struct FaultText {
  Cause cause;
  std::string_view text;
};

// These texts say what is wrong with a header or a record. They follow an introduction that says which it is.
constexpr auto fault_clauses = std::to_array<FaultText>({
    {Cause::undecodable, "{detail}"},
    {Cause::header_of_other_segment, "its header belongs to segment {found}"},
    {Cause::header_of_other_server, "it belongs to another server's data directory"},
    {Cause::header_of_other_cluster, "it belongs to another cluster"},
    {Cause::header_invalid, "its header is invalid"},
    {Cause::header_outdated, "it is an older file of the same name"},
    {Cause::restarts_after_unusable_snapshot, "the log starts after the snapshot at entry {found}, which is unusable"},
    {Cause::skips_entries, "it continues with entry {found} where {expected} was expected"},
    {Cause::replaces_committed, "it replaces entry {found}, which was committed"},
    {Cause::term_goes_back, "its term {found} is older than the term {expected} before it"},
    {Cause::term_before_snapshot, "its term {found} is older than the snapshot's {expected}"},
    {Cause::time_goes_back, "its timestamp {found} is earlier than the preceding timestamp {expected}"},
    {Cause::vote_goes_back, "its term or vote goes backwards"},
    {Cause::proves_later_records, "it marks later records as flushed"},
});

constexpr auto fault_sentences = std::to_array<FaultText>({
    {Cause::snapshot_corrupt,
     "the snapshot is corrupt ({detail}); an older one and the log after it are used in its place, if there is one"},
    {Cause::snapshot_unreadable,
     "the snapshot cannot be read ({detail}); an older one and the log after it are used in its place, if there is "
     "one"},
    {Cause::import_missing, "the cluster began with data that was imported from ZooKeeper, but no snapshot is left"},
    {Cause::unreadable_block,
     "{detail}. To repair a standalone server, first copy the directory to a healthy disk with a tool that replaces "
     "unreadable blocks with zeros (ddrescue)"},
    {Cause::term_differs_from_snapshot,
     "the log has entry {index} in term {found}, but the snapshot has it in term {expected}: one of them was copied "
     "from elsewhere"},
    {Cause::later_segment, "a record in the middle of the log fails its checksum, and later segments follow it"},
    {Cause::newer_than_header, "the log continues in this segment, but its header is older than its records"},
    {Cause::garbage_follows, "the data after the last valid record is neither empty nor a record"},
    {Cause::later_record, "a record fails its checksum although a later record proves that it was flushed"},
    {Cause::ends_before_mark, "the log ends here although entries up to {expected} were flushed"},
    {Cause::covered_by_mark, "a record fails its checksum although entries up to {expected} were flushed"},
    {Cause::covered_by_commit, "a record fails its checksum although entries up to {expected} were committed"},
    {Cause::covered_by_snapshot, "a record fails its checksum although a snapshot holds entries up to {expected}"},
    {Cause::no_unwritten_sector, "the last record fails its checksum, and an interrupted write does not explain that"},
    {Cause::torn_write,
     "the last write fails its checksum and is ignored; most likely a crash interrupted it before it was acknowledged"},
    {Cause::harmless_remains, "the data after the last entry fails its checksum and is ignored; nothing is lost"},
    {Cause::inner_segment_missing, "the file is missing, although {detail} exists"},
    {Cause::newest_segment_missing, "the file is missing although it had been flushed; the end of the log is lost"},
    {Cause::all_segments_missing,
     "all log files are missing: if dataLogDir was changed, set it back, and if its volume is not mounted, mount it; "
     "otherwise the log is lost"},
    {Cause::segment_truncated,
     "the file has {found} bytes but was created with {expected}: it was truncated, and any records past its end are "
     "lost"},
    {Cause::ends_before_commit, "entries up to {expected} were committed, but the log ends at {found}"},
    {Cause::ends_before_snapshot, "the log ends at entry {found}, before the snapshot's {expected}"},
    {Cause::begins_after_snapshot, "neither a snapshot nor the log holds entry {index}"},
});

constexpr std::string_view log_advice =
    "; do not edit or delete files. A member of a cluster is repaired by the others. For a standalone server, run "
    "`quorate verify` for a full report; `quorate doctor` says whether a backup or the journal has more than `quorate "
    "repair` would keep";

std::string introduction(Damage::Kind kind) {
  if (kind == Damage::Kind::corrupt_record) {
    return "a record has a valid checksum but invalid contents: ";
  }
  const std::string gap = kind == Damage::Kind::gap ? "neither a snapshot nor the log holds entry {index}; " : "";
  return gap + "the segment cannot be read: ";
}

std::string text_pattern(const Damage& damage) {
  if (const auto* const clause = std::ranges::find(fault_clauses, damage.fault.cause, &FaultText::cause);
      clause != fault_clauses.end()) {
    return introduction(damage.kind).append(clause->text);
  }
  const auto* const sentence = std::ranges::find(fault_sentences, damage.fault.cause, &FaultText::cause);
  ensure(sentence != fault_sentences.end(), "every cause of damage has a text");
  return std::string(sentence->text);
}

}  // namespace

std::string explain(const Damage& damage) {
  const Fault& fault = damage.fault;
  std::string text = fmt::format(fmt::runtime(text_pattern(damage)), fmt::arg("found", fault.found),
                                 fmt::arg("expected", fault.expected), fmt::arg("detail", fault.detail),
                                 fmt::arg("index", raw(damage.index)));
  if (damage.stops_start && damage.kind != Damage::Kind::bad_snapshot) {
    text += log_advice;
  }
  return text;
}

std::string_view name_of(Damage::Kind kind) {
  switch (kind) {
    case Damage::Kind::torn_tail:
      return "torn tail";
    case Damage::Kind::corrupt_record:
      return "corrupt record";
    case Damage::Kind::missing_segment:
      return "missing segment";
    case Damage::Kind::gap:
      return "gap";
    case Damage::Kind::bad_header:
      return "bad segment header";
    case Damage::Kind::bad_snapshot:
      return "bad snapshot";
    case Damage::Kind::beyond_log:
      return "commit beyond the log";
    case Damage::Kind::cut_segment:
      return "shortened segment";
    case Damage::Kind::other_history:
      return "conflicting history";
  }
  fail("every kind of damage has a name");
}

std::string describe(const Damage& damage) {
  return fmt::format("{}: {} at offset {}, entry {}: {}", name_of(damage.kind), damage.file, damage.offset,
                     raw(damage.index), damage.explanation);
}

}  // namespace quorate::storage
