#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "history/net_changes.hpp"
#include "server/admin/console/api_call.hpp"
#include "server/admin/console/local_session.hpp"

namespace quorate::server {

// Copies znodes out of this server's tree for one API call, in slices and with the caller's permissions. The copy is
// not a snapshot. It blocks, as LocalSession does. A result of nullopt means that the call has been refused.
class SubtreeReader {
 public:
  static constexpr std::size_t znodes_max = 50'000;
  static constexpr std::size_t bytes_max = 16U << 20;  // Of paths, values and ACLs.

  // What the caller must be allowed on each znode. Values are copied only with the first.
  enum class Need : std::uint8_t { read, admin };

  // `session` need not be open.
  SubtreeReader(LocalSession& session, ApiCall call, Need need)
      : session_(session), call_(std::move(call)), need_(need) {}

  // `root` and all below it, apart from /zookeeper if `root` is "/". The list of any children must be readable.
  [[nodiscard]] std::optional<history::Subtree> read_subtree(const std::string& root);
  // Those of `paths` that exist.
  [[nodiscard]] std::optional<history::Subtree> read_each(std::vector<std::string> paths);

 private:
  class Walk;
  [[nodiscard]] std::optional<history::Subtree> run(const std::shared_ptr<Walk>& walk);

  LocalSession& session_;
  const ApiCall call_;
  const Need need_;
};

// The permissions that `acl` would give to the caller.
[[nodiscard]] std::int32_t granted_by(const zk::Acl& acl, const Caller& caller);
// Its ACL has a password hash that the caller may not see.
[[nodiscard]] bool has_hidden_acl(const zk::ZnodeImage& image);

}  // namespace quorate::server
