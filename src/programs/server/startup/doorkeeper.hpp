#pragma once

// Doorkeeper answers four-letter words on the client port while the server is still looking for its cluster. A script
// may wait for `ruok` before it starts the next server, and the bootstrap needs all servers, so silence would deadlock.
// All other connections are closed at once, so that their clients try another server.

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "programs/server/clients/tls_acceptor.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/process/signals.hpp"
#include "replicated_log/host/common/peer_options.hpp"
#include "support/base/ids.hpp"
#include "support/net/listener.hpp"
#include "support/net/stream.hpp"
#include "zookeeper/admin/four_letter_words.hpp"

namespace quorate::server {

class Doorkeeper {
 public:
  // `clients` and the listeners of `secure` must be bound, and must outlive this object.
  Doorkeeper(const Config& config, std::vector<net::Listener>& clients, SecurePort& secure);
  // Accepts and answers connections. Call it several times a second, once the start has to wait for other servers.
  void attend(MonoTime now);
  // `observer` is called by each attend(), and so learns that the server is waiting.
  void on_attend(std::function<void()> observer) { observer_ = std::move(observer); }
  // Enables the word `clid`. `quorate status` uses it to detect that this server is in another cluster than its peers.
  void set_cluster_id(std::string id) { cluster_id_ = std::move(id); }

 private:
  struct Visitor {
    net::Stream stream;
    std::string said;
    MonoTime leaves{};
    bool may_be_plaintext = true;
    bool may_be_tls = false;  // It is cleared once the first byte has shown whether the client uses TLS.
  };
  void accept_visitors(std::vector<net::Listener>& listeners, bool is_secure, MonoTime now);
  // Serves one connection. Returns false if it should be closed, because it was answered, has ended or has timed out.
  [[nodiscard]] bool stays(Visitor& visitor, MonoTime now) const;

  std::vector<net::Listener>& clients_;
  SecurePort& secure_;
  const bool is_unified_;
  admin::Whitelist words_;
  std::function<void()> observer_ = [] {};
  std::string cluster_id_;
  bool is_open_ = false;
  std::vector<Visitor> visitors_;
};

// Returns the hooks that run while a start waits for other servers. `signals` and `door` may be null.
[[nodiscard]] host::WaitHooks wait_hooks(Signals* signals, Doorkeeper* door);

}  // namespace quorate::server
