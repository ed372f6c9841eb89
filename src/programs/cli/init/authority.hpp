#pragma once

#include <string>

#include "support/base/result.hpp"

namespace quorate::cli::init {

// A certificate authority for one cluster. Keys are on the curve P-256, and every text is PEM.
class Authority {
 public:
  static constexpr long authority_days = 3653;
  static constexpr long certificate_days = 731;

  enum class Holder : bool { host, client };

  // Errors: io if OpenSSL fails.
  static Result<Authority> create();
  Authority(std::string key, std::string certificate);

  [[nodiscard]] const std::string& key() const { return key_; }
  [[nodiscard]] const std::string& certificate() const { return certificate_; }

  // Returns a new key followed by its certificate, which expires no later than the authority. `name` is a client's
  // name, a host name or an IP address. Errors: invalid if the authority is unusable or has expired, and io if OpenSSL
  // fails.
  [[nodiscard]] Result<std::string> issue(Holder holder, const std::string& name) const;

 private:
  std::string key_;
  std::string certificate_;
};

}  // namespace quorate::cli::init
