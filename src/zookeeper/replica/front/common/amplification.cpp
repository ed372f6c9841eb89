#include "zookeeper/replica/front/common/amplification.hpp"

#include <algorithm>
#include <string_view>
#include <variant>

#include "zookeeper/tree/quota.hpp"

namespace quorate::replica {
namespace {

using tree::Status;

class Scales {
 public:
  explicit Scales(const CredentialsSize& credentials) : credentials_(credentials) {}

  Status weigh(const tree::Create& create) {
    if (create.path.size() > path_bytes_max || is_long_quota(create.path, create.data)) {
      return Status::bad_arguments;
    }
    return weigh(create.acl);
  }
  Status weigh(const tree::SetData& set) {
    return is_long_quota(set.path, set.data) ? Status::bad_arguments : Status::ok;
  }
  Status weigh(const tree::SetAcl& set) { return weigh(set.acl); }
  Status weigh(const wire::MultiReadRequest& multi) const {
    return credentials_.count <= usual_credentials_max ? Status::ok : judge_searches(multi.operations.size());
  }
  Status weigh(const wire::MultiRequest& multi) {
    if (const Status status = judge_searches(multi.operations.size()); status != Status::ok) {
      return status;
    }
    for (const tree::Operation& operation : multi.operations) {
      const Status status = std::visit([this](const auto& each) { return weigh(each); }, operation);
      if (status != Status::ok) {
        return status;
      }
    }
    return Status::ok;
  }
  template <class Other>
  Status weigh(const Other& /*other*/) const {
    return Status::ok;
  }

 private:
  static bool is_long_quota(std::string_view path, ByteView data) {
    return data.size() > quota_text_bytes_max && path.starts_with(tree::quota_root_path);
  }
  [[nodiscard]] Status judge_searches(std::size_t operations) const {
    return operations * credentials_.count > searches_max ? Status::bad_arguments : Status::ok;
  }
  Status weigh(tree::AclView acl) {
    std::size_t entries = 0;
    for (const tree::AclEntry& entry : acl) {
      const bool is_expanded = entry.identity.scheme == "auth";
      entries += is_expanded ? credentials_.count : 1;
      expanded_bytes_ += is_expanded ? credentials_.bytes : 0;
    }
    return std::max(entries, acl.size()) > acl_entries_max || expanded_bytes_ > expansion_bytes_max
               ? Status::invalid_acl
               : Status::ok;
  }

  CredentialsSize credentials_;
  std::size_t expanded_bytes_ = 0;
};

// Returns the path length of the ephemeral znode that `create` makes, or 0 if `create` is null or not ephemeral.
std::size_t ephemeral_bytes_of_create(const tree::Create* create) {
  constexpr std::size_t sequence_bytes = 10;
  if (create == nullptr || !tree::is_ephemeral(create->mode)) {
    return 0;
  }
  return create->path.size() + (tree::is_sequential(create->mode) ? sequence_bytes : 0);
}

}  // namespace

tree::Status judge_amplification(const wire::Request& request, const CredentialsSize& credentials) {
  Scales scales(credentials);
  return std::visit([&scales](const auto& decoded) { return scales.weigh(decoded); }, request);
}

std::optional<ExcessiveOperation> find_excessive_operation(const wire::MultiRequest& multi,
                                                           const CredentialsSize& credentials,
                                                           std::size_t ephemeral_room) {
  std::size_t ephemeral_bytes = 0;
  for (std::size_t position = 0; position < multi.operations.size(); ++position) {
    const tree::Operation& operation = multi.operations[position];
    Scales scales(credentials);
    const Status status = std::visit([&scales](const auto& each) { return scales.weigh(each); }, operation);
    ephemeral_bytes += ephemeral_bytes_of_create(std::get_if<tree::Create>(&operation));
    if (status != Status::ok || ephemeral_bytes > ephemeral_room) {
      return ExcessiveOperation{.position = position, .status = status == Status::ok ? Status::bad_arguments : status};
    }
  }
  return std::nullopt;
}

std::size_t ephemeral_bytes_of(const wire::Request& request) {
  std::size_t bytes = ephemeral_bytes_of_create(std::get_if<tree::Create>(&request));
  if (const auto* multi = std::get_if<wire::MultiRequest>(&request)) {
    for (const tree::Operation& operation : multi->operations) {
      bytes += ephemeral_bytes_of_create(std::get_if<tree::Create>(&operation));
    }
  }
  return bytes;
}

}  // namespace quorate::replica
