#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "programs/server/config/config.hpp"
#include "programs/server/secrets/followed_file.hpp"
#include "support/base/result.hpp"

namespace quorate::server {

// The present value of superDigest in the configuration file. The value is a comma-separated list, so that an old and
// a new password can both be valid. Any thread may use it.
class SuperDigests {
 public:
  // Returns null unless the configuration file has set the value.
  static std::shared_ptr<const SuperDigests> follow(const ConfigReading& reading);
  explicit SuperDigests(const Config& config);

  [[nodiscard]] bool contains(std::string_view id) const;
  [[nodiscard]] std::string list() const;

 private:
  Result<bool> take(const std::string& file);

  mutable std::mutex mutex_;
  std::string list_;
  FollowedFile file_;  // Declared last, because its thread uses the other members.
};

// Whether `id`, which is a user and a hash, is the super user's at present.
[[nodiscard]] bool is_super_digest(const Config& config, std::string_view id);

}  // namespace quorate::server
