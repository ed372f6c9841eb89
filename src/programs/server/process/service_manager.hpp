#pragma once

// Reports the server's state to systemd, or to another service manager that sets $NOTIFY_SOCKET (sd_notify(3)).

#include <string_view>

namespace quorate::server {

// Sends newline-separated assignments such as "READY=1" as one datagram, and does nothing without $NOTIFY_SOCKET.
// Waits at most five seconds for a manager whose queue is full. A failure is logged and the server carries on.
void notify_service_manager(std::string_view state);

}  // namespace quorate::server
