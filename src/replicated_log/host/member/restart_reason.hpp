#pragma once

#include <cstdint>

namespace quorate::host {

// Why a member that was not asked to stop has ended, and has to be started again.
enum class RestartReason : std::uint8_t {
  none,
  start_again,  // The log has a higher start counter for this server than the one in use, so it must be raised (F-706).
  begin_anew,   // The cluster has removed this member, and wants it to rejoin with an empty data directory.
  heal,         // The member's state has diverged, and the next start reloads or resyncs it.
  new_lines,    // The server list changed while the member was waiting for the listed servers.
  leave,        // A data loss was accepted, and the next start joins the successor cluster.
  reload,       // The state has to be read from the disk again, as when memory cannot hold two states.
};

}  // namespace quorate::host
