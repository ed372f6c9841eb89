#include "server/admin/console/subtree_reader.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "history/tree_images.hpp"
#include "net/clock.hpp"
#include "server/admin/console/tree_walk.hpp"
#include "server/admin/console/znode_json.hpp"
#include "server/admin/http/loop_scans.hpp"
#include "tree/acl/acl.hpp"

namespace quorate::server {

// Takes the listed paths, and then, if it has a root, what is below that.
class SubtreeReader::Walk final : public TreeWalk {
 public:
  Walk(const std::string& root, std::vector<std::string> paths, const Caller& caller, Need need)
      : TreeWalk(root, caller), paths_(std::move(paths)), reader_(caller), need_(need) {}

  // True: there is more to do.
  bool proceed(const tree::Tree& tree, SliceTimer& timer) {
    for (; !paths_.empty(); paths_.pop_back()) {
      if (timer.is_over() || !take(tree, paths_.back(), timer)) {
        return denied.empty() && !is_too_large();
      }
    }
    const std::optional<tree::ZnodeView> top = root().empty() ? std::nullopt : tree.find(root());
    if (!top || (top->stat.num_children == 0 && found.size() == 1)) {
      is_whole = root().empty() || top;
      return false;
    }
    const bool has_more = advance(tree, timer);
    denied = status() == tree::Status::no_auth ? root() : denied;
    is_whole = is_complete();
    return has_more;
  }

  [[nodiscard]] bool is_too_large() const { return found.size() > znodes_max || bytes_ > bytes_max; }

  history::Subtree found;
  std::string denied;
  bool is_whole = false;

 private:
  Next visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child,
             SliceTimer& timer) override {
    const std::string path = child_path(parent, child.name);
    if (path == "/zookeeper") {
      return Next::sibling;
    }
    denied = child.has_children && !may_read(tree, child.acl) ? path : "";
    return denied.empty() && take(tree, path, timer) ? Next::descend : Next::stop;
  }

  void forget() override {
    std::erase_if(found, [this](const auto& each) { return each.first != root(); });
    bytes_ = 0;
  }

  // False: the walk must end.
  bool take(const tree::Tree& tree, const std::string& path, SliceTimer& timer) {
    const std::optional<tree::ZnodeView> view = tree.find(path);
    std::optional<tree::ZnodeState> state = tree.state_of(path);
    if (!view || !state) {
      return true;
    }
    if (!reader_.may(tree, view->acl, need_ == Need::read ? tree::permission::read : tree::permission::admin)) {
      denied = path;
      return false;
    }
    state->data = need_ == Need::read ? state->data : ByteView();
    zk::ZnodeImage image = history::image_of_state(*state);
    image.granted = tree.switches().skip_acl ? tree::permission::all : granted_by(image.acl, reader_);
    std::size_t bytes = path.size() + image.data.size();
    for (const zk::AclEntry& entry : image.acl) {
      bytes += sizeof(entry) + entry.id.size();
    }
    bytes_ += bytes;
    timer.spend(bytes + sizeof(image));
    found.insert_or_assign(path, std::move(image));
    return !is_too_large();
  }

  std::vector<std::string> paths_;
  const Caller reader_;
  const Need need_;
  std::size_t bytes_ = 0;
};

std::optional<history::Subtree> SubtreeReader::read_subtree(const std::string& root) {
  return run(std::make_shared<Walk>(root, std::vector{root}, call_.caller(), need_));
}

std::optional<history::Subtree> SubtreeReader::read_each(std::vector<std::string> paths) {
  return run(std::make_shared<Walk>("", std::move(paths), call_.caller(), need_));
}

std::optional<history::Subtree> SubtreeReader::run(const std::shared_ptr<Walk>& walk) {
  for (const auto has_more = std::make_shared<bool>(true); *has_more;) {
    if (!session_.on_loop([walk, has_more](LoopView& loop) {
          SliceTimer timer(after_ms(net::monotonic_now(), LoopScans::slice_ms));
          *has_more = walk->proceed(loop.replica.tree(), timer);
        })) {
      call_.fail(LoopScans::no_loop.status, LoopScans::no_loop.code, LoopScans::no_loop.message);
      return std::nullopt;
    }
  }
  if (!walk->denied.empty()) {
    fail_with(call_, tree::Status::no_auth, walk->denied);
  } else if (walk->is_too_large()) {
    call_.fail(413, "TooLarge",
               "The console takes at most 50,000 znodes and 16 MiB at a time. Use the quorate command for more.");
  } else if (!walk->root().empty() && !walk->found.contains(walk->root())) {
    fail_with(call_, tree::Status::no_node, walk->root());
  } else if (!walk->is_whole) {
    call_.fail(409, "Conflict", fmt::format("{} changed too much while it was read. Try again.", walk->root()));
  } else {
    return std::move(walk->found);
  }
  return std::nullopt;
}

std::int32_t granted_by(const zk::Acl& acl, const Caller& caller) {
  const std::vector<tree::Identity> credentials = caller.credentials();
  std::int32_t granted = caller.is_super() ? tree::permission::all : 0;
  for (const zk::AclEntry& entry : acl) {
    const auto is_named = [&entry](const tree::Identity& credential) {
      return entry.scheme == "auth" ||
             (entry.scheme == credential.scheme && tree::matches({.scheme = entry.scheme, .id = entry.id}, credential));
    };
    granted |= entry.scheme == "world" || std::ranges::any_of(credentials, is_named) ? entry.permissions : 0;
  }
  return granted & tree::permission::all;
}

bool has_hidden_acl(const zk::ZnodeImage& image) {
  return (image.granted & tree::permission::admin) == 0 &&
         std::ranges::count(image.acl, "digest", &zk::AclEntry::scheme) > 0;
}

}  // namespace quorate::server
