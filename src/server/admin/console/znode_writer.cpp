#include "server/admin/console/znode_writer.hpp"

#include <fmt/format.h>
#include <utility>

#include "net/clock.hpp"
#include "server/admin/console/znode_json.hpp"
#include "subtree/removal.hpp"
#include "tree/common/path.hpp"

namespace quorate::server {
namespace {

tree::Stat tree_stat_of(const zk::Stat& stat) {
  return {.czxid = Zxid{stat.czxid},
          .mzxid = Zxid{stat.mzxid},
          .ctime = WallTime{stat.ctime},
          .mtime = WallTime{stat.mtime},
          .version = stat.version,
          .cversion = stat.cversion,
          .aversion = stat.aversion,
          .ephemeral_owner = stat.ephemeral_owner,
          .data_length = stat.data_length,
          .num_children = stat.num_children,
          .pzxid = Zxid{stat.pzxid}};
}

}  // namespace

ZnodeWriter::ZnodeWriter(ConsoleApi& api, ApiCall call, std::string_view operation, std::string path,
                         std::unique_ptr<LocalSession> session)
    : api_(api),
      call_(std::move(call)),
      operation_(operation),
      path_(std::move(path)),
      host_(api, call_, std::move(session)) {}

bool ZnodeWriter::open(MonoTime too_late) {
  const bool is_open = host_.open(too_late);
  if (!is_open) {
    api_.audit(call_.caller(), operation_, false, path_);
  }
  return is_open;
}

// Reads the tree directly instead of through the session, because the caller may lack the read permission.
bool ZnodeWriter::is_created_by(Zxid czxid) {
  czxid_ = raw(czxid);
  const auto is_other = std::make_shared<bool>(false);
  if (!run_on_loop(api_.router().loop(), [is_other, czxid, path = path_, caller = call_.caller()](LoopView& loop) {
        const std::optional<tree::ZnodeView> znode = loop.replica.tree().find(path);
        *is_other = znode && znode->stat.czxid != czxid && caller.may_know(loop.replica.tree(), path);
      })) {
    refuse({.code = zk::Code::connection_loss});
    return false;
  }
  if (*is_other) {
    refuse(host_.context().refuse_recreated(path_).error());
  }
  return !*is_other;
}

void ZnodeWriter::create(const std::string& data, zk::CreateMode mode, NewAcl acl) {
  zk::Result<zk::Acl> entries = host_.whole_acl_of(std::string(tree::parent_of(path_)));
  if (entries && acl != NewAcl::parent) {
    *entries = {acl == NewAcl::open ? zk::AclEntry{} : zk::AclEntry{.scheme = "auth", .id = ""}};
  }
  const zk::Result<zk::Created> created =
      !entries ? std::unexpected(entries.error()) : host_.run<zk::Created>([&](auto done) {
        host_.context().scope().create(path_, data, {.mode = mode, .acl = *entries}, std::move(done));
      });
  if (!created) {
    refuse(created.error(), data.size());
    return;
  }
  path_ = created->path;
  JsonWriter json;
  succeed(json.field("path", path_));
}

void ZnodeWriter::set_data(const std::string& data, std::int32_t version) {
  const zk::Result<zk::Stat> stat =
      host_.run<zk::Stat>([&](auto done) { host_.context().scope().set(path_, data, version, std::move(done)); });
  if (!stat) {
    refuse(stat.error(), data.size());
    return;
  }
  JsonWriter json;
  write_stat(json, tree_stat_of(*stat));
  succeed(json);
}

void ZnodeWriter::remove(std::int32_t version, std::int64_t descendants_max) {
  subtree::Removal removal(host_.context(), {.root = path_,
                                             .version = version,
                                             .czxid = czxid_,
                                             .descendants_max = static_cast<std::size_t>(descendants_max),
                                             .pause_at = after_ms(net::monotonic_now(), deleting_ms)});
  if (const zk::Result<void> removed = host_.run_to_end(removal); !removed) {
    refuse(removed.error(), 0,
           removal.deleted() == 0 ? "" : fmt::format(" Znodes that were already deleted: {}.", removal.deleted()));
    return;
  }
  is_paused_ = !removal.is_complete();
  JsonWriter json;
  succeed(json.field("deleted", removal.deleted()).field("done", removal.is_complete()));
}

std::unique_ptr<LocalSession> ZnodeWriter::take_paused_session() {
  return is_paused_ ? host_.take_session() : nullptr;
}

// The paths are known to be valid, so bad_arguments for a large request means that it exceeds the size limit.
void ZnodeWriter::refuse(const zk::Error& error, std::size_t data_bytes, std::string_view addition) {
  api_.audit(call_.caller(), operation_, false, path_);
  const std::size_t limit = api_.router().config().frame_bytes_max;
  if (error.code == zk::Code::bad_arguments && path_.size() + data_bytes > limit / 2) {
    call_.fail(413, "TooLarge",
               fmt::format("The request is larger than the {} bytes that jute.maxbuffer allows.", limit));
  } else {
    host_.fail(error, addition);
  }
}

void ZnodeWriter::succeed(JsonWriter& json) {
  api_.audit(call_.caller(), operation_, true, path_);
  call_.reply(json);
}

}  // namespace quorate::server
