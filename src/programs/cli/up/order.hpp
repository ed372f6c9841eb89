#pragma once

// The commands, such as "kill 2", that a running `quorate up` accepts from its control socket or from the keyboard.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::cli::up {

enum class Verb { start, stop, kill, pause, unpause, restart, cut, heal, drop, expire, lose_reply, status };

// What a verb applies to. With `servers`, that may also be all of them.
enum class Target { nothing, server, servers, session };

struct VerbInfo {
  Verb verb;
  std::string_view name;
  char key;  // The keyboard shortcut, or 0 if there is none.
  std::string_view meaning;
  Target target = Target::server;
};

inline constexpr std::array<VerbInfo, 12> verbs{{
    {Verb::start, "start", 0, "Start a server that is not running, and wait until it serves", Target::servers},
    {Verb::stop, "stop", 's', "Stop a server cleanly, as SIGTERM does"},
    {Verb::kill, "kill", 'k', "Kill a server, as in a crash (SIGKILL)"},
    {Verb::pause, "pause", 'p', "Pause a server, as on a stalled machine (SIGSTOP)"},
    {Verb::unpause, "unpause", 'u', "Resume a paused server", Target::servers},
    {Verb::restart, "restart", 'r', "Restart a server, or start it if it is not running"},
    {Verb::cut, "cut", 0, "Cut a server off from the others; its clients still reach it"},
    {Verb::heal, "heal", 0, "Reconnect a server that is cut off", Target::servers},
    {Verb::drop, "drop", 0, "Close a session's connection; the session stays", Target::session},
    {Verb::expire, "expire", 0, "End a session, so that its client finds it expired", Target::session},
    {Verb::lose_reply, "lose-reply", 0, "Apply a session's next write, but disconnect instead of replying",
     Target::session},
    {Verb::status, "status", 0, "Show all servers", Target::nothing},
}};

// Whether the verb ends a fault. Its command then returns when the servers serve, or fails after `service_wait_ms`.
[[nodiscard]] constexpr bool ends_fault(Verb verb) {
  return verb == Verb::start || verb == Verb::restart || verb == Verb::unpause || verb == Verb::heal;
}
inline constexpr std::int64_t service_wait_ms = 60'000;

struct Order {
  static constexpr int leader = -1;
  static constexpr int all = -2;

  Verb verb = Verb::status;
  int server = 0;  // A server id, `leader` or `all`. It is 0 if the verb applies to no server.
  std::int64_t session = 0;

  friend bool operator==(const Order&, const Order&) = default;
};

// These convert between an order and its text, such as "kill 2". Parsing returns nothing for invalid text.
std::optional<Order> parse_order(std::string_view text);
std::string describe(const Order& order);

// Builds an order from two key presses: the verb's key, and then the server's number.
class Keys {
 public:
  std::optional<Order> press(char key);
  // The line below the table. It lists the keys, or asks for the server's number.
  [[nodiscard]] std::string hint() const;

 private:
  const VerbInfo* chosen_ = nullptr;
};

}  // namespace quorate::cli::up
