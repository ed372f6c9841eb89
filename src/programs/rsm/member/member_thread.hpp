#pragma once

// Starts a thread of the library. It blocks signals, so that they go to the program's own threads.

#include <thread>

#include "replicated_log/host/posix/worker.hpp"

namespace quorate::rsm {

// Throws std::system_error. Threads that the new one starts inherit its mask.
[[nodiscard]] std::thread start_member_thread(const char* name, host::Task body);

}  // namespace quorate::rsm
