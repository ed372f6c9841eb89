#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/text.hpp"
#include "server/admin/console/call_queue.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/admin/console/znode_json.hpp"
#include "server/admin/console/znode_writer.hpp"
#include "tree/common/path.hpp"

namespace quorate::server {
namespace {

// Runs the console's changes one after the other.
class ChangeQueue {
 public:
  explicit ChangeQueue(ConsoleApi& api) : api_(api) {}

  void add(const ApiCall& call, std::string_view operation, const std::string& path,
           std::function<void(ZnodeWriter&)> change) {
    calls_.add(call, [this, call, operation, path, seen = call.integer("czxid", -1),
                      run = std::move(change)](MonoTime too_late) {
      const Caller& caller = call.caller();
      const std::string key =
          fmt::format("{} {} {} {} {}", operation, caller.ip, caller.identity ? caller.identity->scheme : "",
                      bytes_to_hex(caller.identity ? caller.identity->id : ""), path);
      if (std::exchange(paused_key_, key) != key) {
        paused_.reset();
      }
      ZnodeWriter writer(api_, call, operation, path, std::move(paused_));
      if (writer.open(too_late) && (seen < 0 || writer.is_created_by(Zxid{seen}))) {
        run(writer);
      }
      paused_ = writer.take_paused_session();
    });
  }

 private:
  ConsoleApi& api_;
  // The session of an unfinished delete. It expires unless the delete is continued.
  std::unique_ptr<LocalSession> paused_;
  std::string paused_key_;      // Identifies the caller and the path of that delete.
  CallQueue calls_{"console"};  // Declared last, because its tasks use the other members.
};

// Returns the value given as data or data_hex. On error it refuses the call and returns nullopt.
std::optional<std::string> data_parameter(const ApiCall& call, bool is_required) {
  const std::optional<std::string_view> text = call.parameter("data");
  const std::optional<std::string_view> hex = call.parameter("data_hex");
  if ((text && hex) || (is_required && !text && !hex)) {
    call.fail(400, "BadArguments", "Give either data or data_hex.");
    return std::nullopt;
  }
  std::optional<std::string> data = hex ? hex_to_bytes(*hex) : std::string(text.value_or(""));
  if (!data) {
    call.fail(400, "BadArguments", "data_hex must be an even number of hexadecimal digits.");
  }
  return data;
}

void queue_create(ChangeQueue& queue, const ApiCall& call) {
  const std::optional<std::string> path = call.path();
  const std::optional<std::string> data = data_parameter(call, false);
  const zk::CreateMode mode = call.parameter("mode") == "sequential"  ? zk::CreateMode::persistent_sequential
                              : call.parameter("mode") == "container" ? zk::CreateMode::container
                                                                      : zk::CreateMode::persistent;
  const ZnodeWriter::NewAcl acl = call.parameter("acl") == "open"      ? ZnodeWriter::NewAcl::open
                                  : call.parameter("acl") == "creator" ? ZnodeWriter::NewAcl::creator
                                                                       : ZnodeWriter::NewAcl::parent;
  if (path && data) {
    queue.add(call, "create", *path,
              [bytes = *data, mode, acl](ZnodeWriter& writer) { writer.create(bytes, mode, acl); });
  }
}

void queue_set(ChangeQueue& queue, const ApiCall& call) {
  const std::optional<std::string> path = call.path();
  const std::optional<std::string> data = data_parameter(call, true);
  const auto version = static_cast<std::int32_t>(call.integer("version"));
  if (path && data) {
    queue.add(call, "setData", *path, [bytes = *data, version](auto& writer) { writer.set_data(bytes, version); });
  }
}

void queue_delete(ChangeQueue& queue, const ApiCall& call) {
  const std::optional<std::string> path = call.path();
  const auto version = static_cast<std::int32_t>(call.integer("version"));
  if (path && tree::is_protected(*path)) {
    call.fail(400, "BadArguments", fmt::format("{} belongs to the server and cannot be deleted.", *path));
  } else if (path) {
    queue.add(call, "delete", *path,
              [version, most = call.integer("descendants")](auto& writer) { writer.remove(version, most); });
  }
}

}  // namespace

void add_znode_changes(ConsoleApi& api) {
  const auto queue = std::make_shared<ChangeQueue>(api);
  api.add("znode/create", [queue](const ApiCall& call) { queue_create(*queue, call); });
  api.add("znode/set", [queue](const ApiCall& call) { queue_set(*queue, call); });
  api.add("znode/delete", [queue](const ApiCall& call) { queue_delete(*queue, call); });
}

}  // namespace quorate::server
