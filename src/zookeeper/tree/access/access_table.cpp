#include "zookeeper/tree/access/access_table.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "support/base/checksum.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::tree {
namespace {

using RuleKind = AccessRule::Kind;

constexpr std::size_t no_scheme = 4;
constexpr std::string_view quotas_top = "/zookeeper/quota";
constexpr std::string_view config_top = "/zookeeper/config";

std::size_t scheme_number(std::string_view scheme) {
  return scheme == "x509" ? 0 : scheme == "digest" ? 1 : scheme == "sasl" ? 2 : scheme == "world" ? 3 : no_scheme;
}

template <class Word>
Word word_at(const char* bytes) {
  Word word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return word;
}

template <class Word>
bool has_same_words(const char* one, const char* other, std::size_t size) {
  const std::size_t last = size - sizeof(Word);  // The last word overlaps the one before.
  for (std::size_t at = 0; at < last; at += sizeof(Word)) {
    if (word_at<Word>(one + at) != word_at<Word>(other + at)) {
      return false;
    }
  }
  return word_at<Word>(one + last) == word_at<Word>(other + last);
}

// Compares two texts of `size` bytes, at least one. They are short, so a call of memcmp would double the cost.
bool has_same_bytes(const char* one, const char* other, std::size_t size) {
  return size >= 8   ? has_same_words<std::uint64_t>(one, other, size)
         : size >= 4 ? has_same_words<std::uint32_t>(one, other, size)
                     : has_same_words<std::uint8_t>(one, other, size);
}

struct WantedId : std::string_view {
  bool operator==(const std::string& stored) const {
    return size() == stored.size() && has_same_bytes(data(), stored.data(), size());
  }
};

// The root covers malformed paths too, and among them "", which is its alias.
bool is_covered_by(std::string_view path, std::string_view top) {
  return top.size() == 1 || ((path.size() > top.size() ? path[top.size()] == '/' : path.size() == top.size()) &&
                             has_same_bytes(path.data(), top.data(), top.size()));
}

template <class Map, class Predicate>
[[gnu::noinline]] const typename Map::value_type* search_prefixes(const Map& by_path, std::string_view path,
                                                                  Predicate is_wanted) {
  for (std::size_t end = 1; end <= AccessTable::text_bytes_max; end = std::min(path.find('/', end + 1), path.size())) {
    const auto found = by_path.find(end == 1 ? std::string_view("/") : path.substr(0, end));
    if (found != by_path.end() && is_wanted(found->second)) {
      return &*found;
    }
    if (end >= path.size()) {
      break;
    }
  }
  return nullptr;
}

// Returns the highest element at or above `path` whose value is wanted, or null.
template <class Map, class Predicate>
const typename Map::value_type* find_above(const Map& by_path, std::string_view path, Predicate is_wanted) {
  if (by_path.size() == 1) {
    const auto& only = *by_path.begin();
    return is_wanted(only.second) && is_covered_by(path, only.first) ? &only : nullptr;
  }
  return search_prefixes(by_path, path, is_wanted);
}

// Returns the elements strictly below `path`. They end before PATH0, because '0' follows '/' in ASCII.
template <class Map>
auto all_below(const Map& by_path, std::string_view path) {
  const std::string top(path == "/" ? "" : path);
  return std::ranges::subrange(by_path.upper_bound(top + '/'), by_path.lower_bound(top + '0'));
}

auto key_of_rule(const AccessRule& rule) {
  return std::tuple(rule.kind, rule.identity.scheme, rule.identity.id, rule.target);
}

AccessRule view_of_rule(const auto& stored) {
  const auto& [kind, scheme, id, target] = stored;
  return {.kind = kind, .identity = {.scheme = scheme, .id = id}, .target = target};
}

// An identity has one grant for a path, so a grant to read replaces one to write, and the reverse.
AccessRule other_grant(AccessRule grant) {
  grant.kind = grant.kind == RuleKind::reads ? RuleKind::writes : RuleKind::reads;
  return grant;
}

bool lacks_hash(const Identity& identity) {
  return identity.scheme == "digest" && !identity.id.contains(':');
}

std::string_view fault_of_identity(const AccessChange& change) {
  const AccessRule& rule = change.rule;
  if (rule.kind == RuleKind::closed) {
    return rule.identity == Identity{} ? "" : "a closed path has no identity";
  }
  if (rule.identity == anyone) {
    return rule.is_grant() ? "" : "only a grant can name anyone";
  }
  if (!is_login(rule.identity) || public_id(rule.identity).empty()) {
    return "an identity is x509:SUBJECT, sasl:NAME, digest:USER:HASH or anyone";
  }
  // Any client can log in under any user name, so the name alone must never give a right.
  return lacks_hash(rule.identity) && !change.removes && rule.kind != RuleKind::revoked
             ? "a digest identity needs its hash, as in an ACL: digest:USER:HASH"
             : "";
}

}  // namespace

// Only operators choose the stored ids, so the hash needs no secret.
std::size_t AccessTable::IdHash::operator()(std::string_view id) const {
  constexpr std::uint64_t odd = 0x9E3779B97F4A7C15;
  if (id.size() < sizeof odd) [[unlikely]] {
    return static_cast<std::size_t>(checksum(id, 0));
  }
  const std::size_t last = id.size() - sizeof odd;
  std::uint64_t hash = word_at<std::uint64_t>(id.data() + last) * odd;
  for (std::size_t at = 0; at < last; at += sizeof odd) {
    hash = (std::byteswap(hash) ^ word_at<std::uint64_t>(id.data() + at)) * odd;
  }
  return static_cast<std::size_t>(hash ^ (hash >> 32U));
}

std::string_view AccessTable::fault_of(const AccessChange& change) {
  const AccessRule& rule = change.rule;
  if (rule.kind < RuleKind::revoked || rule.kind > RuleKind::writes) {
    return "the kind of rule is unknown";
  }
  if (rule.identity.id.size() > text_bytes_max || rule.target.size() > text_bytes_max) {
    return "an identity and a path have at most 1,024 bytes each";
  }
  if (rule.kind >= RuleKind::closed && !is_valid_path(rule.target)) {
    return "a path starts with a slash, does not end with one, and has no name that is empty, . or ..";
  }
  const bool may_have_target =
      rule.kind >= RuleKind::closed || (rule.kind == RuleKind::revoked && rule.identity.scheme == "x509");
  return may_have_target || rule.target.empty() ? fault_of_identity(change) : "this rule has no target";
}

Status AccessTable::check(const AccessChange& change) const {
  const AccessRule& rule = change.rule;
  if (!fault_of(change).empty()) {
    return Status::bad_arguments;
  }
  if (change.removes) {
    return matches_of(rule).empty() ? Status::no_node : Status::ok;
  }
  const bool fits = size() < rules_max && bytes_ + rule.identity.id.size() + rule.target.size() <= all_bytes_max;
  const bool replaces =
      rules_.contains(key_of_rule(rule)) || (rule.is_grant() && rules_.contains(key_of_rule(other_grant(rule))));
  return fits || replaces ? Status::ok : Status::quota_exceeded;
}

Status AccessTable::change(const AccessChange& change, const Listener& listener) {
  const AccessRule& rule = change.rule;
  if (const Status status = check(change); status != Status::ok) {
    return status;
  }
  if (!change.removes) {
    if (rule.is_grant()) {
      set(other_grant(rule), false, listener);
    }
    set(rule, true, listener);
    return Status::ok;
  }
  for (const AccessRule& each : matches_of(rule)) {
    set(each, false, listener);
  }
  // Taking the last grant away must not open its path to everybody.
  if (rule.is_grant() && guard_of(rule.target).empty()) {
    set({.kind = RuleKind::closed, .target = rule.target}, true, listener);
  }
  return Status::ok;
}

Status AccessTable::replay(const AccessChange& step) {
  if (!step.removes) {
    return change(step);
  }
  set(step.rule, false, {});
  if (step.rule.is_grant()) {
    set(other_grant(step.rule), false, {});  // The journal may lack the step that had replaced this grant.
  }
  return Status::ok;
}

std::vector<AccessRule> AccessTable::matches_of(const AccessRule& rule) const {
  std::vector<AccessRule> found = rule.kind == RuleKind::closed ? std::vector{rule} : rules_of(rule.identity);
  std::erase_if(found, [&](const AccessRule& each) {
    return each.target != rule.target || (rule.is_grant() ? !each.is_grant() : each.kind != rule.kind) ||
           !rules_.contains(key_of_rule(each));
  });
  return found;
}

void AccessTable::set(const AccessRule& rule, bool is_present, const Listener& listener) {
  const Stored stored(key_of_rule(rule));  // `rule` may point into the element that is erased.
  if (is_present ? !rules_.insert(stored).second : rules_.erase(stored) == 0) {
    return;
  }
  if (listener) {
    listener({.rule = view_of_rule(stored), .removes = !is_present});
  }
  const auto& [kind, scheme, id, target] = stored;
  const auto count = [is_present]<class Sum>(Sum& sum, Sum amount) { sum = is_present ? sum + amount : sum - amount; };
  const std::uint64_t term = checksum(target, checksum(id, checksum(scheme, std::to_underlying(kind))));
  count(digest_, term);
  count(bytes_, id.size() + target.size());
  if (kind < RuleKind::closed) {
    count(logins_digest_, term);
  } else if (count(guards_[target], 1UZ); guards_[target] == 0) {
    guards_.erase(target);
  }
  if (kind == RuleKind::closed) {
    return;
  }
  Holders& holders = holders_.at(scheme_number(scheme));
  Holder& holder = holders[id];
  if (kind == RuleKind::revoked) {
    count(holder.revocations, 1UZ);
    count(revoked_users_, lacks_hash({.scheme = scheme, .id = id}) ? 1UZ : 0UZ);
  } else if (kind == RuleKind::operates) {
    holder.is_operator = is_present;
  } else if (is_present) {
    holder.grants[target] = kind == RuleKind::writes ? Right::write : Right::read;
  } else {
    holder.grants.erase(target);
  }
  if (holder.grants.empty() && holder.revocations == 0 && !holder.is_operator) {
    holders.erase(id);
  }
}

const AccessTable::Holder* AccessTable::holder_of(const Identity& identity) const {
  const std::size_t scheme = scheme_number(identity.scheme);
  if (scheme == no_scheme) {
    return nullptr;
  }
  const auto found = holders_[scheme].find(WantedId{identity.id});
  return found == holders_[scheme].end() ? nullptr : &found->second;
}

// A shortcut for nearly all requests: the only login has a grant for the path, and no revocation can apply.
[[gnu::flatten, gnu::noinline]] bool AccessTable::decide(CredentialsView credentials, std::string_view path,
                                                         Right right) const {
  // The address comes first, and the mark of a certificate follows its login.
  const bool has_one_login = credentials.size() == 2 || (credentials.size() == 3 && !is_login(credentials[2]));
  if (has_one_login && !is_login(credentials[0]) && (revoked_users_ == 0 || credentials[1].scheme != "digest")) {
    const Holder* const holder = holder_of(credentials[1]);
    if (holder != nullptr && holder->revocations == 0 && !is_covered_by(path, quotas_top) &&
        find_above(holder->grants, path, [right](Right held) { return held >= right; }) != nullptr) {
      return true;
    }
  }
  return decide_in_full(credentials, path, right);
}

[[gnu::noinline]] bool AccessTable::decide_in_full(CredentialsView credentials, std::string_view path,
                                                   Right right) const {
  if (is_revoked(credentials)) {
    return false;
  }
  if (is_operator(credentials) || (right != Right::write && is_covered_by(path, config_top))) {
    return true;
  }
  const auto passes = [&](std::string_view at) {
    if (guard_of(at).empty()) {
      return true;
    }
    const std::optional<AccessRule> grant = grant_for(credentials, at);
    return grant ? right != Right::write || grant->kind == RuleKind::writes
                 : right == Right::exists && has_grant_below(credentials, at);
  };
  // A quota's znodes tell of its subtree. A team may read its own, but a guard above them stops it from raising it.
  if (is_covered_by(path, quotas_top)) {
    return passes(path.substr(quotas_top.size())) && (right != Right::write || passes(path));
  }
  return passes(path);
}

bool AccessTable::is_operator(CredentialsView credentials) const {
  const auto operates = [this](const Identity& credential) {
    const Holder* const holder = logins_digest_ == 0 ? nullptr : holder_of(credential);
    return credential.scheme == "super" || (holder != nullptr && holder->is_operator);
  };
  return std::ranges::any_of(credentials, operates) && !is_revoked(credentials);
}

bool AccessTable::is_revoked(CredentialsView credentials) const {
  for (std::size_t at = 0; at < credentials.size() && logins_digest_ != 0; ++at) {
    const Identity& login = credentials[at];
    // The credential `super` directly follows the login that has earned it. That login always works.
    if (!is_login(login) || (at + 1 < credentials.size() && credentials[at + 1].scheme == "super")) {
      continue;
    }
    const auto has = [&](std::string_view id, std::string_view certificate) {
      const Holder* const holder = holder_of({.scheme = login.scheme, .id = id});
      return holder != nullptr && holder->revocations > 0 &&
             rules_.contains(std::tuple(RuleKind::revoked, login.scheme, id, certificate));
    };
    const auto mark = std::ranges::find_if(credentials, is_certificate_mark);
    if (has(login.id, "") || (revoked_users_ > 0 && has(public_id(login), "")) ||
        (mark != credentials.end() && has(login.id, mark->id.substr(certificate_prefix.size())))) {
      return true;
    }
  }
  return false;
}

std::optional<AccessRule> AccessTable::grant_for(CredentialsView credentials, std::string_view path) const {
  for (const Right right : {Right::write, Right::read}) {
    for (std::size_t at = 0; at <= credentials.size(); ++at) {
      const Identity& identity = at < credentials.size() ? credentials[at] : anyone;
      const Holder* const holder = holder_of(identity);
      const auto is_wanted = [right](Right held) { return held == right; };
      if (const auto* grant = holder == nullptr ? nullptr : find_above(holder->grants, path, is_wanted)) {
        return AccessRule{.kind = right == Right::write ? RuleKind::writes : RuleKind::reads,
                          .identity = identity,
                          .target = grant->first};
      }
    }
  }
  return std::nullopt;
}

bool AccessTable::has_grant_below(CredentialsView credentials, std::string_view path) const {
  const auto has_one = [&](const Identity& identity) {
    const Holder* const holder = holder_of(identity);
    return holder != nullptr && !all_below(holder->grants, path).empty();
  };
  return has_one(anyone) || std::ranges::any_of(credentials, has_one);
}

std::string_view AccessTable::guard_of(std::string_view path) const {
  const auto* guard = find_above(guards_, path, [](std::size_t /*rules*/) { return true; });
  return guard == nullptr ? std::string_view() : guard->first;
}

std::vector<std::string_view> AccessTable::hidden_below(CredentialsView credentials, std::string_view path) const {
  std::vector<std::string_view> tops;
  if (!has_guards() || !guard_of(path).empty() || is_operator(credentials)) {
    return tops;  // The grant that makes a guarded path readable covers everything below it.
  }
  for (const auto& [guard, rules] : all_below(guards_, path)) {
    if (guard_of(guard) == guard && !permits(credentials, guard, Right::read)) {
      tops.emplace_back(guard);
    }
  }
  return tops;
}

void AccessTable::for_each(const std::function<void(const AccessRule&)>& visit, RuleKind last) const {
  for (auto each = rules_.begin(); each != rules_.end() && std::get<RuleKind>(*each) <= last; ++each) {
    visit(view_of_rule(*each));
  }
}

std::vector<AccessRule> AccessTable::rules_of(const Identity& identity) const {
  std::vector<AccessRule> found;
  for (const RuleKind kind : {RuleKind::revoked, RuleKind::operates, RuleKind::reads, RuleKind::writes}) {
    for (auto each = rules_.lower_bound(key_of_rule({.kind = kind, .identity = identity})); each != rules_.end();
         ++each) {
      const AccessRule rule = view_of_rule(*each);
      if (rule.kind != kind || rule.identity.scheme != identity.scheme || !rule.identity.id.starts_with(identity.id)) {
        break;
      }
      if (rule.identity.id == identity.id || public_id(rule.identity) == identity.id) {
        found.push_back(rule);
      }
    }
  }
  return found;
}

Identity parse_identity(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) {
    return text == anyone.id ? anyone : Identity{.scheme = text, .id = ""};
  }
  return {.scheme = text.substr(0, colon), .id = text.substr(colon + 1)};
}

std::string public_name(const Identity& identity) {
  return identity == anyone ? std::string(anyone.id)
                            : std::string(identity.scheme).append(":").append(public_id(identity));
}

std::string describe(const AccessChange& change) {
  const AccessRule& rule = change.rule;
  const std::string name = public_name(rule.identity);
  const std::string target(rule.target);
  if (rule.is_grant()) {
    return (change.removes ? "removed the grant for " : "added a grant for ") + name +
           (rule.kind == RuleKind::reads ? " to read " : " to write ") + target;
  }
  if (rule.kind == RuleKind::revoked) {
    return (change.removes ? "reinstated " : "revoked ") +
           (target.empty() ? name : "the certificate " + target + " of " + name);
  }
  if (rule.kind == RuleKind::operates) {
    return (change.removes ? "removed the operator " : "added the operator ") + name;
  }
  return (change.removes ? "opened " : "closed ") + target;
}

bool lies_within(std::string_view path, std::string_view top) {
  return is_covered_by(path, top);
}

}  // namespace quorate::tree
