#include "zookeeper/history/session.hpp"

#include "support/base/text.hpp"

namespace quorate::history {

std::optional<Session> Session::parse(std::string_view text) {
  const bool is_token = text.starts_with('t');
  text.remove_prefix(is_token ? 1 : text.starts_with("0x") ? 2 : 0);
  const std::uint64_t number = parse_number<std::uint64_t>(text, 16).value_or(0);
  if (number == 0) {
    return std::nullopt;
  }
  return is_token ? Session{.token = number} : Session{.id = static_cast<std::int64_t>(number)};
}

std::optional<bool> Session::is(const Session& other) const {
  if (token != 0 && other.token != 0) {
    return token == other.token;
  }
  return id != 0 && other.id != 0 ? std::optional(id == other.id) : std::nullopt;
}

std::string Session::text() const {
  return id != 0 ? hex_id(id) : "t" + hex_id(static_cast<std::int64_t>(token)).substr(2);
}

}  // namespace quorate::history
