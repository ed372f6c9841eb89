#include "zookeeper/client/recipes/cache/tree_cache.hpp"

#include <algorithm>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::client::recipes {

TreeCache::TreeCache(Session& session, std::string root, const zk::CacheOptions& options)
    : root_(std::move(root)),
      options_(options),
      store_(options.max_entries, options.max_bytes),
      cursor_(session, root_, [this] { return !store_.has_unverified(); }),
      life_(session),
      loading_(session) {
  if (options.max_entries == 0 || options.max_background_loads == 0 || options.reload_jitter.count() < 0 ||
      options.expiry.count() < 0) {
    readiness_.fail(
        {.code = zk::Code::bad_arguments,
         .message = "max_entries and max_background_loads must be positive, reload_jitter and expiry not negative"});
    return;
  }
  life_.on_state([this](const zk::StateChange& change) {
    if (change.state != zk::State::connected) {
      suspend(life_.session().last_heard());
    }
  });
  watch();
}

void TreeCache::watch() {
  life_.add_watch(
      root_, zk::WatchMode::recursive, [this](const zk::Event& event) { on_event(event); },
      [this](const zk::Result<void>& added) {
        if (added) {
          on_event({.type = zk::EventType::resync});
        } else if (!life_.repeats(added.error(), [this] { watch(); })) {
          fail(added.error());
        }
      });
}

void TreeCache::on_event(const zk::Event& event) {
  const MonoTime now = life_.session().now();
  if (event.type == zk::EventType::resync) {
    store_.mark_all_unverified(now);
    is_watching_ = true;
    if (readiness_.is_ready()) {
      cursor_.resume(options_.max_entries, [this](const auto& changed) { reload(changed); });
    } else {
      cursor_.resume(0, [this](const auto& /*changed*/) { reload(std::nullopt); });
    }
  } else if (event.type == zk::EventType::removed || event.type == zk::EventType::session_expired) {
    suspend(now);
    if (event.type == zk::EventType::removed || life_.session().has_ended()) {
      life_.back_off([this] { watch(); });  // In a session that has ended, this yields the final error.
    }
  } else if (event.type != zk::EventType::children_changed) {
    const bool is_wanted = store_.find(event.path) != nullptr || (options_.warm && !is_full());
    store_.apply(event, now);
    if (event.type != zk::EventType::deleted && is_wanted) {
      schedule(event.path);
    }
  }
}

// The history only says what to read again. Applying its changes would race with the watch's events.
void TreeCache::reload(const std::optional<CacheCursor::Paths>& changed) {
  CacheCursor::Paths paths = std::exchange(interrupted_, {});
  if (changed) {
    ++counts_.resumes;
    paths.insert(changed->begin(), changed->end());
    store_.verify_all_but(paths);
  }
  for (const std::string& path : store_.unverified_paths()) {
    schedule(path);
  }
  if (options_.warm && changed) {
    std::ranges::for_each(paths, [this](const std::string& path) { schedule(path); });
  } else if (options_.warm && readiness_.is_ready()) {
    schedule(root_);
  } else if (options_.warm) {
    queued_.insert(root_);
  }
  load_queued();
}

void TreeCache::suspend(MonoTime since) {
  is_watching_ = false;
  cursor_.suspend();
  interrupted_.merge(delayed_);
  interrupted_.merge(queued_);
  store_.mark_all_unverified(since);
  loading_.reset();
  delayed_.clear();
  queued_.clear();
  has_failed_load_ = false;
  while (!loads_.empty()) {
    listings_.push_back(take_load(std::string(loads_.begin()->first)));
  }
  for (Load& load : std::exchange(listings_, {})) {
    interrupted_.insert(load.path);
    for (Reader& reader : load.readers) {
      read(load.path, reader.with_children, std::move(reader.done));
    }
  }
}

void TreeCache::fail(const zk::Error& error) {
  life_.reset();
  readiness_.fail(error);
  suspend(life_.session().now());
}

void TreeCache::read(const std::string& path, bool with_children, zk::Callback<Answer> done) {
  if (!tree::is_valid_path(path) || (path != root_ && !path.starts_with(child_path(root_, "")))) {
    done(zk::error(zk::Code::bad_arguments, path + ": it is not a valid path at or below " + root_));
  } else if (std::optional<Answer> answer = from_store(path, with_children)) {
    ++counts_.hits;
    done(std::move(*answer));
  } else if (!is_watching_) {
    done(zk::error(zk::Code::connection_loss, path + ": the cache has no usable copy and no connection"));
  } else {
    ++counts_.misses;
    load(path);
    loads_[path].push_back({.with_children = with_children, .done = std::move(done)});
  }
}

std::optional<TreeCache::Answer> TreeCache::from_store(const std::string& path, bool with_children) {
  const auto [entry, is_own] = store_.look_up(path);
  if (entry == nullptr || (is_own && with_children && !entry->children)) {
    return std::nullopt;
  }
  const bool is_outdated = is_own && entry->changed_at;
  if (((is_outdated || has_expired(*entry)) && is_watching_) ||
      (entry->unverified_since && options_.when_stale == zk::WhenStale::refuse)) {
    return std::nullopt;
  }
  Answer answer{.stale_since = is_outdated ? entry->changed_at : entry->unverified_since};
  if (is_own) {
    answer.data = entry->data;
    if (with_children) {
      answer.children.assign(entry->children->begin(), entry->children->end());
    }
  }
  return answer;
}

bool TreeCache::has_expired(const CacheStore::Entry& entry) {
  return options_.expiry.count() > 0 &&
         elapsed_us(entry.read_at, life_.session().now()) / 1000 >= options_.expiry.count();
}

void TreeCache::schedule(const std::string& path) {
  // Bound the backlog. A path that is skipped here is loaded on demand.
  if (delayed_.size() + queued_.size() >= options_.max_entries && store_.find(path) == nullptr) {
    return;
  }
  if (delayed_.empty()) {
    // The delay is never 0, so that a load that fails immediately is not retried in a busy loop.
    const zk::Duration delay(1 + life_.session().prng().between(0, options_.reload_jitter.count()));
    loading_.after(delay, [this] {
      queued_.merge(delayed_);
      delayed_.clear();
      has_failed_load_ = false;
      load_queued();
    });
  }
  delayed_.insert(path);
}

void TreeCache::load_queued() {
  while (!queued_.empty() && loads_.size() + listings_.size() < options_.max_background_loads) {
    const std::string path = std::move(queued_.extract(queued_.begin()).value());
    const CacheStore::Entry* entry = store_.find(path);
    const bool is_needed = entry != nullptr
                               ? entry->changed_at || entry->unverified_since || (options_.warm && !entry->children)
                               : options_.warm && !is_full();
    if (is_needed) {
      load(path);
    }
  }
  if (is_watching_ && queued_.empty() && loads_.empty() && listings_.empty() && !has_failed_load_) {
    readiness_.set_ready(true);
  }
}

void TreeCache::load(const std::string& path) {
  if (loads_.try_emplace(path).second) {
    ++counts_.requests;
    loading_.get(path, [this, path, asked = life_.session().now()](zk::Result<zk::Data> data) {
      on_data(path, std::move(data), asked);
    });
  }
}

void TreeCache::on_data(const std::string& path, zk::Result<zk::Data> data, MonoTime asked) {
  if (!data && data.error().code != zk::Code::no_node) {
    on_load_error(take_load(path), data.error());
    return;
  }
  Answer answer{.data = data ? std::optional(std::move(*data)) : std::nullopt};
  if (const CacheStore::Entry* old = store_.find(path); old != nullptr && has_expired(*old)) {
    store_.forget_children(path);  // The list of children has expired along with the data.
  }
  store_.store(path, answer.data, asked);
  const CacheStore::Entry* entry = store_.find(path);
  const bool is_asked = std::ranges::any_of(loads_[path], &Reader::with_children);
  const bool is_warming = options_.warm && entry != nullptr && !entry->children;
  if (answer.data && answer.data->stat.num_children > 0 && (is_asked || is_warming)) {
    // Take the load out of loads_ so that no more readers join it. An event may make its data outdated before the
    // listing arrives.
    ++counts_.requests;
    const auto listing = listings_.insert(listings_.end(), take_load(path));
    loading_.children(path, [this, listing, answer](zk::Result<zk::Children> children) mutable {
      Load load = std::move(*listing);
      listings_.erase(listing);
      on_children(std::move(load), std::move(answer), std::move(children));
    });
  } else {
    finish_load(take_load(path), answer);
  }
}

void TreeCache::on_children(Load load, Answer answer, zk::Result<zk::Children> children) {
  if (!children && children.error().code == zk::Code::no_node) {
    finish_load(std::move(load), Answer{});
    return;
  }
  if (!children) {
    on_load_error(std::move(load), children.error());
    return;
  }
  store_.store_children(load.path, children->names);
  for (const std::string& name : children->names) {
    if (options_.warm && queued_.size() < options_.max_entries) {
      queued_.insert(child_path(load.path, name));
    }
  }
  answer.children = std::move(children->names);
  std::ranges::sort(answer.children);
  finish_load(std::move(load), answer);
}

TreeCache::Load TreeCache::take_load(const std::string& path) {
  return {.path = path, .readers = std::move(loads_.extract(path).mapped())};
}

void TreeCache::on_load_error(Load load, const zk::Error& error) {
  if (life_.will_pass(error)) {
    schedule(load.path);
    has_failed_load_ = !delayed_.empty();
  } else {
    store_.forget(load.path);  // The error is permanent. For example, the znode's ACL now forbids reading it.
  }
  finish_load(std::move(load), std::unexpected(error));
}

void TreeCache::finish_load(Load load, const zk::Result<Answer>& result) {
  for (Reader& reader : load.readers) {
    zk::Result<Answer> own = result;
    if (own && !reader.with_children) {
      own->children.clear();
    }
    reader.done(std::move(own));
  }
  load_queued();
}

bool TreeCache::is_full() const {
  const bool has_room_again = store_.size() < options_.max_entries / 2 && store_.bytes() < options_.max_bytes / 2;
  return store_.size() >= options_.max_entries || (store_.evictions() > 0 && !has_room_again);
}

zk::CacheStatistics TreeCache::statistics() const {
  zk::CacheStatistics now = counts_;
  now.evictions = store_.evictions();
  now.entries = store_.size();
  now.bytes = store_.bytes();
  return now;
}

}  // namespace quorate::client::recipes
