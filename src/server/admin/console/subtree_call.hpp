#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/admin/console/operation_host.hpp"
#include "subtree/source.hpp"

namespace quorate::server {

// Carries out one of the console's changes of a whole subtree, with the caller's permissions, and answers it. It
// blocks, as LocalSession does.
class SubtreeCall {
 public:
  struct Wanted {
    std::string path{};
    std::int64_t czxid = -1;  // The czxid that `path` must have, or -1 for any.
    bool with_acls = true;    // If false, a new znode gets the ACL of its parent.
    bool is_dry_run = false;
  };

  SubtreeCall(ConsoleApi& api, ApiCall call, Wanted wanted);

  // See OperationHost::open().
  [[nodiscard]] bool open(MonoTime too_late) { return host_.open(too_late); }

  // These return whether they have succeeded.
  bool import_dump(std::string_view text, bool overwrites);
  bool copy(const std::string& to);
  bool move(const std::string& to);
  // `aversion` is the expected ACL version of the subtree's root.
  bool set_acl(const zk::Acl& acl, std::int32_t aversion, bool is_recursive);

 private:
  [[nodiscard]] subtree::ImportOptions import_options(subtree::Existing existing);
  [[nodiscard]] subtree::CopyOptions copy_options(const std::string& to);
  void answer_import(const subtree::Import& import, std::size_t skipped_ephemerals);

  const ApiCall call_;
  const Wanted wanted_;
  OperationHost host_;
};

// The permissions that `acl` would give to the caller.
[[nodiscard]] std::int32_t granted_by(const zk::Acl& acl, const Caller& caller);

}  // namespace quorate::server
