#include "zookeeper/http_api/reads/subtree_export.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <memory>
#include <ranges>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/dump/dump_format.hpp"
#include "zookeeper/history/paths.hpp"
#include "zookeeper/history/tree_images.hpp"
#include "zookeeper/http_api/reads/tree_follower.hpp"
#include "zookeeper/http_api/reads/tree_walk.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {
namespace {

// Bounds memory use, because every admin connection may buffer one export that its client does not read.
constexpr std::size_t export_bytes_max = 8U << 20;

std::size_t exported_bytes(std::string_view path, const zk::ZnodeImage& image) {
  std::size_t bytes = path.size() + image.data.size();
  for (const zk::AclEntry& entry : image.acl) {
    bytes += sizeof(entry) + entry.id.size();
  }
  return bytes;
}

// Copies a subtree out of the tree. Its last slice copies again what has changed meanwhile, so the result is one state.
class ExportWalk final : public TreeWalk {
 public:
  ExportWalk(const std::string& root, const Caller& caller) : TreeWalk(root, caller), reader_(caller) {}

  // Returns true if there is more to do.
  bool proceed(MainLoop& loop, SliceTimer& timer) {
    if (loop.follower().is_behind()) {
      return true;
    }
    const tree::Tree& tree = loop.replica().tree();
    PastStates& past = loop.follower().past();
    if (!start_) {
      start_ = past.pin({.root = root(), .depth = ReadExtent::Depth::subtree, .has_data = true}, tree.last_zxid());
      if (!take(tree, root(), timer) || found.empty()) {
        return false;
      }
    }
    if (advance(tree, timer)) {
      return true;
    }
    denied = status() == tree::Status::no_auth ? root() : denied;
    is_one_state = is_complete() && !start_->past->is_lost && catch_up(tree, timer);
    point = ReadPoint::of(loop);
    past.release(std::move(start_));
    return false;
  }

  [[nodiscard]] bool is_too_large() const {
    return found.size() > console_znodes_max || bytes_ > console_subtree_bytes_max;
  }

  history::Subtree found;
  std::string denied;
  std::string hidden_acl;  // A znode whose password hashes the caller may not see.
  bool is_one_state = false;
  ReadPoint point;

 private:
  bool catch_up(const tree::Tree& tree, SliceTimer& timer) {
    return std::ranges::all_of(std::views::keys(start_->past->versions), [&](const std::string& name) {
      const std::string path = name.empty() ? root() : child_path(root(), name);
      if (start_->version_of(name) == nullptr || (root() == "/" && history::is_within(path, "/zookeeper"))) {
        return true;
      }
      if (const auto old = found.extract(path)) {
        bytes_ -= std::min(bytes_, exported_bytes(path, old.mapped()));
      }
      // A new child has raised the sequence counter of its parent.
      const auto parent = name.empty() ? found.end() : found.find(std::string(tree::parent_of(path)));
      if (const auto state = parent == found.end() ? std::nullopt : tree.state_of(parent->first)) {
        parent->second.set_counter(state->counter);
      }
      return take(tree, path, timer);
    });
  }

  Next visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child,
             SliceTimer& timer) override {
    const std::string path = child_path(parent, child.name);
    if (path == "/zookeeper") {
      return Next::sibling;
    }
    return take(tree, path, timer) ? Next::descend : Next::stop;
  }

  void forget() override {
    std::erase_if(found, [this](const auto& each) { return each.first != root(); });
    bytes_ = 0;
  }

  // Copies one znode. Returns false if the walk must end.
  bool take(const tree::Tree& tree, const std::string& path, SliceTimer& timer) {
    const std::optional<tree::ZnodeView> view = tree.find(path);
    const std::optional<tree::ZnodeState> state = tree.state_of(path);
    if ((!view || !state) && reader_.may_know(tree, path)) {
      return true;
    }
    if (!view || !state || !may_read(tree, path, view->acl)) {
      denied = path;
      return false;
    }
    zk::ZnodeImage image = history::image_of_state(*state);
    if (std::ranges::count(image.acl, "digest", &zk::AclEntry::scheme) > 0 &&
        !reader_.may(tree, path, view->acl, tree::permission::admin)) {
      hidden_acl = path;
    }
    const std::size_t bytes = exported_bytes(path, image);
    bytes_ += bytes;
    timer.spend(bytes + sizeof(image));
    found.insert_or_assign(path, std::move(image));
    return !is_too_large();
  }

  const Caller reader_;
  PastStates::Pin start_;  // It knows which znodes have changed since the first slice.
  std::size_t bytes_ = 0;
};

void reply_with_dump(const ApiCall& call, history::Subtree& subtree, const std::string& root, bool with_acls,
                     const ReadPoint& point) {
  std::map<std::string_view, std::int32_t> children;
  for (const std::string& path : std::views::keys(subtree) | std::views::drop(1)) {
    ++children[tree::parent_of(path)];
  }
  std::string text(dump::dump_header);
  for (auto& [path, image] : subtree) {
    const auto counter = static_cast<std::int64_t>(tree::creates_of(image.wide_counter()));
    text += path == root ? "\n" : ",\n";
    text += dump::dump_record({.path = history::rebased(path, root, "/"),
                               .data = std::move(image.data),
                               .is_null = image.is_null,
                               .acl = with_acls ? image.acl : zk::Acl{},
                               .is_ephemeral = image.kind == zk::ZnodeKind::ephemeral,
                               .is_container = image.kind == zk::ZnodeKind::container,
                               .ttl_ms = image.ttl_ms,
                               .counter = counter > children[path] ? counter : 0});
    if (text.size() > export_bytes_max) {
      call.fail(413, "TooLarge", "The export would have more than 8 MiB. Use quorate dump.");
      return;
    }
  }
  // Every release's quorate load skips further keys of the document.
  call.reply(fmt::format("{}\n],\"zxid\":\"{}\",\"stale\":{}}}\n", text, hex_id(raw(point.zxid)), point.is_stale));
}

void answer_export(const ApiCall& call, ExportWalk& walk) {
  const bool with_acls = !call.flag("no_acl");
  const std::string& root = walk.root();
  if (!walk.denied.empty()) {
    fail_with(call, tree::Status::no_auth, walk.denied);
  } else if (walk.is_too_large()) {
    call.fail(413, "TooLarge",
              "The console takes at most 50,000 znodes and 16 MiB at a time. Use the quorate command for more.");
  } else if (walk.found.empty()) {
    fail_with(call, tree::Status::no_node, root);
  } else if (!walk.is_one_state) {
    call.fail(409, "Conflict", fmt::format("{} changed too much while it was read. Try again.", root));
  } else if (with_acls && !walk.hidden_acl.empty()) {
    call.fail(
        403, "NoAuth",
        fmt::format("Reading the whole ACL of {} needs the admin permission. Leave the ACLs out, or use another login.",
                    walk.hidden_acl));
  } else {
    reply_with_dump(call, walk.found, root, with_acls, walk.point);
  }
}

}  // namespace

void export_subtree(ReadGate& gate, CallTurns& turns, const ApiCall& call) {
  turns.add(call, [&gate, call](const CallTurns::Turn& turn, bool is_late) {
    if (is_late) {
      call.fail(503, "Unavailable", "The server is busy. Try again.");
      return;
    }
    const auto walk = std::make_shared<ExportWalk>(call.text("path"), call.caller());
    gate.in_slices(
        call, [&host = gate.host(), call, walk, turn](MainLoop& loop, SliceTimer& timer, const ReadPoint& /*first*/) {
          if (walk->proceed(loop, timer)) {
            return true;
          }
          host.post([&host, call, walk, turn] {
            host.execute(Host::Work::dump, [call, walk, turn] { answer_export(call, *walk); });
          });
          return false;
        });
  });
}

}  // namespace quorate::http_api
