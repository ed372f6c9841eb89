#pragma once

// The playground's HTTP interface. It serves only the page in console/src/play/, and keeps no state.
//   GET  /, /assets/NAME    The page.
//   GET  /api/protocols     The lab's protocols, with their scenarios, variants, invariants, parameters and commands.
//   POST /api/trace, /api/save, /api/search
//                           The functions of replay.hpp. The body is a RunRequest; an error is a sentence in plain
//                           text.

#include "net/http/message.hpp"

namespace quorate::cli::play {

// The handler forks a child for each run and blocks until it has finished. Forking requires that the calling process
// has only one thread.
[[nodiscard]] net::http::Handler playground_handler();

}  // namespace quorate::cli::play
