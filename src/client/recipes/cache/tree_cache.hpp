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

#include "client/recipes/cache/cache_cursor.hpp"
#include "client/recipes/cache/cache_store.hpp"
#include "client/recipes/common/readiness.hpp"
#include "client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The machine behind zk::TreeCache: it decides when the store may answer, and loads what it may not. Reads go out only
// while the recursive watch is in force, so everything in the store, absence included, is covered by it (T-25). The
// watch misses events without a connection, so after each reconnect the history says which entries to read again. If it
// cannot, all are.
class TreeCache {
 public:
  struct Answer {
    std::optional<zk::Data> data{};
    std::vector<std::string> children{};
    std::optional<MonoTime> stale_since{};
  };

  TreeCache(Session& session, std::string root, const zk::CacheOptions& options);

  [[nodiscard]] Readiness& readiness() { return readiness_; }
  // For a cache that is ready. `done` runs at once unless the server has to be asked.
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
  // Whether loading znodes that nobody has asked for would only evict others.
  [[nodiscard]] bool is_full() const;

  std::string root_;
  zk::CacheOptions options_;
  CacheStore store_;
  Readiness readiness_;
  bool is_watching_ = false;
  std::set<std::string> delayed_;                     // Background loads that wait for the jitter timer,
  std::set<std::string> queued_;                      // and for their turn.
  std::map<std::string, std::vector<Reader>> loads_;  // In flight, with the readers that have joined them (T-19).
  std::list<Load> listings_;                          // Those that have their data and wait for the list of children.
  bool has_failed_load_ = false;  // One is among the delayed ones, so the first load is not complete.
  zk::CacheStatistics counts_;
  CacheCursor cursor_;
  CacheCursor::Paths interrupted_;  // Loads that a lost connection has cut short.
  Retrying life_;
  Scope loading_;
};

}  // namespace quorate::client::recipes
