#include "zookeeper/subtree/snapshot.hpp"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <tuple>
#include <utility>

#include "support/base/excerpt.hpp"
#include "zookeeper/history/pages.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::subtree {
namespace {

// A small subtree gets all attempts. A large one gets only the minimum, so that its refusal comes soon.
constexpr std::uint32_t attempts_min = 3;
constexpr std::uint32_t attempts_max = 8;
constexpr std::int64_t patience_us = 10'000'000;
constexpr std::size_t changes_bytes_max = std::size_t{2} << 30;
constexpr std::size_t batch_znodes_max = 1024;

// Every write to a znode or to its list of children changes one of these fields, and none of them ever goes back.
auto marks_of(const zk::Stat& stat) {
  return std::tuple(stat.czxid, stat.mzxid, stat.version, stat.aversion, stat.cversion, stat.pzxid);
}

// Changes the number of children and keeps the sequence counter, which is half the sum of the two fields.
void add_children(zk::Stat& stat, std::int32_t count) {
  stat.num_children += count;
  stat.cversion = static_cast<std::int32_t>(std::int64_t{stat.cversion} - count);
}

}  // namespace

Snapshot::Snapshot(Context& context, std::string root, SnapshotOptions options)
    : Machine(context), root_(std::move(root)), options_(std::move(options)) {}

void Snapshot::next(zk::Callback<std::vector<Visited>> done) {
  done_ = std::move(done);
  if (is_settled_) {
    hand_over();
  } else if (walk_) {
    read_more();
  } else {
    began_ = context_.scope().session().now();
    begin_attempt();
  }
}

// The request only fetches the server's present zxid, which every reply has. That is no earlier than the session's
// creation, so the server withholds no old value of the changes that follow (H-418).
void Snapshot::begin_attempt() {
  ++attempts_;
  held_.clear();
  znodes_ = bytes_ = 0;
  context_.read<client::ServerFacts>([this](auto attempt) { context_.scope().server_facts(std::move(attempt)); },
                                     then([this] {
                                       session_ = context_.scope().session().id();
                                       zxid_ = raw(context_.scope().session().last_zxid());
                                       walk_.emplace(context_, root_,
                                                     WalkOptions{.with_data = true,
                                                                 .with_acl = options_.with_acl,
                                                                 .max_depth = options_.max_depth,
                                                                 .skip = options_.skip});
                                       read_more();
                                     }));
}

void Snapshot::read_more() {
  walk_->next(then([this](std::vector<Visited> znodes) {
    for (const Visited& znode : znodes) {
      if (zk::Result<void> admitted = admit(znode); !admitted) {
        finish(std::unexpected(std::move(admitted.error())));
        return;
      }
    }
    if (options_.allows_inconsistent) {
      finish(std::move(znodes));
    } else if (znodes.empty()) {
      settle();
    } else {
      for (Visited& znode : znodes) {
        hold(std::move(znode));
      }
      read_more();
    }
  }));
}

zk::Result<void> Snapshot::admit(const Visited& znode) {
  if (znode.denied) {
    return std::unexpected(*znode.denied);
  }
  bytes_ += znode.path.size() + znode.data.bytes.size();
  for (const zk::AclEntry& entry : znode.acl) {
    bytes_ += sizeof(entry) + entry.id.size();
  }
  if (bytes_ > options_.bytes_max || ++znodes_ > options_.znodes_max) {
    return context_.refuse(Cause::too_large, zk::Code::limit_reached,
                           root_ + " has more than " +
                               (bytes_ > options_.bytes_max ? std::to_string(options_.bytes_max >> 20U) + " MiB"
                                                            : std::to_string(options_.znodes_max) + " znodes"));
  }
  return {};
}

void Snapshot::hold(Visited znode) {
  const bool shares_acl = !held_.empty() && *held_.back().acl == znode.acl;
  held_.push_back({.path = std::move(znode.path),
                   .data = std::move(znode.data.bytes),
                   .acl = shares_acl ? held_.back().acl : std::make_shared<const zk::Acl>(std::move(znode.acl)),
                   .stat = znode.stat,
                   .ttl_ms = znode.ttl_ms,
                   .wide_counter = znode.wide_counter,
                   .is_null = znode.data.is_null,
                   .is_container = znode.is_container});
}

Visited Snapshot::release_first() {
  Held held = std::move(held_.front());
  held_.pop_front();
  const std::size_t depth = depth_of(held.path);
  return {.path = std::move(held.path),
          .depth = depth,
          .stat = held.stat,
          .data = {.bytes = std::move(held.data), .stat = held.stat, .is_null = held.is_null},
          .acl = *held.acl,
          .is_container = held.is_container,
          .ttl_ms = held.ttl_ms,
          .wide_counter = held.wide_counter};
}

std::size_t Snapshot::depth_of(const std::string& path) const {
  const std::string_view below = std::string_view(path).substr(root_ == "/" ? 0 : root_.size());
  return path == root_ ? 0 : static_cast<std::size_t>(std::ranges::count(below, '/'));
}

// Only Quorate has getZnode, and a history. A new session may have begun in another cluster, whose zxids mean nothing.
void Snapshot::settle() {
  const client::Session& session = context_.scope().session();
  const std::int64_t now = raw(session.last_zxid());
  if (!context_.knows_kinds()) {
    lack_of_history_ = "this server keeps no history";
    compare_stats();
  } else if (session.id() != session_) {
    lack_of_history_ = "the session has expired meanwhile";
    compare_stats();
  } else if (now == zxid_) {
    hand_over();
  } else if (options_.max_depth == 0) {
    compare_stats();  // A rewind could not count the children, and a single znode always passes.
  } else {
    context_.host().begin_step("reading the history", "changes", 0);
    read_changes({.zxid = zxid_ + 1}, now);
  }
}

void Snapshot::read_changes(zk::Position from, std::int64_t through) {
  const zk::ChangeQuery query{.recursive = true, .with_data = true, .from = from};
  context_.read<zk::ChangePage>(
      [this, query](auto attempt) { context_.scope().changes(root_, query, std::move(attempt)); },
      [this, from, through](zk::Result<zk::ChangePage> page) {
        if (code_of(page) == zk::Code::deadline_exceeded) {
          finish(std::unexpected(std::move(page.error())));
          return;
        }
        const zk::Result<void> unbroken = page ? history::check_unbroken(root_, from, *page) : outcome_of(page);
        if (code_of(unbroken) == zk::Code::unimplemented) {
          lack_of_history_ = "this server has history.enabled=false";
        } else if (!unbroken) {
          lack_of_history_ = unbroken.error().message;
        } else if (page->is_incomplete) {
          lack_of_history_ = "an ACL or history.exclude hides a part of its history";
        } else if (changes_.bytes() > std::min(options_.bytes_max, changes_bytes_max / 4) * 4) {
          lack_of_history_ = "its changes take too much memory";
        } else {
          for (zk::Change& change : page->changes) {
            changes_.add(std::move(change));
            context_.host().advance();
          }
          if (page->next.zxid > through) {
            rewind();
          } else {
            read_changes(page->next, through);
          }
          return;
        }
        changes_ = {};
        compare_stats();
      });
}

// Only the znodes that the changes concern become images, because those take far more memory.
void Snapshot::rewind() {
  history::Subtree concerned;
  for (std::size_t left = held_.size(); left > 0; --left) {
    const Held& first = held_.front();
    if (first.stat.czxid > zxid_ || changes_.paths().contains(first.path) || changes_.counters().contains(first.path)) {
      Visited znode = release_first();
      concerned.emplace_hint(concerned.end(), znode.path, take_image(znode));
    } else {
      held_.push_back(std::move(held_.front()));
      held_.pop_front();
    }
  }
  std::exchange(changes_, {}).rewind(concerned);
  const auto unchanged = static_cast<std::ptrdiff_t>(held_.size());
  for (auto& [path, image] : concerned) {
    const bool is_skipped =
        !options_.skip.empty() && history::is_within(path, options_.skip) && !history::is_within(root_, options_.skip);
    if (!options_.with_acl) {
      image.acl.clear();
    }
    if (!is_skipped) {
      hold(visited_of(path, std::move(image), 0));
    }
  }
  std::ranges::inplace_merge(held_, held_.begin() + unchanged, history::PathOrder(), &Held::path);
  if (held_.empty()) {
    finish(zk::error(zk::Code::no_node, root_ + ": there is no such znode"));
    return;
  }
  count_children();
  std::erase_if(held_, [this](const Held& znode) { return depth_of(znode.path) > options_.max_depth; });
  hand_over();
}

// A stat has the number of children from when it was read, and an image has none.
void Snapshot::count_children() {
  std::vector<Held*> above;
  for (Held& znode : held_) {
    const std::size_t depth = depth_of(znode.path);
    const bool has_skipped_child = !options_.skip.empty() && tree::parent_of(options_.skip) == znode.path;
    if (depth < options_.max_depth) {
      add_children(znode.stat, (has_skipped_child ? 1 : 0) - znode.stat.num_children);
    }
    while (!above.empty() && !history::is_within(znode.path, above.back()->path)) {
      above.pop_back();
    }
    if (!above.empty() && depth <= options_.max_depth) {
      add_children(above.back()->stat, 1);
    }
    above.push_back(&znode);
  }
}

// If no znode differs, all were as they have been read at the moment between the two passes.
void Snapshot::compare_stats() {
  using Found = std::optional<zk::Stat>;
  zxid_ = raw(context_.scope().session().last_zxid());
  changed_.clear();
  context_.host().begin_step("checking", "znodes", held_.size());
  context_.read_each<Found>(
      held_.size(), [this](std::size_t at, auto one) { context_.scope().exists(held_[at].path, std::move(one)); },
      [this](std::size_t at, const zk::Result<Found>& now) -> zk::Result<void> {
        context_.host().advance();
        const zk::Stat& read = held_[at].stat;
        if (!now || (*now && marks_of(**now) == marks_of(read))) {
          return outcome_of(now);
        }
        // One request has read a single znode, except for its ACL on ZooKeeper. So its value may keep changing.
        const bool is_single = held_.size() == 1 && (read.num_children == 0 || options_.max_depth == 0);
        if (is_single &&
            (context_.knows_kinds() || (*now && (*now)->czxid == read.czxid && (*now)->aversion == read.aversion))) {
          zxid_ = std::max(read.mzxid, read.pzxid);
          return {};
        }
        changed_ = changed_.empty() ? held_[at].path : changed_;
        return zk::error(zk::Code::bad_version, "");
      },
      [this](zk::Result<void> same) {
        if (same) {
          hand_over();
        } else if (same.error().code == zk::Code::bad_version) {
          retry();
        } else {
          finish(std::unexpected(std::move(same.error())));
        }
      });
}

void Snapshot::retry() {
  const bool has_time = elapsed_us(began_, context_.scope().session().now()) < patience_us;
  if (attempts_ < (has_time ? attempts_max : attempts_min)) {
    context_.scope().after(zk::Duration(5 << attempts_), [this] { begin_attempt(); });
    return;
  }
  finish(context_.refuse(Cause::keeps_changing, zk::Code::bad_version,
                         root_ + " cannot be read as of one moment: it changed during each of " +
                             std::to_string(attempts_) + " reads, last at " + excerpt(changed_) + ", and " +
                             lack_of_history_));
}

void Snapshot::hand_over() {
  is_settled_ = true;
  std::vector<Visited> znodes;
  while (!held_.empty() && znodes.size() < batch_znodes_max) {
    znodes.push_back(release_first());
  }
  finish(std::move(znodes));
}

}  // namespace quorate::subtree
