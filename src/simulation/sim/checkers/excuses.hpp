#pragma once

// The rules that the simulator checks, and the excuses under which it does not enforce them. excuses.md gives the
// reason for each excuse, and a test keeps that page equal to this table.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::sim {

inline constexpr auto rule_table = std::to_array<std::string_view>({
    "A-103", "CONS-05", "CONS-06", "F-108", "F-506", "F-702", "F-704", "F-706", "G-1",   "G-2",   "G-5",   "G-6",
    "H-302", "H-304",   "H-311",   "H-313", "H-401", "H-402", "H-412", "H-418", "H-502", "H-504", "H-601", "I-101",
    "I-102", "I-103",   "I-104",   "I-105", "I-106", "I-107", "I-108", "I-109", "I-110", "I-111", "I-112", "I-201",
    "I-202", "I-203",   "I-204",   "I-205", "I-206", "I-207", "I-208", "I-209", "I-210", "I-211", "I-301", "I-302",
    "I-304", "I-401",   "I-402",   "I-403", "I-404", "I-405", "I-406", "I-407", "I-408", "I-411", "I-412", "I-413",
    "I-415", "I-416",   "I-417",   "I-501", "I-502", "L-104", "L-105", "L-106", "M-601", "M-602", "M-603", "M-604",
    "M-605", "M-606",   "M-607",   "M-608", "R-009", "R-104", "R-113", "R-117", "R-118", "R-119", "R-121", "R-123",
    "R-124", "R-125",   "R-126",   "R-130", "R-141", "R-142", "R-201", "R-202", "R-203", "R-204", "R-206", "R-210",
    "R-212", "R-305",   "R-306",   "R-307", "R-311", "R-323", "R-402", "R-403", "R-406", "R-409", "R-410", "R-414",
    "R-420", "R-421",   "R-422",   "R-424", "R-425", "R-430", "R-431", "R-432", "R-433", "R-501", "R-502", "R-505",
    "R-509", "R-605",   "R-607",   "R-608", "R-614", "R-702", "R-707", "R-715", "R-721", "R-723", "R-801", "R-802",
    "R-803", "R-907",   "S-309",   "T-11",  "T-12",  "T-16",  "T-18",  "T-22",  "U-301", "U-401", "U-402", "U-403",
    "U-501", "U-502",   "W-102",   "W-201", "W-202", "W-204", "W-301", "W-302", "W-304",
});

struct Excuse {
  std::string_view id;
  // The ids of the excused rules, separated by commas. Empty if the excuse skips the injection of a fault instead.
  std::string_view rules;
};

inline constexpr auto excuse_table = std::to_array<Excuse>({
    // Lost data.
    {"majority-rolled-back",
     "CONS-05, CONS-06, I-101, I-104, I-105, I-106, I-109, I-111, I-112, I-203, I-204, I-301, I-401, I-402, I-403, "
     "I-404, I-405, I-502, R-123, R-125, R-501, R-707, R-803, R-907"},
    {"loss-accepted",
     "I-101, I-102, I-103, I-104, I-105, I-106, I-107, I-108, I-109, I-110, I-111, I-112, I-301, I-404, R-104, R-117, "
     "R-123, R-124, R-125, R-202, R-402, R-403, R-406, R-421, R-501, R-707, R-715"},
    {"beyond-repair", "I-401, I-402, I-405"},
    {"older-copy", "I-107"},
    {"known-damage", "I-107"},
    {"damaged-disk", "H-302, H-304, I-107, R-421, R-614"},
    {"damaged-identity", "R-124, R-125"},
    {"lost-promise", "I-105, I-108, I-111, R-501"},
    {"interrupted-write", "R-124"},
    {"fault-during-start", "R-130"},
    {"unsaid-term", "I-101, I-104"},
    {"flipped-bit", "R-907"},
    {"nobody-accepts", "R-424"},
    {"early-return", "R-424"},
    {"full-tree", "R-424"},
    // Elections and replication.
    {"later-term", "I-106, I-111, I-404, R-501"},
    {"replaced-entry", "I-106"},
    {"entry-in-snapshot", "I-104"},
    {"other-incarnation", "I-111, I-404"},
    {"term-not-durable", "R-104, R-202"},
    {"ignored-candidate", "R-201"},
    {"ordered-campaign", "R-203, R-204, R-210"},
    {"leader-gone", "R-203"},
    {"voter-in-doubt", "R-206"},
    {"unread-append", "R-907"},
    {"first-turn", "R-305, R-608"},
    {"commit-in-same-turn", "R-607"},
    {"entries-on-disk", "R-311"},
    {"one-large-command", "I-406"},
    {"check-quorum-off", "R-212"},
    {"sole-voter", "R-113, R-117, R-424"},
    {"no-successor", "R-409, R-505"},
    {"removed-leader", "R-501"},
    {"flush-in-doubt", "R-124"},
    {"flush-with-other-work", "R-124"},
    // Membership.
    {"first-voters", "R-406"},
    {"leaving-joint", "R-414"},
    {"quick-change", "R-406"},
    {"second-leader", "F-506"},
    {"unguarded-empty", "R-430, R-431, R-432"},
    {"empty-lone-quorum", "R-431"},
    {"restored-majority", "R-430"},
    {"outdated-majority", "R-430, R-432"},
    {"most-voters", "R-425"},
    {"unread-report", "R-420, R-425"},
    {"unheard-pin", "R-121"},
    {"abandoned-raise", "R-121"},
    {"replaced-member", "R-422"},
    {"hidden-cluster", "F-704"},
    {"silent-original", "F-706"},
    {"restored-cluster", "L-105"},
    // Grace periods and clocks.
    {"new-leader", "R-212"},
    {"recent-pause", "R-113, R-212, R-502"},
    {"stopped-clock", "R-113, R-212, R-502"},
    {"delayed-messages", "I-401"},
    {"no-sound-quorum", "I-401"},
    {"time-to-converge", "I-401"},
    {"unsound-server", "I-404"},
    {"late-session", "I-405"},
    {"slow-snapshot", "I-405"},
    {"last-answers", "I-405"},
    {"new-member", "I-405"},
    {"drifted-clock", "I-206"},
    {"clock-fault", "I-401, R-721, R-723"},
    {"sole-voter-clock", "I-401, R-721, R-723"},
    {"unheard-skip", "R-723"},
    // Clients.
    {"undecided-history", "CONS-05, CONS-06, I-203"},
    {"refused-request", "G-5, I-203, I-302"},
    {"unheard-client", "I-206"},
    {"unasked-ping", "I-202"},
    {"watches-not-restored", "I-207"},
    {"persistent-watch", "I-209"},
    {"order-of-ephemerals", "I-208"},
    {"past-deadline", "G-1, G-2"},
    {"unknown-outcome", "G-5"},
    // History, subtrees and migration.
    {"withheld-changes", "H-401"},
    {"backward-page", "H-402"},
    {"membership-record", "H-313"},
    {"journal-beyond-log", "H-302"},
    {"failed-operation", "H-504, U-301, U-401, U-402, U-501, U-502"},
    {"cleanup-during-undo", "H-504"},
    {"counters-not-restored", "H-504"},
    {"copy-not-following", "M-603"},
    {"before-first-copy", "M-602"},
    // Reasons for not injecting a fault.
    {"unmarked-writes", ""},
    {"old-identity", ""},
    {"unbearable-damage", ""},
    {"needed-disk", ""},
    {"needed-attachment", ""},
    {"needed-joiner", ""},
    {"leaving-voter", ""},
    {"loss-during-change", ""},
    {"change-after-loss", ""},
    {"hidden-damage", ""},
    {"overlapping-disk-faults", ""},
    {"not-joined", ""},
    {"message-for-lost-data", ""},
    {"backup-among-empty-servers", ""},
    {"clock-under-lease", ""},
    {"deceived-sealers", ""},
});

// An index into `rule_table`, constructed from the rule's name. An unknown name is a compile error.
class RuleId {
 public:
  consteval RuleId(const char* name) : RuleId(std::string_view(name)) {}
  constexpr explicit RuleId(std::string_view name) {
    while (rule_table.at(index_) != name) {
      ++index_;
    }
  }

  [[nodiscard]] constexpr std::size_t index() const { return index_; }
  [[nodiscard]] std::string name() const { return std::string(rule_table[index_]); }

 private:
  std::size_t index_ = 0;
};

// An index into `excuse_table`, constructed from the excuse's id. An unknown id is a compile error.
class ExcuseId {
 public:
  consteval ExcuseId(const char* id) {
    while (excuse_table.at(index_).id != id) {
      ++index_;
    }
    constexpr std::string_view separator = ", ";
    for (std::string_view rest = excuse_table[index_].rules; !rest.empty();) {
      std::size_t length = 0;
      while (length < rest.size() && rest[length] != separator.front()) {
        ++length;
      }
      const std::size_t rule = RuleId(rest.substr(0, length)).index();
      rules_.at(rule / word_bits) |= std::uint64_t{1} << (rule % word_bits);
      rest.remove_prefix(length == rest.size() ? length : length + separator.size());
    }
  }

  [[nodiscard]] constexpr std::size_t index() const { return index_; }
  [[nodiscard]] constexpr bool covers(RuleId rule) const {
    return ((rules_[rule.index() / word_bits] >> (rule.index() % word_bits)) & 1U) != 0;
  }

 private:
  static constexpr std::size_t word_bits = 64;

  std::size_t index_ = 0;
  std::array<std::uint64_t, rule_table.size() / word_bits + 1> rules_{};  // A bit set of the excused rules.
};

}  // namespace quorate::sim
