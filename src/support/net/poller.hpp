#pragma once

// A thin wrapper around epoll that only reports readiness. The event loop reads the reports and acts on them at its own
// pace. There are no callbacks, and so no re-entrancy.
//
// Streams are registered edge-triggered and for input only, so a connection needs just one epoll_ctl, however often
// reading is paused. Writability is watched only after a partial send.

#include <cstdint>
#include <optional>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::net {

// The caller's identifier for a registered descriptor. The poller returns it unchanged.
enum class Tag : std::uint64_t {};

struct Ready {
  Tag tag{};
  bool input = false;   // Something to read, or the end of the stream.
  bool output = false;  // Room to write again.
  // The other side has closed or the connection has broken. This is reported only once, so keep reading until the end
  // of the stream, even after a short read.
  bool hangup = false;
  // Sent data can no longer reach the other side. A read does not reveal this once it has seen the end of the stream.
  bool broken = false;
};

enum class Interest : std::uint8_t {
  input_level,      // Reported for as long as there is input. Used for wakers, listeners and signals.
  input_edge,       // Reported once when input arrives. The caller must remember if input is left unread.
  input_or_output,  // Input and output, both edge-triggered.
};

class Poller {
 public:
  // Throws std::system_error if the process has no descriptor left.
  Poller();

  // The caller keeps ownership of the descriptor. Closing it ends the registration.
  Result<void> add(int descriptor, Interest interest, Tag tag);
  // For constructors: adds a descriptor with Interest::input_level, or throws std::system_error.
  void watch(int descriptor, Tag tag);
  void change(int descriptor, Interest interest, Tag tag);
  void remove(int descriptor);

  // Waits for events until `deadline`, and replaces `into` with them. With a past deadline it does not wait, and with
  // nullopt it waits indefinitely. An interrupted wait leaves `into` empty.
  void wait(MonoTime now, std::optional<MonoTime> deadline, std::vector<Ready>& into);

 private:
  Descriptor epoll_;
};

}  // namespace quorate::net
