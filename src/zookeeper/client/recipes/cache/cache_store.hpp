#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <quorate/types.hpp>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"

namespace quorate::client::recipes {

// The cached znodes of a TreeCache. Above its size limits, it evicts the least recently used entries.
class CacheStore {
 public:
  using Names = std::set<std::string, std::less<>>;

  struct Entry {
    std::optional<zk::Data> data;              // Empty if the znode does not exist.
    std::optional<Names> children;             // Empty if the children are not known.
    std::optional<MonoTime> changed_at;        // When an event made `data` outdated, if one did.
    std::optional<MonoTime> unverified_since;  // If set, events may have been missed since this time.
    MonoTime read_at{};                        // When the read that returned `data` was sent.
  };

  CacheStore(std::size_t entries_max, std::size_t bytes_max) : entries_max_(entries_max), bytes_max_(bytes_max) {}

  // Pointers are valid until the next change.
  [[nodiscard]] const Entry* find(std::string_view path) const;
  // look_up() returns the entry for `path` (`is_own`), or that of an ancestor whose children show that `path` does not
  // exist. It marks the entry as recently used.
  struct Answer {
    const Entry* entry = nullptr;
    bool is_own = false;
  };
  [[nodiscard]] Answer look_up(std::string_view path);

  // These methods record the results of reads.
  void store(const std::string& path, std::optional<zk::Data> data, MonoTime read_at);
  void store_children(const std::string& path, const std::vector<std::string>& names);
  void forget_children(std::string_view path);
  void forget(std::string_view path);

  void apply(const zk::Event& event, MonoTime now);
  void mark_all_unverified(MonoTime since);
  // Marks all entries as verified, except those in `paths` and those that an event has made outdated.
  void verify_all_but(const std::set<std::string>& paths);
  [[nodiscard]] bool has_unverified() const;
  [[nodiscard]] std::vector<std::string> unverified_paths() const;

  [[nodiscard]] std::size_t size() const { return slots_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t evictions() const { return evictions_; }

 private:
  struct Slot {
    Entry entry;
    std::size_t bytes = 0;
    std::list<std::string_view>::iterator use;
  };
  using Slots = std::map<std::string, Slot, std::less<>>;

  void measure(Slots::iterator slot);
  void list_child(const std::string& path, bool exists);
  void evict();

  std::size_t entries_max_;
  std::size_t bytes_max_;
  Slots slots_;
  std::list<std::string_view> uses_;  // Views of the keys, the least recently used first.
  std::size_t bytes_ = 0;
  std::uint64_t evictions_ = 0;
};

}  // namespace quorate::client::recipes
