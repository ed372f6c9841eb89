#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "zookeeper/tree/common/access_rule.hpp"
#include "zookeeper/tree/common/status.hpp"

namespace quorate::tree {

// AccessTable holds a cluster's grants, closed paths, operators and revocations, and decides what they permit. It knows
// nothing of znodes, so a refusal cannot reveal whether one exists.
//
// It is replicated state: every result depends only on the set of rules, and not on the order in which they came.
class AccessTable {
 public:
  static constexpr std::size_t rules_max = 50'000;
  static constexpr std::size_t text_bytes_max = 1024;  // The limit for an id, and for a path.
  static constexpr std::size_t all_bytes_max = 20U << 20;

  // Is told of each single rule that a change adds or removes. The views last for the call.
  using Listener = std::function<void(const AccessChange&)>;

  // Adds or removes a rule. The caller checks who may do that. Errors: bad_arguments for a malformed rule, no_node if
  // there is nothing to remove, and quota_exceeded if the table is full.
  [[nodiscard]] Status change(const AccessChange& change, const Listener& listener = {});
  // Repeats or reverses what a Listener was told. Unlike change(), it never closes a path by itself, and a rule that is
  // already absent is no error.
  [[nodiscard]] Status replay(const AccessChange& step);
  // Returns the status that change() would return.
  [[nodiscard]] Status check(const AccessChange& change) const;
  // Returns what is wrong with the form of a change, or an empty text.
  [[nodiscard]] static std::string_view fault_of(const AccessChange& change);

  // Whether the rules let a client with these credentials use `path`, which need not be valid. The ACL applies too.
  [[nodiscard]] bool permits(CredentialsView credentials, std::string_view path, Right right) const {
    return empty() || decide(credentials, path, right);
  }
  // The super user counts as an operator, and a client with a revoked login does not.
  [[nodiscard]] bool is_operator(CredentialsView credentials) const;
  [[nodiscard]] bool is_revoked(CredentialsView credentials) const;
  // Returns the strongest grant of these credentials at or above `path`.
  [[nodiscard]] std::optional<AccessRule> grant_for(CredentialsView credentials, std::string_view path) const;
  [[nodiscard]] bool has_grant_below(CredentialsView credentials, std::string_view path) const;
  // Returns the highest path at or above `path` that has a grant or was closed, or an empty text.
  [[nodiscard]] std::string_view guard_of(std::string_view path) const;
  // Returns the roots of the subtrees below the readable `path` that the credentials may not read.
  [[nodiscard]] std::vector<std::string_view> hidden_below(CredentialsView credentials, std::string_view path) const;

  // Visits the rules up to the kind `last`, ordered by kind, identity and target. Views last until the next change.
  void for_each(const std::function<void(const AccessRule&)>& visit,
                AccessRule::Kind last = AccessRule::Kind::writes) const;
  // Returns the rules that name `identity`. A digest id without its hash stands for all passwords of that user.
  [[nodiscard]] std::vector<AccessRule> rules_of(const Identity& identity) const;

  [[nodiscard]] bool empty() const { return rules_.empty(); }
  [[nodiscard]] std::size_t size() const { return rules_.size(); }
  [[nodiscard]] bool has_guards() const { return !guards_.empty(); }
  // Both are 0 without rules. The second covers only operators and revocations, so it shows when those have changed.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  [[nodiscard]] std::uint64_t logins_digest() const { return logins_digest_; }

 private:
  using Stored = std::tuple<AccessRule::Kind, std::string, std::string, std::string>;  // Then scheme, id and target.
  using Grants = std::map<std::string, Right, std::less<>>;
  // The rules of one identity, so that a request needs one lookup for each login.
  struct Holder {
    Grants grants;
    std::size_t revocations = 0;
    bool is_operator = false;
  };
  struct IdHash {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    using is_avalanching = void;  // NOLINT(readability-identifier-naming)
    std::size_t operator()(std::string_view id) const;
  };
  using Holders = boost::unordered_flat_map<std::string, Holder, IdHash, std::equal_to<>>;

  [[nodiscard]] bool decide(CredentialsView credentials, std::string_view path, Right right) const;
  [[nodiscard]] bool decide_in_full(CredentialsView credentials, std::string_view path, Right right) const;
  [[nodiscard]] const Holder* holder_of(const Identity& identity) const;
  // Returns the stored rules that the removal of `rule` takes away.
  [[nodiscard]] std::vector<AccessRule> matches_of(const AccessRule& rule) const;
  void set(const AccessRule& rule, bool is_present, const Listener& listener);

  std::set<Stored, std::less<>> rules_;
  // The rest is derived from rules_.
  std::array<Holders, 4> holders_;                          // By scheme.
  std::map<std::string, std::size_t, std::less<>> guards_;  // How many rules name each path.
  std::size_t revoked_users_ = 0;                           // The revocations of a digest user with any password.
  std::size_t bytes_ = 0;
  std::uint64_t digest_ = 0;
  std::uint64_t logins_digest_ = 0;
};

inline constexpr Identity anyone{.scheme = "world", .id = "anyone"};

// Splits "SCHEME:ID". It also accepts "anyone".
[[nodiscard]] Identity parse_identity(std::string_view text);
// The reverse, without the hash of a digest id.
[[nodiscard]] std::string public_name(const Identity& identity);

// Returns a text such as "revoked x509:CN=alice", without the hash of a digest id.
[[nodiscard]] std::string describe(const AccessChange& change);
// Whether a rule for the valid path `top` applies to `path`.
[[nodiscard]] bool lies_within(std::string_view path, std::string_view top);

}  // namespace quorate::tree
