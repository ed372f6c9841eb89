#include "zookeeper/http_api/sessions/removal_call.hpp"

#include <fmt/format.h>

#include "support/base/text.hpp"
#include "zookeeper/http_api/sessions/reviewed_call.hpp"

namespace quorate::http_api {

// The removal checks the czxid too, but only if the caller may read the root.
void RemovalCall::run() {
  const client::Guard root{.path = subject().path, .czxid = request().integer("czxid", -1)};
  if (root.czxid < 0) {
    remove(root.czxid);
    return;
  }
  look(
      [root, caller = request().caller()](const tree::Tree& tree) {
        return is_recreated(tree, caller, root) ? zk::error(zk::Code::bad_version, "") : zk::Result<zk::Acl>();
      },
      [this, czxid = root.czxid](const zk::Result<zk::Acl>& checked) {
        if (checked) {
          remove(czxid);
        } else {
          refuse(checked.error().code == zk::Code::bad_version ? context().refuse_recreated(subject().path).error()
                                                               : checked.error());
        }
      });
}

void RemovalCall::remove(std::int64_t czxid) {
  constexpr std::int64_t deleting_ms = 1000;
  removal_
      .emplace(context(), subtree::RemovalOptions{.root = subject().path,
                                                  .version = static_cast<std::int32_t>(request().integer("version")),
                                                  .czxid = czxid,
                                                  .descendants_max = request().count("descendants"),
                                                  .pause_at = after_ms(host().now(), deleting_ms),
                                                  .unchanged_since = unchanged_since(request())})
      .start([this](const zk::Result<void>& removed) { answer(removed); });
}

void RemovalCall::answer(const zk::Result<void>& removed) {
  const std::size_t deleted = removal_->deleted();
  if (!removed) {
    refuse(as_reviewed(context(), request(), removed.error()),
           deleted == 0 ? "" : fmt::format(" Znodes that were already deleted: {}.", deleted));
    return;
  }
  is_paused_ = !removal_->is_complete();
  JsonWriter json;
  json.field("deleted", deleted).field("done", !is_paused_);
  json.field("zxid", hex_id(raw(context().scope().session().last_zxid())));
  succeed(json.field("atomic", context().are_checks_atomic()));
}

}  // namespace quorate::http_api
