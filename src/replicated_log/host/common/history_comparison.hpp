#pragma once

// The one comparison of two sources of data: running and stopped servers, data that is set aside, journals and backups
// . A higher term or zxid does not show that one history contains another, because disks that go back in time
// use both again. Forks are found by the rule that running servers apply to each other.

#include <cstdint>

#include "replicated_log/formats/peer/server_report.hpp"

namespace quorate::host {

// How the acknowledged writes of one source relate to those of another.
enum class Kinship : std::uint8_t { equal, contains, is_contained, forked, unknown };

// Sources of different clusters yield `unknown`.
[[nodiscard]] Kinship compare(const formats::DataEnd& one, const formats::DataEnd& other);

// Whether `one` is shown to have every acknowledged write of `other`. Every promise to the operator needs this.
[[nodiscard]] bool contains(const formats::DataEnd& one, const formats::DataEnd& other);
[[nodiscard]] bool have_forked(const formats::DataEnd& one, const formats::DataEnd& other);
// Like contains(), but Raft's order decides where the comparison cannot tell. That is right unless disks were set back.
[[nodiscard]] bool covers(const formats::DataEnd& one, const formats::DataEnd& other);

// Returns the last zxid up to which the two are shown to have the same entries, or 0 if none is.
[[nodiscard]] std::uint64_t last_shared_zxid(const formats::DataEnd& one, const formats::DataEnd& other);

// Returns all that a server holds: its log, and what its journal adds to it or shows to be committed.
[[nodiscard]] formats::DataEnd history_of(const formats::ServerReport& report);

// Returns an ancestry with as much of `lineage` as a report has room for.
[[nodiscard]] formats::Ancestry make_ancestry(formats::Lineage lineage, Index committed, Term newest_term);

}  // namespace quorate::host
