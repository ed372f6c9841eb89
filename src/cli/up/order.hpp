#pragma once

// The commands, such as "kill 2", that a running `quorate up` accepts from its control socket or from the keyboard.

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::cli::up {

enum class Verb { start, stop, kill, pause, unpause, restart, status };

struct VerbInfo {
  Verb verb;
  std::string_view name;
  char key;  // The keyboard shortcut, or 0 if there is none.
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
  int server = 0;  // The server id, or 0 for `status`.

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
