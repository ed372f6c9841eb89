#include "programs/rsm/member/wording.hpp"

#include <array>
#include <utility>

namespace quorate::rsm {

namespace {

// The phrases are replaced in this order.
// test/library/library.py checks that the shared code still contains each of them.
constexpr auto server_phrases = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"in zoo.cfg", "in Options::members"},
    {"the server lines and the myid files", "Options::members and Options::id"},
    {"the myid files", "Options::id"},
    {"a unique myid", "a unique Options::id"},
    {"check dataDir and myid", "check Options::directory and Options::id"},
    {"Check that dataDir is", "Check that Options::directory is"},
    {"if dataLogDir was changed, set it back, and if its volume", "if their volume"},
    {"has different server lines", "has another list of members"},
    {"the same server lines", "the same list"},
    {"updating /zookeeper/config to match the changed server lines", "updating the addresses from Options::members"},
    {"the server lines differ", "Options::members differs"},
    {"the server lines", "Options::members"},
    {"start it with a configuration that lists", "open it with Options::joins, and Options::members that names"},
    {"change the membership with quorate members", "change the membership with set_members()"},
    {"add its line to their files and restart them one at a time or, with reconfigEnabled=true, ", ""},
    {"run quorate members add", "call set_members()"},
    {"run quorate members remove", "call set_members() without member"},
    {"quorate rescue", "Member::rescue()"},
    {" For a standalone server, run `quorate verify` for a full report; `quorate doctor` says whether a backup or the "
     "journal has more than `quorate repair` would keep",
     " A group of one needs a copy of its directory, or Member::rescue()"},
    {" To serve without them, start it once with --found", " Open them with empty directories"},
    {". If most voters are gone for good, quorate doctor may advise --found", ""},
    {". Run quorate doctor", ""},
    {"quorate doctor may advise", "the way on is"},
    {"Keep its data, which may be the best that is left",
     "Keep its data, which may be the best that is left. To rejoin, open the member with a new directory"},
    {", more than fsync.warningthresholdms", ""},
    {"; clients can reconnect", ""},
    {"it may advise this command:", "this call gives up the missing entries at once:"},
    {"do not edit or delete files.", "change no file, except to put back an intact copy of it."},
});

}  // namespace

std::string in_library_words(std::string_view text) {
  std::string words(text);
  for (const auto& [phrase, replacement] : server_phrases) {
    for (std::size_t at = words.find(phrase); at != std::string::npos;
         at = words.find(phrase, at + replacement.size())) {
      words.replace(at, phrase.size(), replacement);
    }
  }
  return words;
}

}  // namespace quorate::rsm
