#pragma once

// Sessions in virtual time against the real server core (one Replica and its Front), for fast and deterministic unit
// tests. Messages take no time, unless a client is given a delay. Nothing happens except inside settle(), advance(),
// run_until() and await().
//
//   Testbed bed;
//   TestClient& alice = bed.connect();
//   alice.drop_reply(wire::Opcode::create2);
//   auto created = bed.await<zk::Created>([&](auto done) { alice.scope().create("/a", "", {}, std::move(done)); });

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/client/scope.hpp"
#include "zookeeper/client/session.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::client::testing {

class Testbed;

// One Session and the network between it and the server. Every host name leads to that server.
//
// Opcodes on the wire: create() sends create2, create_container or create_ttl; children() sends get_children2.
class TestClient {
 public:
  struct Link;
  explicit TestClient(std::unique_ptr<Link> link);
  ~TestClient();

  [[nodiscard]] Session& session();
  [[nodiscard]] Scope& scope() { return session().background(); }

  // Breaks the connection, and refuses new ones until restore().
  void cut();
  // Loses all bytes and attempts to connect, without telling either side, until restore().
  void black_hole();
  // Stops the client as SIGSTOP would, until restore(): it gets no ticks and no bytes.
  void pause();
  // Holds back the server's messages until restore(). Requests still reach the server.
  void hold_replies();
  void restore();
  // Sets the network delay in each direction.
  void set_delay(zk::Duration one_way);
  // Breaks the connection once; the client reconnects by itself.
  void disconnect();
  // Lets `skip` requests with this opcode pass. The next one is executed, but the connection breaks before its reply.
  void drop_reply(wire::Opcode opcode, std::size_t skip = 0);
  // Like drop_reply(), but the connection breaks before the server sees the request.
  void drop_request(wire::Opcode opcode, std::size_t skip = 0);
  // Ends the session at the server now and breaks the connection. The client learns of it when it next connects.
  void expire();

  // The numbers of requests that the server received and of watch events that it sent, since the start or
  // reset_counts(). The total of requests excludes pings.
  [[nodiscard]] std::size_t requests() const;
  [[nodiscard]] std::size_t requests(wire::Opcode opcode) const;
  [[nodiscard]] std::size_t events() const;
  void reset_counts();
  // The target of every attempt to connect.
  [[nodiscard]] const std::vector<Endpoint>& attempts() const;

 private:
  friend class Testbed;
  std::unique_ptr<Link> link_;
};

class Testbed {
 public:
  // The server grants timeouts from 4 to 40 s, allows TTL znodes, and looks for empty containers every 60 s.
  // With a `pinned_level` below 13, it stays at level 1, as it would beside a pinned member.
  explicit Testbed(std::uint64_t seed = 1, bool has_history = false, std::uint32_t pinned_level = 0);
  ~Testbed();

  // A session timeout of 10 s, renew_session on, follow_config off.
  [[nodiscard]] static zk::Options default_options();
  // A new client with an open session. It lives as long as the testbed.
  TestClient& connect(const zk::Options& options = default_options());
  // Like connect(), but returns before the client's first connection attempt.
  TestClient& add_client(const zk::Options& options = default_options());

  [[nodiscard]] MonoTime now() const;
  // Runs until nothing is left to do at the present time.
  void settle();
  void advance(zk::Duration duration);
  // Lets time pass until `condition` holds. Returns false if `limit` passes first.
  [[nodiscard]] bool run_until(const std::function<bool()>& condition, zk::Duration limit = zk::Duration(120'000));
  // Calls `start(zk::Callback<T>)` and lets time pass until the callback has run; system_error if it never does.
  template <class T, class Start>
  zk::Result<T> await(Start start) {
    auto result = std::make_shared<std::optional<zk::Result<T>>>();
    start(zk::Callback<T>([result](zk::Result<T> value) { result->emplace(std::move(value)); }));
    (void)run_until([&] { return result->has_value(); });
    return std::move(*result).value_or(zk::error(zk::Code::system_error, "the callback never ran"));
  }

  // These methods access the tree through the testbed's own session. Each calls settle(), and no virtual time passes.
  [[nodiscard]] bool exists(std::string_view path);
  [[nodiscard]] std::optional<zk::Data> get(std::string_view path);
  [[nodiscard]] std::vector<std::string> children(std::string_view path);  // Sorted; empty if there is no such znode.
  // Creates missing parents too, and returns the created path. create(), set() and remove() abort if they fail.
  std::string create(std::string_view path, std::string_view data = "",
                     zk::CreateMode mode = zk::CreateMode::persistent);
  void set(std::string_view path, std::string_view data);
  void remove(std::string_view path);
  // The server forgets all changes up to now.
  void lose_history();

 private:
  struct World;
  std::unique_ptr<World> world_;
};

}  // namespace quorate::client::testing
