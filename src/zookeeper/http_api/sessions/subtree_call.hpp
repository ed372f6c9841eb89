#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "zookeeper/dump/dump_images.hpp"
#include "zookeeper/http_api/sessions/operation_call.hpp"
#include "zookeeper/subtree/acl_change.hpp"
#include "zookeeper/subtree/copy.hpp"
#include "zookeeper/subtree/move.hpp"

namespace quorate::http_api {

// Carries out one change of a whole subtree, with the caller's permissions, and answers it.
class SubtreeCall final : public OperationCall {
 public:
  enum class Change : std::uint8_t { import, copy, move, set_acl };
  struct Wanted {
    Change change = Change::import;
    std::string path{};
    std::string to{};  // The destination of a copy or a move.
    zk::Acl acl{};     // The new ACL.
  };

  SubtreeCall(http_api::Host& host, const ApiCall& request, Wanted wanted);

 private:
  void run() override;
  void import_dump(zk::Result<dump::DumpImages> images);
  void answer_import(const zk::Result<void>& imported, std::size_t skipped_ephemerals);
  void answer_copy(const zk::Result<void>& copied);
  void answer_move(const zk::Result<void>& moved);
  void set_acl();
  [[nodiscard]] subtree::ImportOptions import_options(subtree::Existing existing);
  [[nodiscard]] subtree::CopyOptions copy_options();

  const Wanted wanted_;
  const bool is_dry_run_ = request().flag("dry_run");
  std::optional<subtree::Import> import_;
  std::optional<subtree::Copy> copy_;
  std::optional<subtree::Move> move_;
  std::optional<subtree::AclChange> acl_change_;
};

// The permissions that `acl` would give to the caller.
[[nodiscard]] std::int32_t granted_by(const zk::Acl& acl, const Caller& caller);

}  // namespace quorate::http_api
