#include "cli/znodes/walk.hpp"

#include <algorithm>
#include <iterator>
#include <list>
#include <utility>
#include <vector>

#include "base/text.hpp"
#include "cli/connect/progress.hpp"
#include "cli/znodes/notation.hpp"
#include "cli/znodes/pipeline.hpp"

namespace quorate::cli::znodes {

namespace {

constexpr std::size_t read_ahead_znodes_max = 4096;
constexpr std::size_t read_ahead_bytes_max = 32U << 20;
constexpr int broken_rounds_max = 5;

// Keeps the znodes that are known and not yet visited in the order of the visit. Each round reads the first unread
// ones together, inserts their children behind them, and visits those at the front that have been read.
class TreeWalk {
 public:
  TreeWalk(zk::Client& client, const std::string& root, const WalkOptions& options)
      : client_(client), options_(options) {
    queue_.push_back({.node = {.path = root}});
  }

  zk::Result<void> run(const Visitor& visit) {
    for (int broken_rounds = 0; !queue_.empty();) {
      zk::Result<void> round = read_round();
      broken_rounds = round ? 0 : broken_rounds + 1;
      if (!round && (round.error().code != zk::Code::connection_loss || broken_rounds == broken_rounds_max)) {
        return round;
      }
      for (; !queue_.empty() && queue_.front().is_read; queue_.pop_front()) {
        --held_znodes_;
        held_bytes_ -= queue_.front().node.data.bytes.size();
        if (zk::Result<void> visited = visit(queue_.front().node); !visited) {
          return visited;
        }
      }
    }
    return {};
  }

 private:
  struct Entry {
    Visited node{};
    bool is_read = false;
  };
  using Position = std::list<Entry>::iterator;
  struct Reads {
    Position position{};
    zk::ChildListing listing;
    Reply<zk::Children> children{};  // The first page.
    Reply<zk::Data> data{};
    Reply<zk::NodeAcl> acl{};
  };

  zk::Result<void> read_round() {
    const bool may_read_ahead = held_znodes_ < read_ahead_znodes_max && held_bytes_ < read_ahead_bytes_max;
    std::vector<Reads> round;
    for (auto position = queue_.begin(); position != queue_.end() && round.size() < pipeline_depth; ++position) {
      if (!position->is_read) {
        round.push_back(start_reads(position));
      } else if (!may_read_ahead) {
        break;
      }
    }
    for (Reads& reads : round) {
      zk::Result<void> result = finish_reads(reads);
      Visited& node = reads.position->node;
      if (!result && result.error().code == zk::Code::no_node && node.depth > 0) {
        queue_.erase(reads.position);
        continue;
      }
      if (!result && result.error().code != zk::Code::no_auth) {
        return result;
      }
      if (!result) {
        node.denied = result.error();
      }
      reads.position->is_read = true;
      ++held_znodes_;
      progress_add();
      held_bytes_ += node.data.bytes.size();
    }
    return {};
  }

  Reads start_reads(Position position) {
    const std::string& path = position->node.path;
    // At the greatest depth only the stat and the permission are wanted, so the smallest page will do.
    const bool wants_names = position->node.depth < options_.max_depth;
    Reads reads{.position = position, .listing = wants_names ? zk::ChildListing(path) : zk::ChildListing(path, 0)};
    reads.children = start_call<zk::Children>(
        [&](auto done) { return client_.next_children_async(reads.listing, std::move(done)); });
    if (options_.with_data) {
      reads.data = start_call<zk::Data>([&](auto done) { return client_.get_async(path, std::move(done)); });
    }
    if (options_.with_acl) {
      reads.acl = start_call<zk::NodeAcl>([&](auto done) { return client_.get_acl_async(path, std::move(done)); });
    }
    return reads;
  }

  zk::Result<void> finish_reads(Reads& reads) {
    zk::Result<zk::Children> children = reads.children.get();
    zk::Result<zk::Data> data = reads.data.valid() ? reads.data.get() : zk::Result<zk::Data>();
    zk::Result<zk::NodeAcl> acl = reads.acl.valid() ? reads.acl.get() : zk::Result<zk::NodeAcl>();
    if (!children || !data || !acl) {
      return !children ? outcome_of(children) : !data ? outcome_of(data) : outcome_of(acl);
    }
    Visited& node = reads.position->node;
    node.stat = children->stat;
    node.data = std::move(*data);
    node.acl = std::move(acl->acl);
    if (node.depth < options_.max_depth) {
      while (!reads.listing.is_complete()) {
        zk::Result<zk::Children> page = client_.next_children(reads.listing);
        if (!page) {
          return outcome_of(page);
        }
        std::ranges::move(page->names, std::back_inserter(children->names));
      }
      std::ranges::sort(children->names);
      const auto behind = std::next(reads.position);
      for (const std::string& name : children->names) {
        if (std::string path = child_path(node.path, name); path != options_.skip) {
          const bool is_last = &name == &children->names.back();
          queue_.insert(behind, Entry{.node = {.path = std::move(path), .depth = node.depth + 1, .is_last = is_last}});
        }
      }
    }
    return {};
  }

  zk::Client& client_;
  const WalkOptions& options_;
  std::list<Entry> queue_;
  std::size_t held_znodes_ = 0;  // Read and not yet visited.
  std::size_t held_bytes_ = 0;
};

}  // namespace

zk::Result<void> walk(zk::Client& client, const std::string& root, const WalkOptions& options, const Visitor& visit) {
  progress_step("reading", "znodes");
  return TreeWalk(client, root, options).run(visit);
}

}  // namespace quorate::cli::znodes
