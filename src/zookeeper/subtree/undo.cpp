#include "zookeeper/subtree/undo.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/feature_level.hpp"

namespace quorate::subtree {
namespace {

// Returns the options that apply if the undo succeeds in raising the cluster's feature level.
PackOptions hoped_for(const client::ServerFacts& facts, std::size_t chroot_bytes, bool is_forced) {
  return {.request_bytes_max = facts.request_bytes_max.value_or(limits::frame_bytes_default),
          .chroot_bytes = chroot_bytes,
          .is_forced = is_forced,
          .is_guarded = facts.has_guards && !is_forced};
}

}  // namespace

Undo::Forecast Undo::forecast(const Plan& plan, const client::ServerFacts& facts, std::size_t chroot_bytes,
                              bool is_forced) {
  const PackOptions options = hoped_for(facts, chroot_bytes, is_forced);
  const std::vector<Step> steps = pack_steps(plan, options);
  const std::uint32_t level = facts.feature_level.value_or(formats::counters_level);
  const bool guards_acls =
      facts.has_guarded_acls && options.is_guarded && std::ranges::any_of(steps, [](const Step& step) {
        return step.acl_of != nullptr && step.acl_of->present != nullptr;
      });
  const bool needs_counters = has_write(steps, Write::Kind::raise_counter) ||
                              (level < formats::keeper_level && options.is_guarded && changes_existing(steps));
  const std::uint32_t needed = guards_acls ? formats::guarded_acl_level : needs_counters ? formats::counters_level : 0;
  return {.requests = steps.size(), .raises_level = needed > level, .level = std::max(level, needed)};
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
    // Pack the plan first, so that an oversized value is refused before the cluster's feature level is raised.
    PackOptions options = hoped_for(context_.facts(), context_.chroot_bytes(), is_forced_);
    options.request_bytes_max = context_.request_bytes_max();
    writer_.emplace(context_, plan_, std::move(options));
    writer_->pack(then([this] { rehearse(); }));
  }));
}

// Other errors than a missing permission are left to the real request, which explains them better.
void Undo::rehearse() {
  if (!forecast(plan_, context_.facts(), context_.chroot_bytes(), is_forced_).raises_level) {
    ask_for_help();
    return;
  }
  PackOptions options = writer_->options();
  options.with_counters = options.is_guarded = false;
  options.request_bytes_max /= 2;  // The rehearsal adds an operation.
  const std::vector<Step> steps = pack_steps(plan_, options);
  const bool fits = !steps.empty() && request_bytes_of(steps.front(), options) <= options.request_bytes_max;
  const auto go_on = [this](const auto& trial) {
    if (code_of(trial) == zk::Code::no_auth) {
      finish(std::unexpected(trial.error()));
    } else {
      ask_for_help();
    }
  };
  if (fits && steps.front().writes.empty()) {
    context_.scope().set_acl(steps.front().acl_of->path, acl_of(steps.front(), options), no_version, go_on);
  } else {
    context_.rehearse(fits ? transaction_of(steps.front(), options).operations : std::vector<zk::Op>(), go_on);
  }
}

void Undo::ask_for_help() {
  wants_counters_ = has_write(writer_->steps(), Write::Kind::raise_counter);
  wants_guards_ = !is_forced_ && changes_existing(writer_->steps());
  if (wants_counters_) {
    context_.enable_counters(then([this] { write(); }));
  } else if (wants_guards_) {
    context_.enable_guards("check that it changes only the znodes of the plan", then([this] { write(); }));
  } else {
    write();
  }
}

void Undo::write() {
  if (!has_restored_counters()) {
    context_.host().warn(
        "sequence counters are not restored, so sequential znodes may get numbers that were used before. Restoring "
        "them " +
        context_.needs_text(formats::counters_level,
                            "needs 0.2.0, with all members up and no maxFeatureLevel below 6") +
        ". Run the undo again once that is solved");
  }
  if (wants_guards_ && !context_.has_guards()) {
    context_.host().warn(
        "a znode that is deleted and created again during the undo may be overwritten, because this server cannot "
        "check its identity in a transaction. That " +
        context_.needs_text(formats::counters_level,
                            "needs 0.3.0, with all members up and no maxFeatureLevel below 6"));
  }
  PackOptions options = writer_->options();
  options.with_counters = context_.has_counters();
  options.is_guarded = options.is_guarded && context_.has_guards();
  writer_.emplace(context_, plan_, std::move(options));
  writer_->pack(then([this] { writer_->write([this](zk::Result<void> written) { on_written(std::move(written)); }); }));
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
