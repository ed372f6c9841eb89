#pragma once

// The playground's HTTP interface. It serves only the page in console/src/play/, and keeps no state.
//   GET  /, /assets/NAME    The page.
//   GET  /api/NAME          The calls of calls.hpp that have no body.
//   POST /api/NAME          The other calls. An error is a sentence in plain text.

#include "support/net/http/message.hpp"

namespace quorate::cli::play {

// The handler forks a child for each run and blocks until it has finished. Forking requires that the calling process
// has only one thread.
[[nodiscard]] net::http::Handler playground_handler();

}  // namespace quorate::cli::play
