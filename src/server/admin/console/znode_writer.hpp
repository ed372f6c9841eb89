#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "server/admin/console/operation_host.hpp"

namespace quorate::server {

// Carries out one change of a znode for the console, audits it and answers the call. It blocks, as LocalSession does.
class ZnodeWriter {
 public:
  enum class NewAcl : std::uint8_t { parent, open, creator };
  static constexpr std::int64_t deleting_ms = 1000;  // One call deletes for this long, and then reports its progress.

  // `operation` names the change in the audit log. `session` is the session of an earlier call to reuse, or null.
  ZnodeWriter(ConsoleApi& api, ApiCall call, std::string_view operation, std::string path,
              std::unique_ptr<LocalSession> session);

  // Returns false after refusing the call, and then no other method may be called. A change is refused once `too_late`
  // has passed, because its client may have given up.
  [[nodiscard]] bool open(MonoTime too_late);

  // Refuses the call and returns false if the znode has another czxid. A version check cannot detect that a znode was
  // deleted and recreated, because the new znode starts again at version 0.
  [[nodiscard]] bool is_created_by(Zxid czxid);

  void create(const std::string& data, zk::CreateMode mode, NewAcl acl);
  void set_data(const std::string& data, std::int32_t version);
  // Refuses if the znode has another version or more than `descendants_max` descendants.
  void remove(std::int32_t version, std::int64_t descendants_max);

  // Returns the session if a delete is unfinished, and null otherwise. If the next call continues the delete in that
  // session, the history shows both parts as one command.
  [[nodiscard]] std::unique_ptr<LocalSession> take_paused_session();

 private:
  void refuse(const zk::Error& error, std::size_t data_bytes = 0, std::string_view addition = {});
  void succeed(JsonWriter& json);

  ConsoleApi& api_;
  const ApiCall call_;
  const std::string_view operation_;
  std::string path_;  // After a sequential create, it includes the sequence number.
  std::int64_t czxid_ = -1;
  bool is_paused_ = false;
  OperationHost host_;
};

}  // namespace quorate::server
