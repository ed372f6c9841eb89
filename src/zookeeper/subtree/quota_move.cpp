#include "zookeeper/subtree/quota_move.hpp"

#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/subtree/source.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/quota.hpp"

namespace quorate::subtree {
namespace {

std::string books_of(std::string_view path) {
  return std::string(tree::quota_root_path).append(path);
}

}  // namespace

QuotaMove::QuotaMove(Context& context, const std::string& from, std::string to)
    : Machine(context), old_books_(books_of(from)), to_(std::move(to)) {}

void QuotaMove::start(zk::Callback<void> done) {
  done_ = std::move(done);
  if (context_.chroot_bytes() > 0) {
    finish({});
    return;
  }
  walk_.emplace(context_, old_books_, WalkOptions{.with_data = true, .with_acl = true});
  walk_->visit_all([this](Visited& znode) { return take(znode); },
                   [this](const zk::Result<void>& walked) {
                     if (code_of(walked) == zk::Code::no_node || (walked && !has_quota_)) {
                       finish({});
                     } else {
                       if (walked) {
                         check_not_nested();
                       } else {
                         finish(walked);
                       }
                     }
                   });
}

zk::Result<bool> QuotaMove::take(Visited& znode) {
  if (znode.denied) {
    return std::unexpected(*znode.denied);
  }
  if (history::has_hidden_hash(znode.acl)) {
    return zk::error(zk::Code::no_auth, znode.path + ": reading the whole ACL needs the admin permission");
  }
  has_quota_ = has_quota_ || tree::name_of(znode.path) == tree::quota_limits_name;
  books_.emplace(history::rebased(znode.path, old_books_, books_of(to_)), take_image(znode));
  return true;
}

void QuotaMove::check_not_nested() {
  for (std::string_view path = to_; path != "/"; path = tree::parent_of(path)) {
    above_.emplace_back(path);
  }
  using Found = std::optional<zk::Stat>;
  context_.read_each<Found>(
      above_.size(),
      [this](std::size_t at, auto done) {
        context_.scope().exists(child_path(books_of(above_[at]), tree::quota_limits_name), std::move(done));
      },
      [this](std::size_t at, const zk::Result<Found>& limits) -> zk::Result<void> {
        if (limits && *limits) {
          return zk::error(zk::Code::node_exists, above_[at] + " has a quota of its own");
        }
        return outcome_of(limits);
      },
      then([this] { write(); }));
}

void QuotaMove::write() {
  import_.emplace(context_, std::move(books_),
                  ImportOptions{.destination = {.creates_parents = true}, .with_counters = false});
  import_->prepare(then([this] {
    import_->write(then([this] {
      removal_.emplace(context_, RemovalOptions{.root = old_books_});
      removal_->start(then([this] { finish({}); }));
    }));
  }));
}

}  // namespace quorate::subtree
