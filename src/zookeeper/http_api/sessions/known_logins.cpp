#include "zookeeper/http_api/sessions/known_logins.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/http_api/sessions/session_status.hpp"
#include "zookeeper/replica/sessions/session_logins.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::http_api {
namespace {

KnownLogins::Match find_digest(const replica::Replica& replica, std::string_view id,
                               const std::optional<SessionToken>& token) {
  using enum KnownLogins::Match;
  const tree::Tree& tree = replica.tree();
  const tree::Identity wanted{.scheme = "digest", .id = id};
  const std::string_view user = tree::public_id(wanted);
  const std::vector<tree::AccessRule> rules = tree.access().rules_of({.scheme = "digest", .id = user});
  if (tree.acls().names_digest_id(id) || std::ranges::count(rules, wanted, &tree::AccessRule::identity) > 0) {
    return named;
  }
  const tree::Session* const session = token ? session_of(tree, *token) : nullptr;
  if (session != nullptr && replica.logins().has_used(session->id, wanted)) {
    return named;
  }
  return !rules.empty() || tree.acls().names_digest_user(user) ? other_password : unknown_user;
}

}  // namespace

void KnownLogins::match_digest(const std::string& id, std::string_view token,
                               const std::function<void(DigestMatch)>& done) {
  gate_.ask(
      ReadLevel::session,
      [id, parsed = parse_session_token(token)](MainLoop& loop) { return find_digest(loop.replica(), id, parsed); },
      done);
}

void KnownLogins::recognize(std::string_view token, std::vector<Login> claimed,
                            const std::function<void(std::optional<Login>)>& done) {
  const std::optional<SessionToken> parsed = parse_session_token(token);
  if (!parsed) {
    done(std::nullopt);
    return;
  }
  auto look = [this, session_token = *parsed, logins = std::move(claimed)](MainLoop& loop) {
    const tree::Session* const session = session_of(loop.replica().tree(), session_token);
    return session != nullptr ? find(loop.replica(), session->id, logins) : std::nullopt;
  };
  gate_.ask(ReadLevel::session, std::move(look), [done](const auto& known) { done(known.value_or(std::nullopt)); });
}

std::optional<KnownLogins::Login> KnownLogins::find(const replica::Replica& replica, SessionId session,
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

}  // namespace quorate::http_api
