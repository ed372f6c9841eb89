#include "zookeeper/tree/access/change_effect.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "support/base/text.hpp"

namespace quorate::tree {
namespace {

std::string short_name_of(const Identity& identity) {
  const std::string id = lower(public_id(identity));
  if (identity.scheme != "x509") {
    return id.substr(0, id.find_first_of("/@"));
  }
  const std::size_t key = id.find("cn=");
  const std::string name = key == std::string::npos ? id : id.substr(key + 3);
  return name.substr(0, name.find_first_of(",/+"));
}

std::vector<std::string_view> sorted_parts_of(std::string_view subject) {
  std::vector<std::string_view> parts = split(subject, ',');
  std::ranges::sort(parts);
  return parts;
}

}  // namespace

ChangeEffect::ChangeEffect(const AccessTable& rules, const AccessChange& change, CredentialsView credentials)
    : before_(rules), change_(change), credentials_(credentials) {
  for (std::size_t at = 0; at <= credentials.size(); ++at) {
    for (const AccessRule& rule : rules.rules_of(at < credentials.size() ? credentials[at] : anyone)) {
      (void)after_.change({.rule = rule});
    }
  }
  (void)after_.change(change);
}

std::optional<Right> ChangeEffect::loss_at(std::string_view path) const {
  if (change_.rule.kind < AccessRule::Kind::closed) {
    return loss();
  }
  if (!lies_within(path, change_.rule.target)) {
    return std::nullopt;
  }
  for (const Right right : {Right::read, Right::write}) {
    if (before_.permits(credentials_, path, right) && !after_.permits(credentials_, path, right)) {
      return right;
    }
  }
  return std::nullopt;
}

std::optional<Right> ChangeEffect::loss() const {
  if (change_.rule.kind >= AccessRule::Kind::closed) {
    return loss_at(change_.rule.target);
  }
  const bool loses =
      after_.is_revoked(credentials_) || (before_.is_operator(credentials_) && !after_.is_operator(credentials_));
  return loses ? std::optional(Right::read) : std::nullopt;
}

bool resembles(const Identity& one, const Identity& other) {
  constexpr std::size_t typo_bytes_min = 4;   // Any two shorter names are too much alike.
  constexpr std::size_t typo_bytes_max = 64;  // The comparison takes quadratic time.
  const std::string name = short_name_of(one);
  const std::string other_name = short_name_of(other);
  const bool may_be_typo = name.size() >= typo_bytes_min && std::max(name.size(), other_name.size()) <= typo_bytes_max;
  return name == other_name || (may_be_typo && edit_distance(name, other_name, /*counts_swaps_once=*/true) <= 1) ||
         (one.id.size() == other.id.size() && sorted_parts_of(one.id) == sorted_parts_of(other.id));
}

}  // namespace quorate::tree
