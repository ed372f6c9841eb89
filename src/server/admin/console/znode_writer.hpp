#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/admin/console/console_api.hpp"
#include "server/admin/console/local_session.hpp"
#include "tree/common/types.hpp"

namespace quorate::server {

// Carries out one change of a znode for the console, audits it and answers the call. It blocks, as LocalSession does.
class ZnodeWriter {
 public:
  enum class NewAcl : std::uint8_t { parent, open, creator };
  static constexpr std::int64_t deleting_ms = 1000;  // One call deletes for so long, and then reports its progress.

  // `operation` names the change in the audit log.
  ZnodeWriter(ConsoleApi& api, ApiCall call, std::string_view operation, std::string path);

  // False: the call has been refused, and nothing else may be called. A change that has waited until `too_late` is
  // refused, because its client may have given up.
  [[nodiscard]] bool open(MonoTime too_late);

  // A znode that was deleted and created again starts at version 0, so a version does not tell it from the one that the
  // caller has seen. False: it has another czxid, and the call has been refused.
  [[nodiscard]] bool is_created_by(Zxid czxid);

  void create(const std::string& data, tree::CreateMode mode, NewAcl acl);
  void set_data(const std::string& data, std::int32_t version);
  // Refuses if the znode has another version or more than `descendants_max` descendants.
  void remove(std::int32_t version, std::int64_t descendants_max);

 private:
  // The body of the reply. nullopt: the call has been refused.
  std::optional<std::string> write(wire::Opcode opcode, const std::string& body);
  // False: the call has been refused.
  bool check_removal(std::int32_t version, std::int64_t descendants_max);
  // Whether the znode itself is gone. nullopt: the call has been refused.
  std::optional<bool> remove_batch(std::int32_t version);
  void refuse(tree::Status status, std::string_view path);
  void refuse(int status, std::string_view code, std::string_view message);
  void refuse_as_unavailable();
  void succeed(JsonWriter& json);
  [[nodiscard]] std::string progress() const;

  ConsoleApi& api_;
  const ApiCall call_;
  const std::string_view operation_;
  std::string path_;  // After a create, with its sequence number.
  LocalSession session_;
  std::int64_t deleted_ = 0;
};

}  // namespace quorate::server
