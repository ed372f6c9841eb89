#include "api/sessions/token_logins.hpp"

#include <utility>

#include "api/sessions/standing.hpp"
#include "replica/sessions/session_logins.hpp"

namespace quorate::api {

void TokenLogins::recognize(std::string_view token, std::vector<Login> claimed,
                            const std::function<void(std::optional<Login>)>& done) {
  const std::optional<SessionToken> parsed = parse_session_token(token);
  const auto look = [this, parsed, done, logins = std::move(claimed)](MainLoop& loop) {
    const tree::Session* const session = session_of(loop.replica().tree(), parsed.value_or(SessionToken()));
    host_.post(
        [done, known = session != nullptr ? find(loop.replica(), session->id, logins) : std::nullopt] { done(known); });
  };
  if (!parsed || !host_.post_to_loop(look)) {
    done(std::nullopt);
  }
}

std::optional<TokenLogins::Login> TokenLogins::find(const replica::Replica& replica, SessionId session,
                                                    const std::vector<Login>& claimed) {
  const tree::SessionTable& sessions = replica.tree().sessions();
  if (failures_.size() > 2 * sessions.size()) {
    std::erase_if(failures_, [&sessions](const auto& each) { return sessions.find(each.first) == nullptr; });
  }
  int& failures = failures_[session];
  if (failures >= failures_max) {
    return std::nullopt;
  }
  for (const Login& login : claimed) {
    if (replica.logins().has_used(session, {.scheme = login.scheme, .id = login.id})) {
      return login;
    }
  }
  ++failures;
  return std::nullopt;
}

}  // namespace quorate::api
