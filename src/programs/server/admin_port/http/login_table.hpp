#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "support/base/ids.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"

namespace quorate::server {

// The console's logins on this server, by their bearer tokens. They are not replicated and end with the process.
class LoginTable {
 public:
  // At this limit, the identity with the most logins loses its oldest one.
  static constexpr std::size_t logins_max = 1024;
  static constexpr std::int64_t lifetime_ms = 8LL * 3600 * 1000;

  // Returns a new token.
  [[nodiscard]] std::string add(const replica::VerifiedIdentity& identity, MonoTime now);
  [[nodiscard]] std::optional<replica::VerifiedIdentity> find(std::string_view token, MonoTime now) const;
  // Starts the lifetime of a login again, unless it has ended.
  void renew(std::string_view token, MonoTime now);
  void remove(std::string_view token);
  void remove_if(const std::function<bool(const replica::VerifiedIdentity&)>& has_ended);

 private:
  struct Login {
    replica::VerifiedIdentity identity;
    MonoTime ends{};
  };
  void make_room();

  std::map<std::string, Login> logins_;  // By the token's hash, so that the time of a lookup reveals nothing.
};

}  // namespace quorate::server
