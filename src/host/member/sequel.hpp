#pragma once

#include <cstdint>

namespace quorate::host {

// Why a member that was not asked to stop has ended, and has to be started again.
enum class Sequel : std::uint8_t {
  none,
  start_again,  // Its log shows a later start of this server, so it needs a higher start counter (F-706).
  begin_anew,   // The cluster has removed its data directory, and wants an empty one in its place.
  heal,         // Its state is wrong, and the next start reloads or resyncs it.
  new_lines,    // It waits for listed servers, and the server lines have changed.
  leave,        // A data loss was accepted, and the next start joins the successor cluster.
  reload,       // The leader's snapshot is on disk, but does not fit in memory beside the old state.
};

}  // namespace quorate::host
