#pragma once

// What can be asked of a running `quorate up`: by a second command, or by two keys.

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::cli::up {

enum class Verb { start, stop, kill, pause, unpause, restart, status };

struct VerbInfo {
  Verb verb;
  std::string_view name;
  char key;  // 0: none.
  std::string_view meaning;
};

inline constexpr std::array<VerbInfo, 7> verbs{{
    {Verb::start, "start", 0, "Start a server that is not running"},
    {Verb::stop, "stop", 's', "Stop a server cleanly, as SIGTERM does"},
    {Verb::kill, "kill", 'k', "Kill a server, as in a crash (SIGKILL)"},
    {Verb::pause, "pause", 'p', "Pause a server, as on a stalled machine (SIGSTOP)"},
    {Verb::unpause, "unpause", 'u', "Resume a paused server"},
    {Verb::restart, "restart", 'r', "Restart a server, or start it if it is not running"},
    {Verb::status, "status", 0, "Show all servers"},
}};

struct Order {
  Verb verb = Verb::status;
  int server = 0;  // 0: none, for `status`.

  friend bool operator==(const Order&, const Order&) = default;
};

// "kill 2"; and back. Nothing: it is no order.
std::optional<Order> parse_order(std::string_view text);
std::string describe(const Order& order);

// Two keys make an order: the verb's and the server's number.
class Keys {
 public:
  std::optional<Order> press(char key);
  // The line under the table: which keys there are, or what the next one decides.
  [[nodiscard]] std::string hint() const;

 private:
  const VerbInfo* chosen_ = nullptr;
};

}  // namespace quorate::cli::up
