#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/reads/children_read.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/http_api/reads/tagged_read.hpp"
#include "zookeeper/http_api/reads/walks.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {
namespace {

constexpr std::size_t search_text_bytes_max = 256;

std::string_view kind_of(const tree::Stat& stat, const tree::Expiry& expiry) {
  if (stat.ephemeral_owner != 0) {
    return "ephemeral";
  }
  return expiry.is_container ? "container" : expiry.ttl_ms > 0 ? "ttl" : "persistent";
}

// Like getACL, this needs the read or the admin permission. The data is included only with the read permission.
class ZnodeRead final : public TaggedRead {
 public:
  explicit ZnodeRead(ApiCall call) : call_(std::move(call)) {}

  bool advance(MainLoop& loop, SliceTimer& /*timer*/, std::optional<std::uint64_t> known) override {
    const std::string path = call_.text("path");
    const tree::Tree& tree = loop.replica().tree();
    const std::optional<tree::ZnodeView> znode = tree.find(path);
    point_ = ReadPoint::of(loop);
    std::int32_t granted = 0;
    for (std::int32_t bit = 1; znode && bit <= tree::permission::admin; bit *= 2) {
      granted |= call_.caller().may(tree, path, znode->acl, bit) ? bit : 0;
    }
    if (!znode || (granted & (tree::permission::read | tree::permission::admin)) == 0) {
      status_ = call_.caller().refusal_at(tree, path);
      tag_ = tag_of_refusal(status_);
      return false;
    }
    tag_ = tag_of("", {raw(znode->stat.czxid), raw(znode->stat.mzxid), znode->stat.aversion, granted});
    if (tag_ != known) {
      describe(loop.replica(), path, *znode, granted);
    }
    return false;
  }

  [[nodiscard]] std::optional<std::uint64_t> tag() const override { return tag_; }

  void answer() override {
    if (status_ != tree::Status::ok) {
      refuse_with_tag(call_, status_, point_);
      return;
    }
    write_data(json_, data_, has_null_data_);
    call_.reply(json_.field("tag", hex_digits(tag_)));
  }

 private:
  void describe(const replica::Replica& replica, const std::string& path, const tree::ZnodeView& znode,
                std::int32_t granted) {
    const tree::Tree& tree = replica.tree();
    const tree::Expiry expiry = tree.expiry_of(path);
    json_.field("path", path);
    json_.field("kind", kind_of(znode.stat, expiry));
    json_.field("ttl_ms", expiry.ttl_ms > 0 ? std::optional(expiry.ttl_ms) : std::nullopt);
    write_stat(json_, znode.stat);
    write_acl(json_, tree.acls().entries(znode.acl));
    write_permissions(json_, "granted", granted);
    json_.field("protected", tree::is_protected(path));
    point_.write(json_);
    json_.field("now_ms", raw(replica.node().clock().cluster_time()));
    std::optional<std::int64_t> descendants;
    if ((granted & tree::permission::read) != 0) {
      data_ = znode.data;
      descendants = tree.count_descendants(path).value_or(0) - count_hidden(tree, call_.caller().credentials(), path);
    }
    has_null_data_ = is_null(znode.data);
    json_.field("descendants", descendants).field("data_truncated", false);
  }

  const ApiCall call_;
  ReadPoint point_;
  tree::Status status_ = tree::Status::ok;
  std::uint64_t tag_ = 0;
  JsonWriter json_;
  std::optional<std::string> data_;
  bool has_null_data_ = false;
};

void write_matches(JsonWriter& json, const TreeSearch& search) {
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

void search_subtree(ReadGate& gate, const ApiCall& call) {
  const std::string text = call.text("text");
  if (text.empty() || text.size() > search_text_bytes_max) {
    call.fail(400, "BadArguments", "The text to search for must have 1 to 256 bytes.");
    return;
  }
  const auto search =
      std::make_shared<TreeSearch>(call.text("path"), call.caller(), text, call.flag("data"), call.count("limit"));
  gate.in_slices(call, [call, search](MainLoop& loop, SliceTimer& timer, const ReadPoint& point) {
    if (search->advance(loop.replica().tree(), timer)) {
      return true;
    }
    if (search->status() == tree::Status::ok) {
      JsonWriter json;
      write_matches(json, *search);
      point.write(json);
      call.reply(json);
    } else {
      fail_with(call, search->status(), search->root());
    }
    return false;
  });
}

}  // namespace

void add_znode_reads(Handlers& routes, ReadGate& gate, FeedWaiters& waiters) {
  routes.emplace("znode", [&gate, &waiters](const ApiCall& call) {
    answer_tagged_read(gate, waiters, call, {.root = call.text("path"), .has_data = true},
                       [call] { return std::make_shared<ZnodeRead>(call); });
  });
  routes.emplace("children", [&gate, &waiters](const ApiCall& call) { list_children(gate, waiters, call); });
  routes.emplace("search", [&gate](const ApiCall& call) { search_subtree(gate, call); });
}

}  // namespace quorate::http_api
