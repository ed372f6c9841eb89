#include "programs/rsm/member/member_thread.hpp"

#include <csignal>
#include <pthread.h>
#include <utility>

namespace quorate::rsm {

std::thread start_member_thread(const char* name, host::Task body) {
  return host::start_thread(name, [body = std::move(body)]() mutable {
    sigset_t signals;
    sigfillset(&signals);
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGPROF}) {
      sigdelset(&signals, fault);
    }
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    body();
  });
}

}  // namespace quorate::rsm
