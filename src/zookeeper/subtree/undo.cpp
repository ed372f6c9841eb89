#include "zookeeper/subtree/undo.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorate::subtree {
namespace {

PackOptions undo_options(std::size_t request_bytes_max, std::size_t chroot_bytes, bool is_forced) {
  return {.request_bytes_max = request_bytes_max,
          .chroot_bytes = chroot_bytes,
          .is_forced = is_forced,
          .is_guarded = !is_forced};
}

}  // namespace

std::size_t Undo::count_requests(const Plan& plan, std::size_t request_bytes_max, std::size_t chroot_bytes,
                                 bool is_forced) {
  return pack_steps(plan, undo_options(request_bytes_max, chroot_bytes, is_forced)).size();
}

void Undo::start(zk::Callback<void> done) {
  done_ = std::move(done);
  if (!plan_.obstacle.path.empty()) {
    finish(context_.refuse(
        Cause::conflict, zk::Code::bad_version,
        std::string(plan_.obstacle.path) + ": " + std::string(plan_.obstacle.reason) + ", so nothing was written"));
    return;
  }
  context_.prepare(then([this] {
    if (zk::Result<void> upgraded = context_.check_upgraded(); !upgraded) {
      finish(std::move(upgraded));
      return;
    }
    writer_.emplace(context_, plan_, undo_options(context_.request_bytes_max(), context_.chroot_bytes(), is_forced_));
    writer_->pack(
        then([this] { writer_->write([this](zk::Result<void> written) { on_written(std::move(written)); }); }));
  }));
}

// Raising a sequence counter needs the admin permission, which an anonymous caller cannot get through a temporary ACL
// entry. If the undo may have been refused for that reason, retry without those counters, so that the znodes are still
// restored.
void Undo::on_written(zk::Result<void> written) {
  const auto is_denied = [](const PlannedZnode& each) {
    return each.counter > each.present_counter() && (each.target->granted & zk::permission::admin) == 0;
  };
  const bool is_refused = code_of(written) == zk::Code::no_auth || code_of(written) == zk::Code::invalid_acl;
  const auto denied = std::ranges::find_if(plan_.writes, is_denied);
  if (!is_refused || has_written() || denied == plan_.writes.end()) {
    finish(std::move(written));
    return;
  }
  without_counters_ = {.removals = plan_.removals, .writes = plan_.writes};
  for (PlannedZnode& znode : without_counters_.writes) {
    znode.counter = is_denied(znode) ? 0 : znode.counter;
  }
  context_.host().warn("sequence counters that need the admin permission are not restored, such as that of " +
                       std::string(denied->path) + ", so sequential znodes may get numbers that were used before");
  second_writer_.emplace(context_, without_counters_, writer_->options());
  second_writer_->pack(then([this] { second_writer_->write(then([this] { finish({}); })); }));
}

}  // namespace quorate::subtree
