#pragma once

// The clients' port while a server looks for its cluster: it answers four-letter words, above all `ruok`. Whoever
// starts servers one after the other may wait for that before the next one, and a cluster is founded only when all are
// there. Everybody else is closed at once, and finds another server.

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "admin/four_letter_words.hpp"
#include "base/ids.hpp"
#include "host/common/peer_options.hpp"
#include "net/listener.hpp"
#include "net/stream.hpp"
#include "server/clients/tls_acceptor.hpp"
#include "server/config/config.hpp"
#include "server/process/signals.hpp"

namespace quorate::server {

class Doorkeeper {
 public:
  // `clients` and the listeners of `secure` are bound. Both outlive this.
  Doorkeeper(const Config& config, std::vector<net::Listener>& clients, SecurePort& secure);
  // Several times a second, from the first time on that a server has to wait for others.
  void attend(MonoTime now);
  // `observer` is called by each attend(), and so learns that the server is waiting.
  void on_attend(std::function<void()> observer) { observer_ = std::move(observer); }
  // From now on `clid` is answered, so that quorate status sees a server that waits beside another cluster.
  void set_cluster_id(std::string id) { cluster_id_ = std::move(id); }

 private:
  struct Visitor {
    net::Stream stream;
    std::string said;
    MonoTime leaves{};
    bool may_be_plaintext = true;
    bool may_be_tls = false;  // Until its first byte has come.
  };
  void accept_visitors(std::vector<net::Listener>& listeners, bool is_secure, MonoTime now);
  // False: it has been answered, or has gone.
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

// What a server does while its start waits for the others. `signals` and `door` may be null.
[[nodiscard]] host::WaitHooks wait_hooks(Signals* signals, Doorkeeper* door);

}  // namespace quorate::server
