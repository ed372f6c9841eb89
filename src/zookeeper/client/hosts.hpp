#pragma once

// Which servers a client knows, and in which order it tries them (HA-02).

#include <cstddef>
#include <quorate/error.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/prng.hpp"
#include "zookeeper/client/session.hpp"

namespace quorate::client {

struct ConnectString {
  std::vector<Endpoint> endpoints{};  // Not empty, and without duplicates.
  std::string chroot{};               // Empty, or a path other than "/".
};
// Parses Options::servers. Errors: bad_arguments.
[[nodiscard]] zk::Result<ConnectString> parse_connect_string(std::string_view text);

// The client addresses in the text of /zookeeper/config. Lines without one, or that do not parse, are left out.
[[nodiscard]] std::vector<Endpoint> endpoints_of_config(std::string_view text);

// A shuffled ring of servers. It is never empty.
class HostList {
 public:
  HostList(std::vector<Endpoint> given, Prng& prng);

  // Moves on to the next server and returns it.
  const Endpoint& advance();
  [[nodiscard]] const Endpoint& current() const { return current_; }
  // Makes a randomly chosen server the next one. Returns false if the current server was chosen.
  bool choose_next(Prng& prng);
  // Adds new members and drops former ones. Servers from the connect string that the configuration never listed are
  // kept, since they may be aliases of members. Returns false if the current server was dropped.
  bool follow(std::vector<Endpoint> members, Prng& prng);
  // Puts the servers of the connect string that follow() has dropped back on the list, until follow() is called again.
  void recall_given();

  [[nodiscard]] const std::vector<Endpoint>& all() const { return ring_; }

 private:
  void shuffle(Prng& prng);

  std::vector<Endpoint> given_;
  std::vector<Endpoint> ring_;
  std::vector<Endpoint> members_;
  std::size_t next_ = 0;
  Endpoint current_;
};

}  // namespace quorate::client
