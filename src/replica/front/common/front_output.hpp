#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/ids.hpp"
#include "replica/common/mailbox.hpp"
#include "replica/front/common/close_reason.hpp"

namespace quorate::replica {

// Tells the shell to look at a connection: to send its output, to close it, or to stop or resume reading.
struct ConnectionAction {
  ConnectionRef connection;
  bool close = false;  // Close once the output is sent, or at once if `abort` is set.
  bool abort = false;
  CloseReason reason = CloseReason::none;
  SessionId session{};              // 0 if the connection has no session.
  std::int32_t refused_length = 0;  // The frame's length, for CloseReason::frame_too_large.
};

// Records activity of a session, which postpones its expiry.
struct SessionTouch {
  SessionId session{};
  MonoTime at{};
};

// A four-letter word that arrived in place of a handshake.
struct FourLetterWord {
  ConnectionRef connection;
  std::array<char, 4> word{};
  std::string rest;  // stmk's mask, if that word is allowed.
};

}  // namespace quorate::replica
