#include "zookeeper/client/io/transport.hpp"

#include <atomic>
#include <mutex>
#include <pthread.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace quorate::client {
namespace {

// The sockets of all clients in the process. The mutex is held across fork(), so the child's list matches its open
// sockets.
struct OpenSockets {
  std::mutex mutex;
  std::vector<int> descriptors;
  std::atomic<unsigned> forks{0};
};

OpenSockets& open_sockets() {
  // Never destroyed, because a client may outlive the other static objects.
  static OpenSockets* const sockets = [] {
    auto* made = new OpenSockets;
    const auto in_child = [] {
      for (const int descriptor : open_sockets().descriptors) {
        ::close(descriptor);
      }
      open_sockets().descriptors.clear();
      ++open_sockets().forks;
      open_sockets().mutex.unlock();
    };
    (void)::pthread_atfork([] { open_sockets().mutex.lock(); }, [] { open_sockets().mutex.unlock(); }, in_child);
    return made;
  }();
  return *sockets;
}

}  // namespace

Transport::~Transport() {
  const std::lock_guard lock(open_sockets().mutex);
  std::erase(open_sockets().descriptors, stream_.number());
  stream_.close();
}

Result<std::unique_ptr<Transport>> connect_tcp(const net::Address& address, const TlsConnector* tls,
                                               const std::string& host) {
  const std::lock_guard lock(open_sockets().mutex);
  Result<net::Stream> stream = net::Stream::connect(address);
  if (!stream) {
    return std::unexpected(stream.error());
  }
  if (tls != nullptr) {
    tls->attach(*stream, host);
  }
  open_sockets().descriptors.push_back(stream->number());
  return std::make_unique<Transport>(std::move(*stream));
}

unsigned fork_depth() {
  return open_sockets().forks.load(std::memory_order_relaxed);
}

}  // namespace quorate::client
