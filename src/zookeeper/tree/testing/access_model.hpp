#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/tree/common/access_rule.hpp"
#include "zookeeper/tree/common/status.hpp"

namespace quorate::tree::testing {

// A naive model of AccessTable: one list of rules, which every question scans. It takes well-formed rules with whole
// ids, and paths outside /zookeeper.
class AccessModel {
 public:
  using Kind = AccessRule::Kind;

  Status change(const AccessChange& change) {
    const AccessRule& wanted = change.rule;
    const auto erased = std::erase_if(rules_, [&](const Rule& rule) {
      return (wanted.is_grant() ? rule.kind >= Kind::reads : rule.kind == wanted.kind) && rule.names(wanted.identity) &&
             rule.target == wanted.target;
    });
    if (!change.removes) {
      rules_.push_back({wanted.kind, std::string(wanted.identity.scheme), std::string(wanted.identity.id),
                        std::string(wanted.target)});
    } else if (erased == 0) {
      return Status::no_node;
    } else if (wanted.is_grant() && !is_guarded(wanted.target)) {
      rules_.push_back({Kind::closed, "", "", std::string(wanted.target)});
    }
    return Status::ok;
  }

  [[nodiscard]] bool is_revoked(CredentialsView credentials) const { return has(credentials, Kind::revoked); }

  [[nodiscard]] bool is_operator(CredentialsView credentials) const {
    return !is_revoked(credentials) &&
           (has(credentials, Kind::operates) || std::ranges::count(credentials, "super", &Identity::scheme) > 0);
  }

  [[nodiscard]] bool permits(CredentialsView credentials, std::string_view path, Right right) const {
    const auto grants = [&](const Rule& rule) {
      return rule.kind >= (right == Right::write ? Kind::writes : Kind::reads) && rule.applies_to(credentials) &&
             (covers(rule.target, path) || (right == Right::exists && covers(path, rule.target)));
    };
    return !is_revoked(credentials) &&
           (is_operator(credentials) || !is_guarded(path) || std::ranges::any_of(rules_, grants));
  }

 private:
  struct Rule {
    Kind kind{};
    std::string scheme;
    std::string id;
    std::string target;

    [[nodiscard]] bool names(const Identity& identity) const { return identity.scheme == scheme && identity.id == id; }
    [[nodiscard]] bool applies_to(CredentialsView credentials) const {
      return scheme == "world" ||
             std::ranges::any_of(credentials, [this](const Identity& each) { return names(each); });
    }
  };

  static bool covers(std::string_view top, std::string_view path) {
    return top == "/" || top == path || path.starts_with(std::string(top) + "/");
  }
  [[nodiscard]] bool has(CredentialsView credentials, Kind kind) const {
    return std::ranges::any_of(rules_,
                               [&](const Rule& rule) { return rule.kind == kind && rule.applies_to(credentials); });
  }
  [[nodiscard]] bool is_guarded(std::string_view path) const {
    return std::ranges::any_of(
        rules_, [&](const Rule& rule) { return rule.kind >= Kind::closed && covers(rule.target, path); });
  }

  std::vector<Rule> rules_;
};

}  // namespace quorate::tree::testing
