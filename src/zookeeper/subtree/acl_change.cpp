#include "zookeeper/subtree/acl_change.hpp"

#include "zookeeper/subtree/acl_trials.hpp"
#include "zookeeper/subtree/review.hpp"

namespace quorate::subtree {

void AclChange::start(zk::Callback<zk::Stat> done) {
  done_ = std::move(done);
  // The sync keeps a lagging server from hiding znodes, which would keep their old ACL.
  context_.prepare(then([this] {
    if (const zk::Result<void> upgraded =
            options_.czxid < 0 && !options_.plan ? zk::Result<void>() : context_.check_upgraded();
        !upgraded) {
      finish(std::unexpected(upgraded.error()));
    } else if (options_.is_recursive) {
      list_paths();
    } else {
      paths_.push_back(options_.root);
      read_acls();
    }
  }));
}

void AclChange::list_paths() {
  walk_.emplace(context_, options_.root, WalkOptions{.skip = options_.skip});
  walk_->visit_all(
      [this](Visited& znode) -> zk::Result<bool> {
        if (paths_.size() == options_.znodes_max) {
          return context_.refuse(Cause::too_large, zk::Code::limit_reached,
                                 options_.root + " has more than " + std::to_string(options_.znodes_max) + " znodes");
        }
        if (znode.denied) {
          unlisted_.insert(paths_.size());
        }
        paths_.push_back(std::move(znode.path));
        return true;
      },
      then([this] { read_acls(); }));
}

void AclChange::read_acls() {
  value_bytes_.assign(paths_.size(), 0);
  context_.host().begin_step("checking permissions", "znodes", paths_.size());
  czxids_.assign(paths_.size(), options_.plan ? 0 : options_.czxid);
  aversions_.assign(paths_.size(), zk::any_version);
  context_.read_each<zk::NodeAcl>(
      paths_.size(), [this](std::size_t at, auto done) { context_.scope().get_acl(paths_[at], std::move(done)); },
      [this](std::size_t at, const zk::Result<zk::NodeAcl>& found) { return take_acl(at, found); },
      then([this] { try_permissions(); }));
}

zk::Result<void> AclChange::take_acl(std::size_t position, const zk::Result<zk::NodeAcl>& found) {
  context_.host().advance();
  const std::string& path = paths_[position];
  if (!found) {
    return found.error().code == zk::Code::no_node && position > 0 ? zk::Result<void>() : outcome_of(found);
  }
  if (position == 0 && options_.czxid >= 0 && found->stat.czxid != options_.czxid) {
    return context_.refuse_recreated(path);
  }
  root_stat_ = position == 0 ? found->stat : root_stat_;
  czxids_[position] = options_.czxid >= 0 || options_.plan ? found->stat.czxid : -1;
  aversions_[position] = options_.plan ? found->stat.aversion : zk::any_version;
  plan_id_ += acl_plan_share(path, found->stat);
  if (unlisted_.contains(position) && found->stat.num_children > 0) {
    return zk::error(zk::Code::no_auth, path + ": its ACL does not allow you to list its children");
  }
  value_bytes_[position] = static_cast<std::size_t>(found->stat.data_length);
  if (known_acls_.insert(key_of(found->acl)).second) {
    tried_.push_back(position);
  }
  return {};
}

// Tests the permission with a setACL whose version cannot match. A server checks the version last, so bad_version means
// that the permission and the new ACL are fine.
void AclChange::try_permissions() {
  context_.read_each<zk::Stat>(
      tried_.size(),
      [this](std::size_t at, auto done) {
        context_.scope().set_acl(paths_[tried_[at]], options_.acl, no_version, std::move(done));
      },
      [](std::size_t, const zk::Result<zk::Stat>& trial) -> zk::Result<void> {
        const zk::Code code = code_of(trial);
        const bool has_passed = trial || code == zk::Code::bad_version || code == zk::Code::no_node;
        return has_passed ? zk::Result<void>() : zk::error(code, trial.error().message + ", so no ACL was changed");
      },
      then([this] {
        if (options_.aversion != zk::any_version && root_stat_.aversion != options_.aversion) {
          finish(zk::error(zk::Code::bad_version, options_.root + ": the ACL has another version"));
        } else if (const zk::Result<void> same = check_plan_id(context_, options_.plan, plan_id_); !same) {
          finish(std::unexpected(same.error()));
        } else if (options_.is_dry_run) {
          finish(root_stat_);
        } else {
          // If the root is still the same, the czxids that were read are those of its descendants.
          check_root([this] { write(); });
        }
      }));
}

void AclChange::check_root(client::Task next) {
  if (options_.czxid < 0) {
    next();
    return;
  }
  context_.scope().get_acl(options_.root, then([this, next = std::move(next)](const zk::NodeAcl& found) mutable {
                             if (found.stat.czxid == options_.czxid) {
                               next();
                             } else {
                               finish(context_.refuse_recreated(options_.root));
                             }
                           }));
}

void AclChange::write() {
  context_.host().begin_step("changing ACLs", "znodes", paths_.size());
  Context::each<zk::Stat>(
      paths_.size() - 1, pipeline_depth,
      [this](std::size_t at, auto done) {
        const std::size_t position = paths_.size() - 1 - at;
        context_.set_acl({.path = paths_[position], .czxid = czxids_[position], .aversion = aversions_[position]},
                         options_.acl, std::move(done));
      },
      [this](std::size_t, const zk::Result<zk::Stat>& result) {
        context_.host().advance();
        has_written_ = has_written_ || result || result.error().outcome == zk::Outcome::unknown;
        return code_of(result) == zk::Code::no_node ? zk::Result<void>() : outcome_of(result);
      },
      then([this] { write_root(); }), [this](std::size_t at) { return value_bytes_[paths_.size() - 1 - at]; });
}

void AclChange::write_root() {
  const std::int32_t aversion = options_.plan ? aversions_.front() : options_.aversion;
  context_.set_acl({.path = options_.root, .czxid = czxids_.front(), .aversion = aversion}, options_.acl,
                   [this](const zk::Result<zk::Stat>& stat) {
                     if (code_of(stat) == zk::Code::no_node) {
                       check_root([this, stat] { finish(stat); });
                     } else {
                       finish(stat);
                     }
                   });
}

}  // namespace quorate::subtree
