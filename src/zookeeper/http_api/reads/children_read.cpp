#include "zookeeper/http_api/reads/children_read.hpp"

#include <cstdint>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/reads/child_page.hpp"
#include "zookeeper/http_api/reads/tagged_read.hpp"
#include "zookeeper/http_api/reads/tree_follower.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"

namespace quorate::http_api {
namespace {

const HttpRefusal state_is_gone{409, "Conflict",
                                "The list has changed, and this server does not have the state of its first page. "
                                "Start again, and ask one server for all pages, each within 30 s of the last."};

// Where a listing stands, and what all its pages have in common.
struct ListCursor {
  // A cursor begins with a slash, so that it differs from every name.
  [[nodiscard]] static std::optional<ListCursor> parse(std::string_view text) {
    const auto number = [&text] { return parse_number<std::uint64_t>(take_field(text, '/'), 16); };
    (void)take_field(text, '/');
    const auto listing = number();
    const auto zxid = number();
    const auto tag = number();
    const auto total = number();
    if (!listing || !zxid || !tag || !total) {
      return std::nullopt;
    }
    return ListCursor{*listing, Zxid{static_cast<std::int64_t>(*zxid)}, tag, *total, std::string(text)};
  }
  [[nodiscard]] std::string text_after(std::string_view name) const {
    return fmt::format("/{:x}/{:x}/{:x}/{:x}/{}", listing, raw(zxid), tag.value_or(0), total, name);
  }

  std::uint64_t listing = 0;  // It is random, so that no other caller can read the values that a server keeps for it.
  Zxid zxid{};
  std::optional<std::uint64_t> tag{};
  std::uint64_t total = 0;
  std::string after{};
};

// Whether all pages show the state of the first one. A list of plain names shows the present in each page.
bool spans_pages(const ReadExtent& extent) {
  return extent.has_data || extent.depth == ReadExtent::Depth::subtree;
}

void write_child(JsonWriter& json, const ChildPage::Child& child, const ReadExtent& extent) {
  const tree::Stat& stat = child.stat;
  json.begin_object();
  json.field("name", child.name).field("readable", child.is_readable);
  if (child.is_readable && !spans_pages(extent)) {
    json.field("num_children", stat.num_children);
  }
  if (child.is_readable) {
    json.field("ephemeral", stat.ephemeral_owner != 0);
  }
  if (child.is_readable && extent.has_data) {
    write_data(json, child.data, child.has_null_data);
    json.field("czxid", hex_id(raw(stat.czxid))).field("mzxid", hex_id(raw(stat.mzxid)));
    json.field("version", stat.version);
    json.field("ctime_ms", raw(stat.ctime)).field("mtime_ms", raw(stat.mtime));
    json.text_or_null("ephemeral_owner", stat.ephemeral_owner == 0 ? "" : hex_id(stat.ephemeral_owner));
  }
  json.end();
}

// Reads one page. It pins a state, finds the names by a scan or in an index, and then copies the znodes (W-505).
class ChildrenRead final : public TaggedRead {
 public:
  // `is_continued` says that the cursor comes from an earlier page.
  ChildrenRead(const Clock& clock, ApiCall call, ReadExtent extent, ListCursor cursor, bool is_continued)
      : clock_(clock),
        call_(std::move(call)),
        extent_(std::move(extent)),
        cursor_(std::move(cursor)),
        is_continued_(is_continued) {}

  bool advance(MainLoop& loop, SliceTimer& timer, std::optional<std::uint64_t> known) override {
    if (loop.follower().is_behind()) {
      return true;
    }
    PastStates& past = loop.follower().past();
    if ((pin_ || begin(loop, past)) && proceed(loop.replica().tree(), timer, known)) {
      return true;
    }
    // The last page is kept too, because its answer may get lost. A list of plain names keeps only its index alive.
    if (page_ && (is_continued_ || (page_->has_more() && (spans_pages(extent_) || index_))) && !pin_->past->is_lost) {
      past.keep(cursor_.listing, pin_, clock_.now());
    }
    index_.reset();
    if (pin_) {
      past.release(std::move(pin_));
    }
    return false;
  }

  [[nodiscard]] std::optional<std::uint64_t> tag() const override {
    return status_ == tree::Status::ok ? cursor_.tag : tag_of_refusal(status_);
  }

  [[nodiscard]] bool is_outdated() const override { return scan_ && scan_->is_outdated(); }

  void answer() override {
    if (status_ != tree::Status::ok) {
      refuse_with_tag(call_, status_, point_);
      return;
    }
    if (is_state_gone_ || !page_) {
      call_.fail(state_is_gone);
      return;
    }
    JsonWriter json;
    json.field("total", cursor_.total);
    if (parent_) {
      write_child(json.key("parent"), *parent_, extent_);
    }
    json.key("children").begin_array();
    for (const ChildPage::Child& child : page_->children()) {
      write_child(json, child, extent_);
    }
    json.end();
    const bool has_next = page_->has_more() && !page_->children().empty();
    const std::string last = has_next ? page_->children().back().name : "";
    json.text_or_null("next", has_next && spans_pages(extent_) ? cursor_.text_after(last) : last);
    json.field("complete", is_complete_).field("tag", cursor_.tag.transform(hex_digits));
    ReadPoint{.zxid = cursor_.zxid, .is_stale = point_.is_stale}.write(json);
    call_.reply(json);
  }

 private:
  // Returns false if the call is refused.
  bool begin(MainLoop& loop, PastStates& past) {
    const tree::Tree& tree = loop.replica().tree();
    point_ = ReadPoint::of(loop);
    pin_ = is_continued_ ? past.find(cursor_.listing) : nullptr;
    const bool is_kept = pin_ && pin_->past->extent == extent_;
    if (!is_kept) {
      pin_ = past.pin(extent_, point_.zxid);
    }
    const std::optional<PinnedView::Znode> root = view_.emplace(*pin_, call_.caller()).find(tree, "");
    if (!root || !root->is_readable) {
      // A listing that is continued must not end as if its first page had been refused.
      is_state_gone_ = is_continued_;
      status_ = is_continued_ ? status_ : call_.caller().refusal_at(tree, extent_.root);
      return false;
    }
    const bool is_recursive = extent_.depth == ReadExtent::Depth::subtree;
    const std::int64_t size = is_recursive ? tree.count_descendants(extent_.root).value_or(0) : root->stat.num_children;
    if (!is_continued_) {
      cursor_.zxid = point_.zxid;
      cursor_.total = static_cast<std::uint64_t>(
          size - (is_recursive ? count_hidden(tree, view_->credentials(), extent_.root) : 0));
    }
    if (extent_.has_data && cursor_.after.empty()) {
      parent_.emplace("", *root, /*has_data=*/true);
    }
    needs_tag_ = is_continued_ ? !is_kept : cursor_.after.empty() || spans_pages(extent_);
    if (!needs_tag_ && loop.follower().hears_changes() && NameIndex::suits(static_cast<std::size_t>(size))) {
      std::shared_ptr<NameIndex>& shared = pin_->past->index;
      if (!shared) {
        shared = std::make_shared<NameIndex>(extent_);
      }
      index_ = shared;
    }
    return true;
  }

  bool proceed(const tree::Tree& tree, SliceTimer& timer, std::optional<std::uint64_t> known) {
    is_state_gone_ = pin_->past->is_lost && spans_pages(extent_);
    if (is_state_gone_ || !view_) {
      return false;
    }
    if (!page_) {
      if (index_ && index_->build(tree, timer)) {
        return true;
      }
      if (!index_ || !index_->is_complete()) {
        index_.reset();
        if (scan(*view_, tree, timer)) {
          return true;
        }
      }
      if (is_state_gone_ || (known && cursor_.tag == known)) {
        return false;
      }
      page_.emplace(*view_, cursor_.after, call_.count("limit"));
    }
    return index_ ? page_->fill(tree, timer, index_->names(), std::nullopt)
                  : page_->fill(tree, timer, scan_->names(), scan_->first_left_out());
  }

  // A server that has not kept the listing's state can go on if its present state has the same tag.
  bool scan(const PinnedView& view, const tree::Tree& tree, SliceTimer& timer) {
    if (!scan_) {
      scan_ = std::make_unique<ListScan>(view, cursor_.after, call_.count("limit"));
    }
    if (scan_->proceed(tree, timer)) {
      return true;
    }
    // If the root is gone, all its znodes have been preserved.
    is_complete_ = scan_->is_complete() || (scan_->status() != tree::Status::ok && !pin_->past->is_lost);
    is_state_gone_ =
        (!is_complete_ && spans_pages(extent_)) || (is_continued_ && needs_tag_ && cursor_.tag != scan_->tag());
    cursor_.tag = needs_tag_ ? scan_->tag() : cursor_.tag;
    return false;
  }

  const Clock& clock_;
  const ApiCall call_;
  const ReadExtent extent_;
  ListCursor cursor_;
  const bool is_continued_;
  ReadPoint point_;
  PastStates::Pin pin_;
  std::optional<PinnedView> view_;  // It cannot be used after the last slice, nor can the scan.
  std::shared_ptr<NameIndex> index_;
  std::unique_ptr<ListScan> scan_;
  std::optional<ChildPage> page_;
  std::optional<ChildPage::Child> parent_;
  tree::Status status_ = tree::Status::ok;
  bool needs_tag_ = false;
  bool is_complete_ = true;
  bool is_state_gone_ = false;
};

}  // namespace

void list_children(ReadGate& gate, FeedWaiters& waiters, const ApiCall& call) {
  const ReadExtent extent{.root = call.text("path"),
                          .depth = call.flag("recursive") ? ReadExtent::Depth::subtree : ReadExtent::Depth::children,
                          .has_data = call.flag("data")};
  const std::string after = call.text("after");
  const bool is_continued = spans_pages(extent) && after.starts_with('/');
  const std::optional<ListCursor> cursor =
      is_continued ? ListCursor::parse(after) : ListCursor{.listing = gate.host().random(), .after = after};
  if (!cursor) {
    call.fail(400, "BadArguments", "The parameter 'after' must be a name, or the key next of the last page.");
    return;
  }
  answer_tagged_read(gate, waiters, call, extent, [&host = gate.host(), call, extent, start = *cursor, is_continued] {
    return std::make_shared<ChildrenRead>(host, call, extent, start, is_continued);
  });
}

}  // namespace quorate::http_api
