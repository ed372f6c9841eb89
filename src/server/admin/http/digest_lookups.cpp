#include "server/admin/http/digest_lookups.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "api/sessions/session_token.hpp"
#include "api/sessions/standing.hpp"
#include "replica/sessions/session_logins.hpp"
#include "tree/access/access_table.hpp"

namespace quorate::server {
namespace {

DigestLookups::Outcome match_digest(const replica::Replica& replica, std::string_view id,
                                    const std::optional<api::SessionToken>& token) {
  using enum DigestLookups::Match;
  if (!replica.is_complete()) {  // An incomplete tree's ACLs may still name a replaced password.
    return std::unexpected(api::incomplete_tree);
  }
  const tree::Tree& tree = replica.tree();
  const tree::Identity wanted{.scheme = "digest", .id = id};
  const std::string_view user = tree::public_id(wanted);
  const std::vector<tree::AccessRule> rules = tree.access().rules_of({.scheme = "digest", .id = user});
  if (tree.acls().names_digest_id(id) || std::ranges::count(rules, wanted, &tree::AccessRule::identity) > 0) {
    return named;
  }
  const tree::Session* const session = token ? api::session_of(tree, *token) : nullptr;
  if (session != nullptr && replica.logins().has_used(session->id, wanted)) {
    return named;
  }
  return !rules.empty() || tree.acls().names_digest_user(user) ? other_password : unknown_user;
}

}  // namespace

void DigestLookups::find(const std::string& id, std::string_view session_token, const Receiver& then) {
  // The receiver holds the request, so it travels back to the HTTP thread and is destroyed there.
  auto look_up = [this, id, token = api::parse_session_token(session_token), receiver = then](LoopView& view) mutable {
    service_.post([back = std::move(receiver), outcome = match_digest(view.replica, id, token)] { back(outcome); });
  };
  if (!loop_.post(std::move(look_up))) {
    then(std::unexpected(api::no_loop));
  }
}

}  // namespace quorate::server
