#include "server/admin/console/znode_writer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>
#include <vector>

#include "net/clock.hpp"
#include "server/admin/console/walks.hpp"
#include "server/admin/console/znode_json.hpp"
#include "tree/common/path.hpp"
#include "wire/zookeeper/client/replies.hpp"
#include "wire/zookeeper/client/requests.hpp"

namespace quorate::server {

ZnodeWriter::ZnodeWriter(ConsoleApi& api, ApiCall call, std::string_view operation, std::string path)
    : api_(api), call_(std::move(call)), operation_(operation), path_(std::move(path)), session_(api.router().loop()) {}

bool ZnodeWriter::open(MonoTime too_late) {
  const bool is_open = net::monotonic_now() < too_late && session_.open(call_.caller());
  if (!is_open) {
    refuse_as_unavailable();
  }
  return is_open;
}

// The session has been through the log, so this server has all that was acknowledged before the call.
bool ZnodeWriter::is_created_by(Zxid czxid) {
  const auto is_other = std::make_shared<bool>(false);
  if (!session_.on_loop([is_other, czxid, path = path_](LoopView& loop) {
        const std::optional<tree::ZnodeView> znode = loop.replica.tree().find(path);
        *is_other = znode && znode->stat.czxid != czxid;
      })) {
    refuse_as_unavailable();
    return false;
  }
  if (*is_other) {
    refuse(409, "Recreated", fmt::format("{} was deleted and created again since you read it.", path_));
  }
  return !*is_other;
}

void ZnodeWriter::create(const std::string& data, tree::CreateMode mode, NewAcl acl) {
  const std::string parent(tree::parent_of(path_));
  const auto body = std::make_shared<std::optional<std::string>>();
  const bool has_run = session_.on_loop([body, parent, path = path_, data, mode, acl](LoopView& loop) {
    const tree::Tree& tree = loop.replica.tree();
    const tree::AclEntry creator{.permissions = tree::permission::all, .identity = {.scheme = "auth", .id = ""}};
    if (const std::optional<tree::ZnodeView> above = tree.find(parent)) {
      const tree::AclView entries = acl == NewAcl::creator
                                        ? tree::AclView(&creator, 1)
                                        : tree.acls().entries(acl == NewAcl::open ? tree::open_acl : above->acl);
      *body = wire::encode_create({.path = path, .data = data, .acl = entries, .mode = mode});
    }
  });
  if (!has_run) {
    refuse_as_unavailable();
    return;
  }
  const std::optional<std::string> request = std::move(*body);
  if (!request) {
    refuse(tree::Status::no_node, parent);
    return;
  }
  const wire::Opcode opcode = tree::is_container(mode) ? wire::Opcode::create_container : wire::Opcode::create;
  if (const std::optional<std::string> reply = write(opcode, *request)) {
    path_ = wire::decode_reply(opcode, *reply).value_or(wire::ReplyFields{}).path;
    JsonWriter json;
    json.field("path", path_);
    succeed(json);
  }
}

void ZnodeWriter::set_data(const std::string& data, std::int32_t version) {
  constexpr wire::Opcode opcode = wire::Opcode::set_data;
  if (const std::optional<std::string> reply = write(opcode, wire::encode_set_data(path_, data, version))) {
    JsonWriter json;
    write_stat(json, wire::decode_reply(opcode, *reply).value_or(wire::ReplyFields{}).stat.value_or(tree::Stat{}));
    succeed(json);
  }
}

void ZnodeWriter::remove(std::int32_t version, std::int64_t descendants_max) {
  if (descendants_max == 0) {
    if (!write(wire::Opcode::remove, wire::encode_delete(path_, version))) {
      return;
    }
    deleted_ = 1;
  }
  bool is_done = deleted_ > 0;
  for (const MonoTime until = after_ms(net::monotonic_now(), deleting_ms); !is_done && net::monotonic_now() < until;) {
    const std::optional<bool> is_gone =
        check_removal(version, descendants_max - deleted_) ? remove_batch(version) : std::nullopt;
    if (!is_gone) {
      return;
    }
    is_done = *is_gone;
  }
  JsonWriter json;
  json.field("deleted", deleted_);
  json.field("done", is_done);
  succeed(json);
}

// What would stop the delete of the znode itself must stop it before its descendants are gone.
bool ZnodeWriter::check_removal(std::int32_t version, std::int64_t descendants_max) {
  const auto status = std::make_shared<tree::Status>(tree::Status::ok);
  const bool has_run =
      session_.on_loop([status, path = path_, caller = call_.caller(), version, descendants_max](LoopView& loop) {
        const tree::Tree& tree = loop.replica.tree();
        const std::optional<tree::ZnodeView> znode = tree.find(path);
        const std::optional<tree::ZnodeView> parent = tree.find(tree::parent_of(path));
        if (!znode || !parent) {
          *status = tree::Status::no_node;
        } else if (!caller.may(tree, parent->acl, tree::permission::remove) ||
                   !caller.may(tree, znode->acl, tree::permission::read)) {
          *status = tree::Status::no_auth;
        } else if (version != -1 && version != znode->stat.version) {
          *status = tree::Status::bad_version;
        } else if (tree.count_descendants(path).value_or(0) > descendants_max) {
          *status = tree::Status::not_empty;
        }
      });
  if (!has_run) {
    refuse_as_unavailable();
  } else if (*status == tree::Status::not_empty) {
    refuse(409, "NotEmpty", fmt::format("{} has more descendants than were confirmed.", path_));
  } else if (*status != tree::Status::ok) {
    refuse(*status, path_);
  }
  return has_run && *status == tree::Status::ok;
}

std::optional<bool> ZnodeWriter::remove_batch(std::int32_t version) {
  const std::size_t bytes_max = std::min<std::size_t>(api_.router().config().frame_bytes_max / 2, 128U << 10);
  const auto batch = std::make_shared<DeletionBatch>(path_, call_.caller(), bytes_max);
  for (const auto has_more = std::make_shared<bool>(true); *has_more;) {
    if (!session_.on_loop([batch, has_more](LoopView& loop) {
          SliceTimer timer(after_ms(net::monotonic_now(), LoopScans::slice_ms));
          *has_more = batch->advance(loop.replica.tree(), timer);
        })) {
      refuse_as_unavailable();
      return std::nullopt;
    }
  }
  if (!batch->unreadable().empty()) {
    refuse(tree::Status::no_auth, batch->unreadable());
    return std::nullopt;
  }
  const std::vector<std::string>& paths = batch->paths();
  if (paths.empty()) {
    return false;  // The tree has changed; the next check says how.
  }
  wire::MultiEncoder multi;
  for (const std::string& path : paths) {
    multi.add(wire::Opcode::remove, wire::encode_delete(path, path == path_ ? version : -1));
  }
  const std::optional<std::string> reply = write(wire::Opcode::multi, multi.finish());
  if (!reply) {
    return std::nullopt;
  }
  const auto entries = wire::decode_multi_reply(*reply, paths.size()).value_or(std::vector<wire::MultiEntry>());
  for (std::size_t at = 0; at < entries.size(); ++at) {
    const tree::Status status{entries[at].fields.number};
    if (status == tree::Status::no_node || status == tree::Status::not_empty) {
      return false;  // Another client was faster, so the batch is chosen again.
    }
    if (status != tree::Status::ok) {
      refuse(status, paths[at]);
      return std::nullopt;
    }
  }
  deleted_ += std::ssize(entries);
  return batch->is_complete();
}

std::optional<std::string> ZnodeWriter::write(wire::Opcode opcode, const std::string& body) {
  constexpr std::size_t header_bytes = 8;
  if (const std::size_t limit = api_.router().config().frame_bytes_max; header_bytes + body.size() > limit) {
    refuse(413, "TooLarge", fmt::format("The request is larger than the {} bytes that jute.maxbuffer allows.", limit));
    return std::nullopt;
  }
  std::optional<LocalSession::Reply> reply = session_.request(opcode, body);
  if (!reply) {
    refuse(503, "ConnectionLoss", "The change was not confirmed. It may or may not take effect.");
    return std::nullopt;
  }
  if (reply->status != tree::Status::ok) {
    refuse(reply->status, path_);
    return std::nullopt;
  }
  return std::move(reply->body);
}

void ZnodeWriter::refuse(tree::Status status, std::string_view path) {
  api_.audit(call_.caller(), operation_, false, path_);
  fail_with(call_, status, path, progress());
}

void ZnodeWriter::refuse(int status, std::string_view code, std::string_view message) {
  api_.audit(call_.caller(), operation_, false, path_);
  call_.fail(status, code, fmt::format("{}{}", message, progress()));
}

void ZnodeWriter::refuse_as_unavailable() {
  refuse(503, "Unavailable", "This server takes no changes now: it has no quorum, is degraded, or is at a limit.");
}

void ZnodeWriter::succeed(JsonWriter& json) {
  api_.audit(call_.caller(), operation_, true, path_);
  call_.reply(json);
}

std::string ZnodeWriter::progress() const {
  return deleted_ == 0 ? "" : fmt::format(" Znodes that were already deleted: {}.", deleted_);
}

}  // namespace quorate::server
