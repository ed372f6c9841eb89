#pragma once

// What the help and the man pages say beyond the definitions of the commands, in the markup of prose.hpp. After a
// change, run tools/reference.py to update docs/command-line.md.

#include <span>
#include <string>
#include <string_view>

namespace quorate::cli::manual {

struct Note {
  std::string_view subject;  // A command such as "members add", or the title of a topic.
  std::string_view text;
};

// The notes on the commands that work on znodes, on those that coordinate programs, and on all others.
[[nodiscard]] std::span<const Note> znode_notes();
[[nodiscard]] std::span<const Note> coordination_notes();
[[nodiscard]] std::span<const Note> cluster_notes();

// How commands find a cluster and log in. `quorate help connection` prints these topics.
[[nodiscard]] std::span<const Note> connection_topics();
// What else the commands have in common. The man page of quorate itself has both kinds of topics.
[[nodiscard]] std::span<const Note> general_topics();

// Returns the note on a command such as {"quorate", "members", "add"}, or an empty text.
[[nodiscard]] std::string_view note_on(std::span<const std::string> path);

}  // namespace quorate::cli::manual
