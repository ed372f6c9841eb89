#pragma once

#include <cstdint>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <string_view>

namespace quorate::history {

// What a caller knows of the session behind a change (H-416). The id needs the admin permission.
// An unknown part is 0.
struct Session {
  std::int64_t id = 0;
  std::uint64_t token = 0;

  [[nodiscard]] static Session of(const zk::Change& change) {
    return {.id = change.author ? change.author->session_id : 0, .token = change.session_token};
  }
  // Reads what text() returns. An id may lack its "0x".
  [[nodiscard]] static std::optional<Session> parse(std::string_view text);

  // A number that tells sessions apart, or 0 if nothing is known.
  [[nodiscard]] std::uint64_t key() const { return token != 0 ? token : static_cast<std::uint64_t>(id); }
  [[nodiscard]] bool is_known() const { return key() != 0; }
  // Whether the two are one session, or nullopt if too little is known to tell.
  [[nodiscard]] std::optional<bool> is(const Session& other) const;
  // Call with each further change of the session. An id is kept only if all of them show it, so that text() selects
  // all.
  void narrow(const Session& other) { id = other.id == 0 ? 0 : id; }
  // The id, such as "0x1000000000002f0", or else the token, such as "t3fa9c2d17b04e511".
  [[nodiscard]] std::string text() const;
};

}  // namespace quorate::history
