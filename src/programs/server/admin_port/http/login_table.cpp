#include "programs/server/admin_port/http/login_table.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/host/posix/true_random.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::server {
namespace {

// The colon is needed because digest_id() copies the text before the first colon into its result unhashed.
std::string token_hash(std::string_view token) {
  return replica::digest_id(fmt::format(":{}", token), "SHA-256");
}

}  // namespace

std::string LoginTable::add(const replica::VerifiedIdentity& identity, MonoTime now) {
  std::erase_if(logins_, [now](const auto& login) { return login.second.ends <= now; });
  if (logins_.size() >= logins_max) {
    make_room();
  }
  std::string token =
      fmt::format("{:016x}{:016x}{:016x}", host::true_random(), host::true_random(), host::true_random());
  logins_[token_hash(token)] = {.identity = identity, .ends = after_ms(now, lifetime_ms)};
  return token;
}

// Evicts from the identity with the most logins, so that a script that logs in repeatedly cannot log others out.
void LoginTable::make_room() {
  std::map<std::string, std::int64_t> counts;
  for (const auto& [hash, login] : logins_) {
    ++counts[login.identity.id];
  }
  logins_.erase(std::ranges::min_element(logins_, {}, [&counts](const auto& login) {
    return std::pair(-counts[login.second.identity.id], login.second.ends);
  }));
}

std::optional<replica::VerifiedIdentity> LoginTable::find(std::string_view token, MonoTime now) const {
  const auto found = logins_.find(token_hash(token));
  return found == logins_.end() || found->second.ends <= now ? std::nullopt : std::optional(found->second.identity);
}

void LoginTable::renew(std::string_view token, MonoTime now) {
  if (const auto found = logins_.find(token_hash(token)); found != logins_.end() && found->second.ends > now) {
    found->second.ends = after_ms(now, lifetime_ms);
  }
}

void LoginTable::remove_if(const std::function<bool(const replica::VerifiedIdentity&)>& has_ended) {
  std::erase_if(logins_, [&has_ended](const auto& login) { return has_ended(login.second.identity); });
}

void LoginTable::remove(std::string_view token) {
  logins_.erase(token_hash(token));
}

}  // namespace quorate::server
