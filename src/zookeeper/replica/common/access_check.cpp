#include "zookeeper/replica/common/access_check.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/common/access_reports.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/acl/acl.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::replica {
namespace {

namespace may = tree::permission;

// The credentials of one client that could have the identity, without its address.
using Login = std::vector<tree::Identity>;

struct Permission {
  std::string_view key;
  std::int32_t bit = 0;
  std::string_view action;
};
constexpr auto permissions =
    std::to_array<Permission>({{.key = "read", .bit = may::read, .action = "read"},
                               {.key = "write", .bit = may::write, .action = "write"},
                               {.key = "create", .bit = may::create, .action = "create children"},
                               {.key = "delete", .bit = may::remove, .action = "delete children"},
                               {.key = "admin", .bit = may::admin, .action = "change the ACL"}});

// The znode whose ACL decides: the one at the path, or else its nearest ancestor, below which it would be created.
struct Subject {
  std::string_view path;
  std::string_view nearest;
  tree::AclId acl{};
  bool is_ephemeral = false;

  [[nodiscard]] bool exists() const { return nearest == path; }
};

// The search is binary, because a path may have very many names, and each lookup reads all of its path.
Subject subject_at(const tree::Tree& tree, std::string_view path) {
  Subject subject{.path = path, .nearest = "/", .acl = tree.find("/").value_or(tree::ZnodeView{}).acl};
  std::vector<std::size_t> ends;
  for (std::size_t end = 1; end < path.size();) {
    end = std::min(path.find('/', end + 1), path.size());
    ends.push_back(end);
  }
  const auto missing =
      std::ranges::partition_point(ends, [&](std::size_t end) { return tree.find(path.substr(0, end)).has_value(); });
  if (missing != ends.begin()) {
    subject.nearest = path.substr(0, *std::prev(missing));
    subject.acl = tree.find(subject.nearest).value_or(tree::ZnodeView{}).acl;
    subject.is_ephemeral =
        tree.state_of(subject.nearest).value_or(tree::ZnodeState{}).kind == tree::ZnodeKind::ephemeral;
  }
  return subject;
}

// The topmost znode that has to be created. A grant for it covers those below it.
std::string_view first_missing(const Subject& subject) {
  return subject.path.substr(0, subject.path.find('/', subject.nearest.size() + 1));
}

// Whether the server would let the request pass. Whoever creates a missing znode chooses its value and its ACL, so all
// writes to it come down to that create. A read of it passes if it is answered with NoNode.
bool decide(const tree::Tree& tree, tree::CredentialsView credentials, const Subject& subject, std::int32_t bit) {
  if (subject.exists()) {
    return tree::may_use(tree, credentials, subject.path, subject.acl, bit) &&
           !(bit == may::create && subject.is_ephemeral);
  }
  if (bit == may::read) {
    return tree.permits(credentials, subject.path, tree::Right::read);
  }
  return tree.permits(credentials, subject.path, tree::Right::write) && !subject.is_ephemeral &&
         tree::may_use(tree, credentials, first_missing(subject), subject.acl, may::create);
}

bool decide_at(const tree::Tree& tree, Login login, std::string_view address, const Subject& subject,
               std::int32_t bit) {
  login.insert(login.begin(), {.scheme = "ip", .id = address});
  return decide(tree, login, subject, bit);
}

// Returns the networks of the `ip` entries that give the permission.
std::vector<std::string_view> networks_for(const tree::Tree& tree, const Subject& subject, std::int32_t bit) {
  std::vector<std::string_view> networks;
  for (const tree::AclEntry& entry : tree.acls().entries(subject.acl)) {
    if (entry.identity.scheme == "ip" && (entry.permissions & (subject.exists() ? bit : may::create)) != 0) {
      networks.push_back(entry.identity.id);
    }
  }
  return networks;
}

// No listing shows a hash, so a user's name stands for the passwords that the rules or the ACL name, and that still
// work. Each of them costs a pass over the ACL. Beyond the limit, one password that nothing names stands for the rest.
std::vector<Login> logins_of_user(const tree::Tree& tree, const tree::Identity& user, const Subject& subject) {
  constexpr std::size_t passwords_max = 16;
  std::vector<Login> logins;
  std::vector<Login> revoked;
  const auto add = [&](const tree::Identity& named) {
    if (named.scheme != "digest" || named == user || public_id(named) != user.id || logins.size() > passwords_max) {
      return;
    }
    const Login login{named};
    if (tree.access().is_revoked(login)) {
      revoked = {login};
    } else if (!std::ranges::contains(logins, login)) {
      logins.push_back(logins.size() < passwords_max ? login : Login{user});
    }
  };
  for (const tree::AccessRule& rule : tree.access().rules_of(user)) {
    add(rule.identity);
  }
  for (const tree::AclEntry& entry : tree.acls().entries(subject.acl)) {
    add(entry.identity);
  }
  return !logins.empty() ? logins : !revoked.empty() ? revoked : std::vector<Login>{Login{user}};
}

// Returns the logins that the query can mean. There is more than one only if their passwords differ.
std::vector<Login> logins_for(const tree::Tree& tree, tree::CredentialsView caller, const tree::Identity* own,
                              const tree::Identity& identity, const Subject& subject, const Owners& owners) {
  constexpr tree::Identity super{.scheme = "super", .id = ""};
  const bool has_hash = public_id(identity) != identity.id;
  if (own != nullptr && (has_hash || !tree.access().is_operator(caller))) {
    // The credentials that a login has earned directly follow it.
    Login login{*own};
    for (auto next = caller.begin() + (own - caller.data()) + 1; next != caller.end() && !is_login(*next); ++next) {
      if (next->scheme != "ip") {
        login.push_back(*next);
      }
    }
    return {login};
  }
  if (std::ranges::contains(owners.super_users, public_name(identity))) {
    // The server's files have the super user's hash, but Owners does not.
    return has_hash ? std::vector<Login>{Login{identity, super}, Login{identity}}
                    : std::vector<Login>{Login{identity, super}};
  }
  if (identity.scheme == "sasl" && !owners.sasl_permit.empty()) {
    return {Login{identity, {.scheme = "quorate", .id = owners.sasl_permit}}};
  }
  return identity.scheme == "digest" && !has_hash ? logins_of_user(tree, identity, subject)
                                                  : std::vector<Login>{Login{identity}};
}

std::string explain_grants(const tree::Tree& tree, tree::CredentialsView login, std::string_view path) {
  const tree::AccessTable& access = tree.access();
  if (access.is_revoked(login)) {
    return "The identity is revoked, so it cannot log in.";
  }
  if (access.is_operator(login)) {
    return "The identity is an operator, so neither grants nor ACLs limit it.";
  }
  if (path.starts_with("/zookeeper/quota/")) {
    return "A quota needs the grant of its subtree. Changing it also needs that of its own path, if that is guarded.";
  }
  if (const std::optional<tree::AccessRule> grant = access.grant_for(login, path)) {
    return std::string("The grant for ") + public_name(grant->identity) + " to " + std::string(name_of(grant->kind)) +
           " at " + std::string(grant->target) + " applies.";
  }
  const std::string guard(access.guard_of(path));
  if (guard.empty()) {
    return "The path is not guarded, so only ACLs protect it.";
  }
  return tree.permits(login, path, tree::Right::read)
             ? "Every client may read this path."
             : "The subtree " + guard + " is guarded, and the identity has no grant at this path or above it.";
}

// The answers as sets of permission bits. One that is neither allowed nor denied depends on the address or login.
struct Verdict {
  std::int32_t allowed = 0;
  std::int32_t denied = 0;
  std::int32_t by_address = 0;
  std::int32_t by_password = 0;
  std::int32_t granted = 0;  // The grants alone would allow these.
};

Verdict verdict_of(const tree::Tree& tree, const std::vector<Login>& logins, const Subject& subject) {
  Verdict verdict{.allowed = may::all, .denied = may::all};
  for (const Permission& permission : permissions) {
    const std::int32_t bit = permission.bit;
    const std::vector<std::string_view> networks = networks_for(tree, subject, bit);
    std::optional<std::pair<bool, bool>> previous;
    for (const Login& login : logins) {
      // Any of these networks gives the same answer, so the check uses the base address of one.
      const bool anywhere = decide(tree, login, subject, bit);
      const bool somewhere =
          anywhere || (!networks.empty() && decide_at(tree, login, split(networks.front(), '/').front(), subject, bit));
      const std::pair outcome(anywhere, somewhere);
      verdict.allowed &= anywhere ? may::all : ~bit;
      verdict.denied &= somewhere ? ~bit : may::all;
      verdict.by_address |= anywhere == somewhere ? 0 : bit;
      verdict.by_password |= previous.value_or(outcome) == outcome ? 0 : bit;
      const std::string_view guarded = subject.exists() ? subject.path : first_missing(subject);
      verdict.granted |= tree.permits(login, guarded, tree::right_for(bit)) ? bit : 0;
      previous = outcome;
    }
  }
  return verdict;
}

// Lists what the permissions let a client do, such as "read or write".
std::string actions_of(const Subject& subject, std::int32_t bits) {
  std::vector<std::string_view> actions;
  for (const Permission& permission : permissions) {
    if ((bits & permission.bit) != 0 && (subject.exists() || permission.bit == may::read)) {
      actions.push_back(permission.action);
    } else if ((bits & permission.bit) == may::create) {
      actions.emplace_back("create the znode");
    }
  }
  std::string text;
  for (const std::string_view& action : actions) {
    append_item(text, action, &action == &actions.back() ? " or " : ", ");
  }
  return text;
}

std::string explain_znode(const Subject& subject, const Verdict& verdict) {
  const std::string nearest(subject.nearest);
  const std::int32_t refused = verdict.granted & verdict.denied;
  if (subject.exists()) {
    const std::int32_t by_acl = subject.is_ephemeral ? refused & ~may::create : refused;
    return (by_acl == 0 ? ""
                        : " The ACL of the znode does not let this identity " + actions_of(subject, by_acl) + ".") +
           (subject.is_ephemeral ? " The znode is ephemeral, so it cannot have children." : "");
  }
  if ((refused & may::create) == 0) {
    return " The znode does not exist.";
  }
  return " The znode does not exist, and " +
         (subject.is_ephemeral ? "the ephemeral znode " + nearest + " cannot have children."
                               : "the ACL of " + nearest + " does not let this identity create children.");
}

// Only an operator learns the networks, because others may not be allowed to read the ACL.
std::string explain_address(const tree::Tree& tree, tree::CredentialsView caller, const Login& login,
                            const Subject& subject, std::int32_t bits) {
  constexpr std::size_t networks_shown_max = 4;
  const std::string text = " Whether it may " + actions_of(subject, bits) + " depends on its address";
  if (!tree.access().is_operator(caller)) {
    const auto address = std::ranges::find(caller, "ip", &tree::Identity::scheme);
    std::int32_t here = 0;
    for (const Permission& each : permissions) {
      here |= address != caller.end() && decide_at(tree, login, address->id, subject, each.bit) ? each.bit & bits : 0;
    }
    return text +
           (here == 0 ? ", and yours is not admitted." : ", and yours lets it " + actions_of(subject, here) + ".");
  }
  const std::vector<std::string_view> networks = networks_for(tree, subject, bits);
  std::string named;
  for (std::size_t at = 0; at < std::min(networks.size(), networks_shown_max); ++at) {
    append_item(named, networks[at], ", ");
  }
  return text + ": the ACL names " + named + (networks.size() > networks_shown_max ? " and more." : ".");
}

// Says which password or certificate the answer is about.
std::string explain_secret(const tree::Tree& tree, const tree::Identity& identity, const std::vector<Login>& logins,
                           const Subject& subject, const Verdict& verdict) {
  if (verdict.by_password != 0) {
    return " Whether it may " + actions_of(subject, verdict.by_password) +
           " depends on its password, because the ACL, the rules and the server's files do not all name the same one.";
  }
  if (tree.access().is_revoked(logins.front())) {
    return "";
  }
  if (identity.scheme == "digest" && public_id(identity) == identity.id && logins.front() != Login{identity}) {
    return " This is the answer for the right password.";
  }
  const auto is_revocation = [](const tree::AccessRule& rule) { return rule.kind == tree::AccessRule::Kind::revoked; };
  return identity.scheme == "x509" && std::ranges::any_of(tree.access().rules_of(identity), is_revocation)
             ? " This is the answer for its certificates that are not revoked."
             : "";
}

}  // namespace

std::string check_access(const tree::Tree& tree, tree::CredentialsView caller, const tree::Identity* own,
                         const wire::AccessQuery& query, const Owners& owners) {
  const Subject subject = subject_at(tree, query.target);
  const std::vector<Login> logins = logins_for(tree, caller, own, query.identity, subject, owners);
  const Verdict verdict = verdict_of(tree, logins, subject);
  // Without a grant, the caller learns nothing that depends on a znode.
  const bool shows_znode = tree.permits(caller, subject.path, tree::Right::read);
  const auto granted = std::ranges::find_if(
      logins, [&](const Login& login) { return tree.permits(login, subject.path, tree::Right::read); });
  const Login& login = granted != logins.end() ? *granted : logins.front();
  std::string reason = explain_grants(tree, login, subject.path);
  reason += shows_znode ? explain_znode(subject, verdict) : "";
  if (!subject.exists() && (verdict.granted & may::create) == 0 &&
      tree.permits(login, subject.path, tree::Right::write)) {
    reason.append(" No grant lets this identity create its parent ").append(first_missing(subject)).append(".");
  }
  std::vector<std::string_view> depends_on;
  if (verdict.by_address != 0) {
    depends_on.emplace_back("address");
    reason += explain_address(tree, caller, login, subject, verdict.by_address);
  }
  if (verdict.by_password != 0) {
    depends_on.emplace_back("password");
  }
  reason += tree.access().is_operator(caller) ? explain_secret(tree, query.identity, logins, subject, verdict) : "";
  JsonWriter json = json_line();
  json.field("identity", public_name(query.identity)).field("path", query.target);
  json.field("exists", shows_znode ? std::optional(subject.exists()) : std::nullopt);
  for (const Permission& permission : permissions) {
    const bool is_certain = ((verdict.allowed | verdict.denied) & permission.bit) != 0;
    json.field(permission.key, is_certain ? std::optional((verdict.allowed & permission.bit) != 0) : std::nullopt);
  }
  return json.field("depends_on", depends_on).field("reason", reason).finish();
}

}  // namespace quorate::replica
