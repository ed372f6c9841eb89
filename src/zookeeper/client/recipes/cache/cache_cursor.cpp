#include "zookeeper/client/recipes/cache/cache_cursor.hpp"

#include "zookeeper/tree/common/path.hpp"

namespace quorate::client::recipes {

void CacheCursor::resume(std::size_t paths_max, std::move_only_function<void(std::optional<Paths>)> done) {
  scope_.reset();
  changed_.clear();
  paths_max_ = paths_max;
  done_ = std::move(done);
  if (position_) {
    catch_up(*position_);
  } else {
    finish(false);
  }
}

void CacheCursor::catch_up(const zk::Position& from) {
  scope_.changes(root_, {.recursive = true, .from = from}, [this](const zk::Result<zk::ChangePage>& page) {
    if (!page || page->state == zk::ChangePage::State::not_kept || page->is_incomplete ||
        page->cluster_id != cluster_id_) {
      finish(false);
      return;
    }
    for (const zk::Change& change : page->changes) {
      changed_.insert(change.path);
      if ((!change.before || !change.after) && change.path != root_) {
        changed_.emplace(tree::parent_of(change.path));
      }
    }
    const bool is_affordable = changed_.size() <= paths_max_;
    if (is_affordable && page->state == zk::ChangePage::State::more) {
      catch_up(page->next);
    } else {
      finish(is_affordable);
    }
  });
}

void CacheCursor::finish(bool is_complete) {
  Paths changed = std::exchange(changed_, {});
  if (!is_complete) {
    position_.reset();
  }
  std::exchange(done_, nullptr)(is_complete ? std::optional(std::move(changed)) : std::nullopt);
  advance();
}

// Keeps the position recent, so that it neither ages out nor leaves much to read after a reconnect.
void CacheCursor::advance() {
  constexpr zk::Duration interval{10'000};
  scope_.changes(root_, {.max_bytes = 0}, [this, interval](zk::Result<zk::ChangePage> page) {
    if (page && is_verified_()) {
      position_ = page->start;
      cluster_id_ = std::move(page->cluster_id);
    }
    if (page || page.error().code != zk::Code::unimplemented) {
      scope_.after(interval, [this] { advance(); });
    }
  });
}

}  // namespace quorate::client::recipes
