#include "programs/server/clients/password_limiter.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "support/base/ensure.hpp"

namespace quorate::server {

namespace {

// The hash must be cryptographic. Otherwise an attacker could craft a collision that marks a new guess as already
// tried.
std::uint64_t attempt_key(const std::string& source, std::string_view name) {
  const std::string text = fmt::format("{} {}", source, name);
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  ensure(EVP_Digest(text.data(), text.size(), hash.data(), nullptr, EVP_sha256(), nullptr) == 1,
         "hashing a buffer with SHA-256 succeeds");
  std::uint64_t key = 0;
  std::memcpy(&key, hash.data(), sizeof key);
  return key;
}

}  // namespace

bool PasswordLimiter::has_room(const std::string& address, MonoTime now, std::int64_t wait_ms_max) {
  const std::lock_guard lock(mutex_);
  const bool fits = failures_.next_token(address, now) <= after_ms(now, wait_ms_max);
  if (!fits && refusal_lines_.admit(now)) {
    log_warning(fmt::format("too many failed logins from {}: its password logins are refused until fewer are waiting",
                            address));
  }
  return fits;
}

bool PasswordLimiter::is_delayed(const std::string& address, MonoTime now) {
  const std::lock_guard lock(mutex_);
  return failures_.next_token(address, now) > now;
}

MonoTime PasswordLimiter::turn(const std::string& address, bool is_failure, MonoTime now) {
  const std::lock_guard lock(mutex_);
  return turn_under_lock(address, is_failure, now);
}

MonoTime PasswordLimiter::digest_turn(const std::string& address, std::string_view id, MonoTime now) {
  const std::uint64_t user = attempt_key(address, id.substr(0, id.find(':')));
  const std::uint64_t identity = attempt_key(address, id);
  const std::lock_guard lock(mutex_);
  const bool is_guess = remembers(user) && !remembers(identity);
  remember(user);
  remember(identity);
  return turn_under_lock(address, is_guess, now);
}

MonoTime PasswordLimiter::keep_turn(SessionId session, std::string_view id, MonoTime at, MonoTime now) {
  if (at <= now) {
    return at;
  }
  const std::uint64_t key = attempt_key(std::to_string(raw(session)), id);
  const std::lock_guard lock(mutex_);
  if (now >= next_sweep_) {
    next_sweep_ = after_ms(now, 1000);
    std::erase_if(kept_turns_, [now](const auto& kept) { return after_ms(kept.second, kept_turn_ms) < now; });
  }
  if (const auto kept = kept_turns_.find(key); kept != kept_turns_.end()) {
    return std::max(kept->second, now);
  }
  if (kept_turns_.size() < kept_turns_max) {
    kept_turns_.emplace(key, at);
  }
  return at;
}

MonoTime PasswordLimiter::turn_under_lock(const std::string& address, bool is_failure, MonoTime now) {
  const MonoTime at = failures_.next_token(address, now);
  if (at > now && wait_lines_.admit(now)) {
    log_warning(fmt::format("too many failed logins from {}: its password logins wait {} ms", address,
                            elapsed_us(now, at) / 1000));
  }
  if (is_failure) {
    failures_.reserve_token(address, now);
  }
  return at;
}

void PasswordLimiter::remember(std::uint64_t key) {
  recent_.insert(key);
  if (recent_.size() >= remembered_max) {
    older_ = std::exchange(recent_, {});
  }
}

}  // namespace quorate::server
