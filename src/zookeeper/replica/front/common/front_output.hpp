#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "support/base/ids.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/replica/front/common/close_reason.hpp"

namespace quorate::replica {

// Tells the I/O code that a connection needs attention: it has output to send, must be closed, or must stop or resume
// reading.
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
  std::string rest;  // The trace mask that follows "stmk", if stmk is allowed. Empty for other words.
};

}  // namespace quorate::replica
