#include "zookeeper/subtree/removal.hpp"

#include "zookeeper/subtree/transaction.hpp"

namespace quorate::subtree {
namespace {

// Limits the passes over the subtree, because other clients may keep adding children.
constexpr int futile_passes_max = 5;
constexpr std::size_t partial_pass_znodes = 2000;

}  // namespace

void Removal::start(zk::Callback<void> done) {
  done_ = std::move(done);
  if (options_.root == "/") {
    finish(zk::error(zk::Code::bad_arguments, "the root cannot be deleted"));
  } else if (options_.czxid < 0 && !options_.unchanged_since) {
    check_root();
  } else {
    context_.prepare(then([this] { check_root(); }));
  }
}

// Checks the root's czxid, and then tries to delete the root. If the session may not read the root, the check is
// skipped, because deleting does not need the read permission.
void Removal::check_root() {
  if (options_.czxid < 0 && !options_.unchanged_since) {
    remove_root();
    return;
  }
  using Found = std::optional<zk::Stat>;
  context_.read<Found>([this](auto attempt) { context_.scope().exists(options_.root, std::move(attempt)); },
                       [this](const zk::Result<Found>& stat) {
                         if (!stat && stat.error().code != zk::Code::no_auth) {
                           finish(outcome_of(stat));
                         } else if (stat && *stat && options_.czxid >= 0 && (*stat)->czxid != options_.czxid) {
                           finish(context_.refuse_recreated(options_.root));
                         } else if (!stat) {
                           context_.note_separate_check("needs the read permission");
                           remove_root();
                         } else if (const auto same = note_unchanged(options_.root, stat->value_or(zk::Stat{}));
                                    !same) {
                           finish(same);
                         } else {
                           guard_and_remove_root();
                         }
                       });
}

void Removal::guard_and_remove_root() {
  if (context_.has_guards()) {
    guards_ = {{.path = options_.root, .czxid = options_.czxid}};
  } else {
    context_.note_separate_check("needs a Quorate server");
  }
  remove_root();
}

void Removal::remove_root() {
  remove(options_.root, options_.version, [this](zk::Result<void> removed) { on_root(std::move(removed)); });
}

// Every delete checks the root, because a rival may recreate the whole subtree with the same names.
void Removal::remove(const std::string& path, std::int32_t version, zk::Callback<void> done) {
  std::vector<client::Guard> guards = guards_;
  if (const auto seen = mzxids_.find(path); seen != mzxids_.end()) {
    guards.push_back({.path = path, .mzxid = seen->second});
  }
  send_transaction(context_, {.guards = std::move(guards), .operations = {zk::Op::remove(path, version)}},
                   [this, done = std::move(done)](const zk::Result<void>& removed) mutable {
                     const bool is_recreated = !guards_.empty() && code_of(removed) == zk::Code::bad_version &&
                                               removed.error().failed_operation == 0U;
                     done(is_recreated ? context_.refuse_recreated(options_.root) : removed);
                   });
}

// Handles the result of deleting the root. A server reports not_empty only after the path, permission and version
// checks have passed, so on not_empty it is safe to start deleting the descendants.
void Removal::on_root(zk::Result<void> removed) {
  const zk::Code code = code_of(removed);
  if (removed || (code == zk::Code::no_node && has_begun_)) {
    deleted_ += removed ? 1U : 0U;
    is_complete_ = true;
    finish({});
    return;
  }
  const bool may_go_on = code == zk::Code::not_empty || (code == zk::Code::connection_loss && has_begun_);
  if (!may_go_on || futile_passes_ == futile_passes_max) {
    finish(std::move(removed));
    return;
  }
  const bool is_first = !std::exchange(has_begun_, true);
  if (!is_first && options_.pause_at && context_.scope().session().now() >= *options_.pause_at) {
    finish({});
  } else if (options_.descendants_max) {
    context_.read<std::int32_t>(
        [this](auto attempt) { context_.scope().count_descendants(options_.root, std::move(attempt)); },
        [this](const zk::Result<std::int32_t>& count) {
          const zk::Result<void> allowed = count ? check_count(static_cast<std::size_t>(*count)) : outcome_of(count);
          if (allowed || code_of(count) == zk::Code::no_node) {
            list();
          } else {
            finish(allowed);
          }
        });
  } else {
    list();
  }
}

zk::Result<void> Removal::check_count(std::size_t descendants) const {
  if (options_.descendants_max && deleted_ + descendants > *options_.descendants_max) {
    return zk::error(zk::Code::not_empty, options_.root + " has more descendants than were confirmed");
  }
  return {};
}

zk::Result<void> Removal::note_unchanged(const std::string& path, const zk::Stat& stat) {
  if (!options_.unchanged_since) {
    return {};
  }
  if (stat.mzxid > *options_.unchanged_since) {
    return zk::error(zk::Code::bad_version, path + " was created or changed after the review");
  }
  mzxids_[path] = stat.mzxid;
  return {};
}

void Removal::list() {
  mzxids_.clear();
  paths_.clear();
  unreadable_.clear();
  is_partial_pass_ = false;
  walk_.emplace(context_, options_.root, WalkOptions{.is_sample = options_.pause_at.has_value()});
  walk_->visit_all(
      [this](Visited& znode) -> zk::Result<bool> {
        if (znode.denied && znode.depth == 0) {
          return std::unexpected(*znode.denied);
        }
        if (znode.denied) {
          unreadable_.push_back(znode.path);
        } else if (const zk::Result<void> same = note_unchanged(znode.path, znode.stat); !same) {
          return std::unexpected(same.error());
        }
        if (znode.depth > 0) {
          paths_.push_back(std::move(znode.path));
        }
        // When listing only a part of the subtree, stop at a leaf, so that at least one listed znode can be deleted.
        is_partial_pass_ = options_.pause_at && paths_.size() >= partial_pass_znodes && znode.stat.num_children == 0;
        return !is_partial_pass_;
      },
      [this](const zk::Result<void>& walked) {
        is_partial_pass_ = is_partial_pass_ || walk_->has_sampled();
        const zk::Result<void> allowed =
            walked || walked.error().code == zk::Code::no_node ? check_count(paths_.size()) : walked;
        if (allowed) {
          check_unreadable();
        } else {
          finish(allowed);
        }
      });
}

// The children of an unreadable znode cannot be listed, so such a znode can be deleted only if it has none. This tests
// the delete in a multi that always fails. The error not_empty shows that there are children.
void Removal::check_unreadable() {
  using Results = std::vector<zk::OpResult>;
  context_.read_each<Results>(
      unreadable_.size(),
      [this](std::size_t at, auto done) {
        context_.scope().multi({zk::Op::remove(unreadable_[at]), zk::Op::check(unreadable_[at])}, std::move(done));
      },
      [this](std::size_t at, const zk::Result<Results>& trial) -> zk::Result<void> {
        if (code_of(trial) == zk::Code::not_empty) {
          return zk::error(zk::Code::no_auth, unreadable_[at] + ": its ACL does not allow you to list its children");
        }
        return trial || trial.error().code == zk::Code::no_node ? zk::Result<void>()
                                                                : zk::error(trial.error().code, trial.error().message);
      },
      then([this] { remove_descendants(); }));
}

void Removal::remove_descendants() {
  context_.host().begin_step("deleting", "znodes", paths_.size());
  Context::each<void>(
      paths_.size(), options_.depth,
      [this](std::size_t at, auto done) { remove(paths_[paths_.size() - 1 - at], zk::any_version, std::move(done)); },
      [this](std::size_t, const zk::Result<void>& result) {
        context_.host().advance();
        deleted_ += result ? 1U : 0U;
        const zk::Code code = code_of(result);
        const bool is_left_to_next_pass = code == zk::Code::not_empty || code == zk::Code::connection_loss;
        return code == zk::Code::no_node || is_left_to_next_pass ? zk::Result<void>() : result;
      },
      then([this, before = deleted_] {
        futile_passes_ += is_partial_pass_ && deleted_ > before ? 0 : 1;
        check_root();
      }));
}

}  // namespace quorate::subtree
