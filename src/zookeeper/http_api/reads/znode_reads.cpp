#include <functional>
#include <memory>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/history/differences.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/http_api/reads/walks.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {
namespace {

constexpr std::size_t shown_data_bytes_max = 1U << 20;
constexpr std::size_t search_text_bytes_max = 256;

std::string_view kind_of(const tree::Stat& stat, const tree::Expiry& expiry) {
  if (stat.ephemeral_owner != 0) {
    return "ephemeral";
  }
  return expiry.is_container ? "container" : expiry.ttl_ms > 0 ? "ttl" : "persistent";
}

// Like getACL, this needs the read or the admin permission. The data is included only with the read permission.
void show_znode(ReadGate& gate, const ApiCall& call, MainLoop& loop) {
  const std::string path = call.text("path");
  const tree::Tree& tree = loop.replica().tree();
  const std::optional<tree::ZnodeView> znode = tree.find(path);
  std::int32_t granted = 0;
  for (std::int32_t bit = 1; znode && bit <= tree::permission::admin; bit *= 2) {
    granted |= call.caller().may(tree, path, znode->acl, bit) ? bit : 0;
  }
  if (!znode || (granted & (tree::permission::read | tree::permission::admin)) == 0) {
    fail_with(call, call.caller().refusal_at(tree, path), path);
    return;
  }
  const tree::Expiry expiry = tree.expiry_of(path);
  JsonWriter json;
  json.field("path", path);
  json.field("kind", kind_of(znode->stat, expiry));
  json.field("ttl_ms", expiry.ttl_ms > 0 ? std::optional(expiry.ttl_ms) : std::nullopt);
  write_stat(json, znode->stat);
  write_acl(json, tree.acls().entries(znode->acl));
  write_permissions(json, "granted", granted);
  json.field("protected", tree::is_protected(path));
  ReadPoint::of(loop).write(json);
  json.field("now_ms", raw(loop.replica().node().clock().cluster_time()));
  std::optional<std::string> data;
  std::optional<std::int64_t> descendants;
  if ((granted & tree::permission::read) != 0) {
    data = history::head_of(znode->data, shown_data_bytes_max);
    descendants = tree.count_descendants(path).value_or(0) - count_hidden(tree, call.caller().credentials(), path);
  }
  json.field("descendants", descendants);
  json.field("data_truncated", data && data->size() < znode->data.size());
  // Encode on the HTTP thread, because a large value would block the main loop for milliseconds.
  gate.host().post(
      [call, answer = std::move(json), value = std::move(data), has_null = is_null(znode->data)]() mutable {
        write_data(answer, value, has_null);
        call.reply(answer);
      });
}

void write_children(JsonWriter& json, const Caller& caller, const ChildPage& page, const tree::Tree& tree) {
  json.field("total", tree.find(page.root()).value_or(tree::ZnodeView{}).stat.num_children);
  json.key("children").begin_array();
  for (const std::string& name : page.names()) {
    const std::optional<tree::ZnodeView> child = tree.find(child_path(page.root(), name));
    if (!child) {
      continue;
    }
    const bool is_readable = caller.may(tree, child_path(page.root(), name), child->acl, tree::permission::read);
    json.begin_object();
    json.field("name", name);
    json.field("readable", is_readable);
    if (is_readable) {
      json.field("num_children", child->stat.num_children);
      json.field("ephemeral", child->stat.ephemeral_owner != 0);
    }
    json.end();
  }
  json.end();
  json.text_or_null("next", page.has_more() ? *page.names().rbegin() : "");
  json.field("complete", page.is_complete());
}

void write_matches(JsonWriter& json, const Caller& /*caller*/, const TreeSearch& search, const tree::Tree& /*tree*/) {
  json.key("matches").begin_array();
  for (const TreeSearch::Match& match : search.matches()) {
    json.begin_object();
    json.field("path", match.path);
    json.field("in", match.is_in_data ? "data" : "name");
    json.end();
  }
  json.end();
  json.field("visited", search.visits());
  json.field("complete", search.is_complete());
}

template <class Walk>
void walk_then_answer(ReadGate& gate, const ApiCall& call, const std::shared_ptr<Walk>& walk,
                      void (*answer)(JsonWriter&, const Caller&, const Walk&, const tree::Tree&)) {
  gate.in_slices(call, [call, walk, answer](MainLoop& loop, SliceTimer& timer, const ReadPoint& point) {
    if (walk->advance(loop.replica().tree(), timer)) {
      return true;
    }
    if (walk->status() == tree::Status::ok) {
      JsonWriter json;
      answer(json, call.caller(), *walk, loop.replica().tree());
      point.write(json);
      call.reply(json);
    } else {
      fail_with(call, walk->status(), walk->root());
    }
    return false;
  });
}

}  // namespace

void add_znode_reads(Handlers& routes, ReadGate& gate) {
  routes.emplace(
      "znode", [&gate](const ApiCall& call) { gate.on_loop(call, std::bind_front(show_znode, std::ref(gate), call)); });
  routes.emplace("children", [&gate](const ApiCall& call) {
    const auto page =
        std::make_shared<ChildPage>(call.text("path"), call.caller(), call.text("after"), call.count("limit"));
    walk_then_answer(gate, call, page, write_children);
  });
  routes.emplace("search", [&gate](const ApiCall& call) {
    const std::string text = call.text("text");
    if (text.empty() || text.size() > search_text_bytes_max) {
      call.fail(400, "BadArguments", "The text to search for must have 1 to 256 bytes.");
      return;
    }
    const auto search =
        std::make_shared<TreeSearch>(call.text("path"), call.caller(), text, call.flag("data"), call.count("limit"));
    walk_then_answer(gate, call, search, write_matches);
  });
}

}  // namespace quorate::http_api
