#include "zookeeper/subtree/source.hpp"

#include <utility>

#include "zookeeper/tree/common/path.hpp"

namespace quorate::subtree {

void Source::read(zk::Callback<void> done) {
  done_ = std::move(done);
  if (zk::Result<void> valid = check_paths(); !valid) {
    finish(std::move(valid));
    return;
  }
  context_.prepare(then([this] {
    walk_.emplace(context_, options_.from, WalkOptions{.with_data = true, .with_acl = true});
    walk_->visit_all([this](Visited& znode) { return take(znode); }, then([this] { check_guards(); }));
  }));
}

// The server compares the grants, because only operators may read them. ZooKeeper has none.
void Source::check_guards() {
  if (options_.drops_protection || !context_.facts().is_quorate) {
    finish({});
    return;
  }
  context_.read<std::string>(
      [this](auto attempt) { context_.scope().first_exposed(options_.from, options_.to, std::move(attempt)); },
      [this](const zk::Result<std::string>& exposed) {
        // A server of 0.7.0 does not know the question.
        if (code_of(exposed) == zk::Code::no_auth || code_of(exposed) == zk::Code::bad_arguments) {
          finish({});
        } else if (!exposed || exposed->empty()) {
          finish(outcome_of(exposed));
        } else {
          finish(context_.refuse(Cause::less_guarded, zk::Code::invalid_state,
                                 "access rules guard " + *exposed + ", and more clients could read or change it as " +
                                     history::rebased(*exposed, options_.from, options_.to)));
        }
      });
}

zk::Result<void> Source::check_paths() const {
  const auto belongs_to_servers = [this](std::string_view path) {
    return context_.chroot_bytes() == 0 && history::is_within(path, "/zookeeper");
  };
  if (!tree::is_valid_path(options_.from) || !tree::is_valid_path(options_.to)) {
    return zk::error(zk::Code::bad_arguments, "a path is not valid");
  }
  if (history::is_within(options_.to, options_.from)) {
    return zk::error(zk::Code::bad_arguments, options_.to + " is inside " + options_.from);
  }
  if (belongs_to_servers(options_.to) || (is_move_ && belongs_to_servers(options_.from))) {
    return zk::error(zk::Code::bad_arguments, "/zookeeper belongs to the servers");
  }
  return {};
}

zk::Result<void> Source::check(const Visited& znode) {
  if (znode.denied) {
    return std::unexpected(*znode.denied);
  }
  if (znode.depth == 0 && options_.czxid >= 0 && znode.stat.czxid != options_.czxid) {
    return context_.refuse_recreated(znode.path);
  }
  if (options_.with_acls && history::has_hidden_hash(znode.acl)) {
    return context_.refuse(Cause::hidden_acl, zk::Code::no_auth,
                           znode.path + ": reading the whole ACL needs the admin permission");
  }
  if (!options_.is_recursive && znode.stat.num_children > 0) {
    return context_.refuse(Cause::has_children, zk::Code::not_empty, znode.path + " has children");
  }
  if (znode.stat.ephemeral_owner != 0 && (is_move_ || znode.depth == 0)) {
    return context_.refuse(Cause::ephemeral, zk::Code::invalid_state,
                           znode.path + " is ephemeral and belongs to its session, so nothing was changed");
  }
  bytes_ += znode.path.size() + znode.data.bytes.size();
  for (const zk::AclEntry& entry : znode.acl) {
    bytes_ += sizeof(entry) + entry.id.size();
  }
  if (bytes_ > options_.bytes_max || copies_.size() == options_.znodes_max) {
    return context_.refuse(Cause::too_large, zk::Code::limit_reached,
                           options_.from + " has more than " +
                               (bytes_ > options_.bytes_max ? std::to_string(options_.bytes_max >> 20U) + " MiB"
                                                            : std::to_string(options_.znodes_max) + " znodes"));
  }
  return {};
}

zk::Result<bool> Source::take(Visited& znode) {
  if (const zk::Result<void> checked = check(znode); !checked) {
    return std::unexpected(checked.error());
  }
  if (znode.stat.ephemeral_owner != 0) {
    ++skipped_ephemerals_;
    return true;
  }
  if (is_move_) {
    znodes_.push_back({.path = znode.path,
                       .stat = znode.stat,
                       .is_open = znode.acl == zk::Acl{zk::AclEntry{}},
                       .counter = znode.counter()});
  }
  if (!options_.with_acls) {
    znode.acl.clear();
  }
  copies_.emplace_hint(copies_.end(), history::rebased(znode.path, options_.from, options_.to), take_image(znode));
  return true;
}

}  // namespace quorate::subtree
