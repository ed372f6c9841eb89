#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <quorate/cache.hpp>
#include <set>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/cache/cache_cursor.hpp"
#include "zookeeper/client/recipes/cache/cache_store.hpp"
#include "zookeeper/client/recipes/common/readiness.hpp"
#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::TreeCache. It answers reads from the store when it can, and otherwise loads from the
// server. It loads only while the recursive watch is set, so the watch covers every entry, including those for missing
// znodes (T-25). The watch misses events while disconnected, so after a reconnect the cache asks the server's history
// which entries to reload. If the history is unavailable, it reloads all of them.
class TreeCache {
 public:
  struct Answer {
    std::optional<zk::Data> data{};
    std::vector<std::string> children{};
    std::optional<MonoTime> stale_since{};
  };

  TreeCache(Session& session, std::string root, const zk::CacheOptions& options);

  [[nodiscard]] Readiness& readiness() { return readiness_; }
  // The cache must be ready. `done` runs synchronously unless the server has to be asked.
  void read(const std::string& path, bool with_children, zk::Callback<Answer> done);
  [[nodiscard]] zk::CacheStatistics statistics() const;

 private:
  struct Reader {
    bool with_children = false;
    zk::Callback<Answer> done;
  };
  struct Load {
    std::string path;
    std::vector<Reader> readers;
  };

  void watch();
  void on_event(const zk::Event& event);
  void reload(const std::optional<CacheCursor::Paths>& changed);
  void suspend(MonoTime since);
  void fail(const zk::Error& error);

  [[nodiscard]] std::optional<Answer> from_store(const std::string& path, bool with_children);
  [[nodiscard]] bool has_expired(const CacheStore::Entry& entry);
  void schedule(const std::string& path);
  void load_queued();
  void load(const std::string& path);
  void on_data(const std::string& path, zk::Result<zk::Data> data, MonoTime asked);
  [[nodiscard]] Load take_load(const std::string& path);
  void on_children(Load load, Answer answer, zk::Result<zk::Children> children);
  void on_load_error(Load load, const zk::Error& error);
  void finish_load(Load load, const zk::Result<Answer>& result);
  // Whether prefetching more znodes would only evict others.
  [[nodiscard]] bool is_full() const;

  std::string root_;
  zk::CacheOptions options_;
  CacheStore store_;
  Readiness readiness_;
  bool is_watching_ = false;
  std::set<std::string> delayed_;  // Background loads that wait for the jitter timer.
  std::set<std::string> queued_;   // Background loads that wait because too many are in flight.
  // The loads in flight, each with the readers that share it (T-19).
  std::map<std::string, std::vector<Reader>> loads_;
  std::list<Load> listings_;      // Loads that have their data and wait for the list of children.
  bool has_failed_load_ = false;  // A failed load waits in delayed_ for a retry, so the initial load is not complete.
  zk::CacheStatistics counts_;
  CacheCursor cursor_;
  CacheCursor::Paths interrupted_;  // Loads that a lost connection has cut short.
  Retrying life_;
  Scope loading_;
};

}  // namespace quorate::client::recipes
