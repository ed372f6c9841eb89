#include "zookeeper/replica/common/acl_inheritance.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "support/base/limits.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/parent_acl.hpp"

namespace quorate::replica {
namespace {

// Copies a request's body piece by piece, and replaces the ACLs that ask for the parent's.
class AclSplicer {
 public:
  AclSplicer(const tree::Tree& tree, tree::CredentialsView caller, ByteView body)
      : tree_(tree), caller_(caller), body_(body) {}

  // Call it for the creates in the order of the body.
  void visit(const tree::Create* create) {
    if (create == nullptr || !fits_ || !wire::asks_for_parent_acl(create->acl)) {
      return;
    }
    // The number of entries, the permissions and the scheme's length precede the scheme. The id follows it.
    const tree::AclEntry& asked = create->acl.front();
    const auto scheme_at = static_cast<std::size_t>(asked.identity.scheme.data() - body_.data());
    result_.append(body_.substr(copied_, scheme_at - 3 * sizeof(std::int32_t) - copied_));
    copied_ = scheme_at + asked.identity.scheme.size() + sizeof(std::int32_t) + asked.identity.id.size();
    const std::size_t before = result_.size();
    append_acl(acl_above(create->path), asked.permissions);
    fits_ = result_.size() - before <= acl_bytes_max && result_.size() <= copied_ + limits::frame_bytes_default;
  }

  [[nodiscard]] std::optional<std::string> finish() {
    if (copied_ == 0 || !fits_ || result_.size() + body_.size() - copied_ > limits::frame_bytes_ceiling) {
      return std::nullopt;
    }
    result_.append(body_.substr(copied_));
    return std::move(result_);
  }

 private:
  // The limits on a client's traffic count the request as it was sent, so a small one must not become a huge entry.
  static constexpr std::size_t acl_bytes_max = 16U << 10;

  // A caller that the access rules forbid to write the parent must not learn its ACL, so the child gets the open ACL.
  // That is safe, because the same rules guard the child.
  [[nodiscard]] tree::AclId acl_above(std::string_view path) const {
    const std::string_view parent = nearest_existing(tree_, path.substr(0, path.rfind('/')));
    const std::optional<tree::ZnodeView> znode = tree_.find(parent);
    return znode && tree_.permits(caller_, parent, tree::Right::write) ? znode->acl : tree::open_acl;
  }

  // A recipe has to read its own znodes. So if the parent's ACL does not let the caller read, every entry that has the
  // create permission also gets the read permission on the child.
  void append_acl(tree::AclId id, std::int32_t added) {
    const tree::AclView acl = tree_.acls().entries(id);
    const bool adds_read = added != 0 && !tree_.allows(id, tree::permission::read, caller_);
    std::int32_t caller = 0;
    for (const std::int32_t each : {tree::permission::write, tree::permission::create, tree::permission::remove}) {
      caller |= tree_.allows(id, each, caller_) ? each : 0;
    }
    wire::Writer writer(result_);
    writer.write_int(static_cast<std::int32_t>(acl.size()));
    for (const tree::AclEntry& entry : acl) {
      const bool creates = (entry.permissions & tree::permission::create) != 0;
      const std::int32_t holds = entry.permissions | (adds_read && creates ? tree::permission::read : 0);
      writer.write_int(wire::inherited_permissions(holds, added, caller));
      writer.write_string(entry.identity.scheme);
      writer.write_string(entry.identity.id);
    }
  }

  const tree::Tree& tree_;
  tree::CredentialsView caller_;
  ByteView body_;
  std::string result_;
  std::size_t copied_ = 0;  // The length of the part of `body_` that `result_` stands for.
  bool fits_ = true;
};

}  // namespace

// The search is binary, because a path may have hundreds of thousands of names.
std::string_view nearest_existing(const tree::Tree& tree, std::string_view path) {
  if (!path.starts_with('/') || tree.find(path)) {
    return path.starts_with('/') ? path : "/";
  }
  std::vector<std::size_t> ends;
  for (std::size_t end = path.find('/', 1); end != std::string_view::npos; end = path.find('/', end + 1)) {
    ends.push_back(end);
  }
  const auto missing =
      std::ranges::partition_point(ends, [&](std::size_t end) { return tree.find(path.substr(0, end)).has_value(); });
  return missing == ends.begin() ? "/" : path.substr(0, *(missing - 1));
}

std::optional<std::string> with_inherited_acls(const tree::Tree& tree, tree::CredentialsView caller,
                                               const wire::Request& request, ByteView body) {
  AclSplicer splicer(tree, caller, body);
  splicer.visit(std::get_if<tree::Create>(&request));
  if (const auto* multi = std::get_if<wire::MultiRequest>(&request)) {
    for (const tree::Operation& operation : multi->operations) {
      splicer.visit(std::get_if<tree::Create>(&operation));
    }
  }
  return splicer.finish();
}

}  // namespace quorate::replica
