#include "programs/server/secrets/super_digests.hpp"

#include <algorithm>
#include <openssl/crypto.h>
#include <utility>
#include <vector>

#include "programs/server/config/properties.hpp"
#include "support/base/text.hpp"

namespace quorate::server {
namespace {

const Setting* super_digest_setting() {
  return find_setting("DigestAuthenticationProvider.superDigest");
}

bool lists_digest(std::string_view list, std::string_view id) {
  const auto is_id = [id](std::string_view each) {
    each = trimmed(each);
    return !id.empty() && each.size() == id.size() && CRYPTO_memcmp(each.data(), id.data(), id.size()) == 0;
  };
  return is_id(list) || std::ranges::any_of(split(list, ','), is_id);  // A user's name may contain a comma.
}

}  // namespace

std::shared_ptr<const SuperDigests> SuperDigests::follow(const ConfigReading& reading) {
  const auto given = std::ranges::find(reading.effective, super_digest_setting(), &Effective::setting);
  if (reading.config.file.empty() || reading.config.super_digest.empty() || given == reading.effective.end() ||
      given->origin.starts_with('-')) {
    return nullptr;
  }
  return std::make_shared<SuperDigests>(reading.config);
}

SuperDigests::SuperDigests(const Config& config)
    : list_(config.super_digest),
      file_("superDigest", config.file, [this](const std::string& file) { return take(file); }) {}

bool SuperDigests::contains(std::string_view id) const {
  const std::scoped_lock lock(mutex_);
  return lists_digest(list_, id);
}

std::string SuperDigests::list() const {
  const std::scoped_lock lock(mutex_);
  return list_;
}

Result<bool> SuperDigests::take(const std::string& file) {
  const Result<std::vector<Property>> properties = parse_properties(file);
  if (!properties) {
    return std::unexpected(properties.error());
  }
  std::string list;
  for (const Property& property : *properties) {
    if (find_setting(property.key) == super_digest_setting()) {
      list = property.value;
    }
  }
  // A file that was cut short or mistyped must not lock the operator out.
  if (!list.contains(':')) {
    return failure(ErrorCode::invalid, "it has no value of the form super:<base64>; removing the user takes a restart");
  }
  const std::scoped_lock lock(mutex_);
  return std::exchange(list_, list) != list;
}

bool is_super_digest(const Config& config, std::string_view id) {
  return config.super_digests ? config.super_digests->contains(id) : lists_digest(config.super_digest, id);
}

}  // namespace quorate::server
