#include "zookeeper/subtree/walk.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/history/net_changes.hpp"
#include "zookeeper/tree/common/high_counter.hpp"

namespace quorate::subtree {
namespace {

constexpr std::size_t read_ahead_znodes_max = 4096;
constexpr std::size_t read_ahead_bytes_max = 32U << 20;
constexpr std::size_t whole_page_bytes = 128U << 10;
constexpr std::size_t sample_page_bytes = 8U << 10;

}  // namespace

struct Walk::Listing {
  Position position;
  client::ChildCursor cursor;
  zk::Callback<void> done;
  std::vector<std::string> names{};
};

std::int64_t Visited::counter() const {
  return std::max<std::int64_t>(static_cast<std::int64_t>(tree::creates_of(wide_counter)), history::counter_of(stat));
}

zk::ZnodeImage take_image(Visited& znode) {
  zk::ZnodeImage image = history::image_of(znode.stat, std::move(znode.data), std::move(znode.acl));
  image.set_counter(znode.counter());
  if (znode.is_container || znode.ttl_ms > 0) {
    image.kind = znode.is_container ? zk::ZnodeKind::container : zk::ZnodeKind::ttl;
    image.ttl_ms = znode.ttl_ms;
  }
  return image;
}

Visited visited_of(const std::string& path, zk::ZnodeImage image, std::int32_t children) {
  const zk::Stat stat{.czxid = image.czxid,
                      .mzxid = image.mzxid,
                      .ctime = image.ctime,
                      .mtime = image.mtime,
                      .version = image.version,
                      .cversion = static_cast<std::int32_t>(2 * std::int64_t{image.counter} - children),
                      .aversion = image.aversion,
                      .ephemeral_owner = image.ephemeral_owner,
                      .data_length = image.data_length,
                      .num_children = children};
  return {.path = path,
          .stat = stat,
          .data = {.bytes = std::move(image.data), .stat = stat, .is_null = image.is_null},
          .acl = std::move(image.acl),
          .is_container = image.kind == zk::ZnodeKind::container,
          .ttl_ms = image.ttl_ms,
          .wide_counter = image.wide_counter()};
}

Walk::Walk(Context& context, const std::string& root, WalkOptions options)
    : Machine(context), options_(std::move(options)) {
  queue_.push_back({.path = root});
  context_.host().begin_step("reading", "znodes", 0);
}

void Walk::next(zk::Callback<std::vector<Visited>> done) {
  done_ = std::move(done);
  read_round();
}

void Walk::visit_all(Visitor visit, zk::Callback<void> done) {
  next([this, visit = std::move(visit), done = std::move(done)](zk::Result<std::vector<Visited>> znodes) mutable {
    if (!znodes || znodes->empty()) {
      done(outcome_of(znodes));
      return;
    }
    for (Visited& znode : *znodes) {
      if (const zk::Result<bool> goes_on = visit(znode); !goes_on.value_or(false)) {
        done(outcome_of(goes_on));
        return;
      }
    }
    visit_all(std::move(visit), std::move(done));
  });
}

void Walk::read_round() {
  const bool may_read_ahead = held_znodes_ < read_ahead_znodes_max && held_bytes_ < read_ahead_bytes_max;
  round_.clear();
  for (auto position = queue_.begin(); position != queue_.end() && round_.size() < pipeline_depth; ++position) {
    if (!position->read) {
      round_.push_back(position);
    } else if (!may_read_ahead) {
      break;
    }
  }
  Context::each<void>(
      round_.size(), pipeline_depth,
      [this](std::size_t at, zk::Callback<void> done) { read_entry(round_[at], std::move(done)); },
      [this](std::size_t at, const zk::Result<void>& result) { return take_entry(round_[at], result); },
      then([this] { hand_over(); }));
}

void Walk::read_entry(Position position, zk::Callback<void> done) {
  position->read = std::make_unique<Visited>();
  // At max_depth the children are not visited. The listing then only provides the stat and checks the read permission,
  // so request the smallest page.
  const bool wants_names = position->depth < options_.max_depth;
  const std::size_t page_bytes = options_.is_sample ? sample_page_bytes : whole_page_bytes;
  const auto listing = std::make_shared<Listing>(
      Listing{.position = position, .cursor = {position->path, wants_names ? page_bytes : 0}, .done = std::move(done)});
  if (!options_.with_data) {
    list_children(listing);
    return;
  }
  context_.read<client::WholeZnode>(
      [this, position](auto attempt) { context_.read_znode(position->path, options_.with_acl, std::move(attempt)); },
      [this, listing, wants_names](zk::Result<client::WholeZnode> found) {
        Visited& znode = *listing->position->read;
        if (found) {
          znode.stat = found->data.stat;
          znode.data = std::move(found->data);
          znode.acl = options_.with_acl ? std::move(found->acl) : zk::Acl();
          znode.is_container = found->is_container;
          znode.ttl_ms = found->ttl_ms;
          znode.wide_counter = found->wide_counter;
        }
        if (found && wants_names && znode.stat.num_children > 0) {
          list_children(listing);
        } else {
          listing->done(outcome_of(found));
        }
      });
}

void Walk::list_children(const std::shared_ptr<Listing>& listing) {
  context_.read<client::ReceivedPage>(
      [this, listing](auto attempt) { context_.scope().children_page(listing->cursor, std::move(attempt)); },
      [this, listing](zk::Result<client::ReceivedPage> received) {
        zk::Result<zk::Children> page = listing->cursor.accept(std::move(received));
        Entry& entry = *listing->position;
        if (page && !options_.with_data && listing->names.empty()) {
          entry.read->stat = page->stat;
        }
        if (!page || entry.depth == options_.max_depth) {
          listing->done(outcome_of(page));
          return;
        }
        std::vector<std::string>& names = listing->names;
        std::ranges::move(page->names, std::back_inserter(names));
        if (!listing->cursor.is_complete() && !options_.is_sample) {
          list_children(listing);
          return;
        }
        has_sampled_ = has_sampled_ || !listing->cursor.is_complete();
        std::ranges::sort(names);
        const auto behind = std::next(listing->position);
        for (const std::string& name : names) {
          if (std::string path = child_path(entry.path, name); path != options_.skip) {
            queue_.insert(behind,
                          {.path = std::move(path), .depth = entry.depth + 1, .is_last = &name == &names.back()});
          }
        }
        listing->done({});
      });
}

zk::Result<void> Walk::take_entry(Position position, const zk::Result<void>& result) {
  if (code_of(result) == zk::Code::no_node && position->depth > 0) {
    queue_.erase(position);
    return {};
  }
  if (code_of(result) == zk::Code::no_auth) {
    *position->read = {.denied = result.error()};
  } else if (!result) {
    return result;
  }
  ++held_znodes_;
  held_bytes_ += position->read->data.bytes.size();
  context_.host().advance();
  return {};
}

void Walk::hand_over() {
  std::vector<Visited> znodes;
  for (; !queue_.empty() && queue_.front().read; queue_.pop_front()) {
    Entry& entry = queue_.front();
    Visited& znode = znodes.emplace_back(std::move(*entry.read));
    znode.path = std::move(entry.path);
    znode.depth = entry.depth;
    znode.is_last = entry.is_last;
    --held_znodes_;
    held_bytes_ -= znode.data.bytes.size();
  }
  if (znodes.empty() && !queue_.empty()) {
    read_round();
  } else {
    finish(std::move(znodes));
  }
}

}  // namespace quorate::subtree
