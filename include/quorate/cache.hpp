#pragma once

// A cache of a subtree that one recursive watch keeps current. Set Options::renew_session, so that it carries on after
// its session has expired.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <quorate/client.hpp>
#include <quorate/freshness.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::zk {

// What a read does when the cache cannot vouch for its copy: without a connection, and after one was lost until the
// copy has been compared with the server.
enum class WhenStale : std::uint8_t {
  serve,   // Returns the copy, with `stale_since`.
  refuse,  // Asks the server, or fails with connection_loss if there is none.
};

struct CacheOptions {
  // Load the whole subtree first, and later each new znode, as far as the bounds allow. false: load on first use.
  bool warm = true;
  // Beyond either bound the least recently used entries are evicted. A znode known to be missing is an entry too.
  std::size_t max_entries = 100'000;
  std::size_t max_bytes = 64U << 20;  // Paths, data and names of children.
  // Background reloads start after a random delay up to this, so that many clients do not all ask at once.
  Duration reload_jitter{1000};
  std::size_t max_background_loads = 32;  // In flight at a time.
  WhenStale when_stale = WhenStale::serve;
  // An entry that was read longer ago than this is read again when it is next used; 0 means never. It bounds the age of
  // what the watch does not report: the Stat, a changed ACL, and changes that are slow to arrive. Without a connection
  // an expired entry is treated like any other.
  Duration expiry{0};
};

struct Cached {
  // Empty if there is no such znode. The Stat is that of the last read: changes of children or the ACL do not renew it.
  std::optional<Data> data{};
  std::vector<std::string> children{};  // Sorted. Only TreeCache::list() fills them in.
  StaleSince stale_since{};
};

struct CacheStatistics {
  std::uint64_t hits = 0;       // Reads answered from memory.
  std::uint64_t misses = 0;     // Reads that waited for the server. Those for one znode share one request.
  std::uint64_t requests = 0;   // Reads sent to the server, those in the background included.
  std::uint64_t evictions = 0;  // By the size bounds.
  std::size_t entries = 0;
  std::size_t bytes = 0;
  std::uint64_t resumes = 0;  // Reconnects after which the history told what to reload, in place of everything.
};

// It may be used from any thread. A timeout of 0 means Options::call_timeout.
class TreeCache {
 public:
  TreeCache(const Client& client, std::string root, const CacheOptions& options = {});
  TreeCache(TreeCache&&) noexcept;
  TreeCache& operator=(TreeCache&&) noexcept;
  ~TreeCache();

  // Waits until the watch is set and the first load is complete. Errors: deadline_exceeded, or one that is final.
  Result<void> wait_ready(Duration timeout = {}) const;
  // Reads a znode by its full path, after waiting as wait_ready() does. A znode that the server has reported as changed
  // is read again first. Errors: bad_arguments (outside the subtree), connection_loss (no usable copy), no_auth.
  Result<Cached> get(std::string_view path, Duration timeout = {}) const;
  // The same, with the names of its children.
  Result<Cached> list(std::string_view path, Duration timeout = {}) const;
  [[nodiscard]] CacheStatistics statistics() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk
