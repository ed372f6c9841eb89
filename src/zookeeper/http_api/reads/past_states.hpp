#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/http_api/reads/read_extent.hpp"

namespace quorate::http_api {

class NameIndex;
struct PinnedState;

// The old versions of the znodes in one extent, which all readers of that extent share.
struct ExtentPast {
  // A znode as it was at the zxid `at`, and at all earlier pinned zxids that have no version of their own.
  struct Version {
    Zxid at{};
    std::optional<zk::ZnodeImage> image{};  // Empty if the znode did not exist.
  };
  using Versions = std::map<std::string, std::vector<Version>, std::less<>>;  // By relative path, oldest first.

  ReadExtent extent;
  Versions versions{};
  std::deque<Versions::iterator> order{};  // Where each version is, oldest first.
  std::size_t version_bytes = 0;
  std::map<Zxid, std::weak_ptr<PinnedState>> pins{};
  Zxid last_pin{};
  std::uint64_t changes = 0;
  std::shared_ptr<NameIndex> index{};  // Only a long list that is read in pages has one.
  bool is_lost = false;                // It is no longer kept up to date.
};

// Keeps the state of an extent at one zxid readable, for as long as it lives. Only the main loop may use it, but any
// thread may destroy it.
struct PinnedState {
  // Returns null if the znode has not changed since, so that the tree has it.
  [[nodiscard]] const ExtentPast::Version* version_of(std::string_view name) const;
  [[nodiscard]] bool is_present() const { return past->changes == changes; }

  std::shared_ptr<ExtentPast> past;
  Zxid zxid{};
  std::uint64_t changes = 0;
};

// Lets a listing show one state over many slices and requests, without a copy of it (W-505). While a state is pinned, a
// znode is copied just before its first change. Main loop only.
class PastStates {
 public:
  using Pin = std::shared_ptr<PinnedState>;

  static constexpr std::int64_t keep_ms = 30'000;
  // Beyond these limits, the listing that was continued least recently loses its state.
  static constexpr std::size_t bytes_max = 256U << 20;
  static constexpr std::size_t kept_max = 50'000;

  // `present` is the zxid of the tree, all of whose changes must have been passed to note().
  [[nodiscard]] Pin pin(const ReadExtent& extent, Zxid present);
  // Frees at once what only this pin has needed. After a pin is merely destroyed, tick() does that.
  void release(Pin pin);
  // Holds the pin for `keep_ms` from now, for the next page of a listing.
  void keep(std::uint64_t listing, Pin pin, MonoTime now);
  // Returns null if it is not kept.
  [[nodiscard]] Pin find(std::uint64_t listing) const;

  // `is_late` says that later changes may have been noted before this one.
  void note(const tree::ZnodeChange& change, bool is_late);
  // Call it if the tree has changed in a way that note() was not told.
  void lose_all();
  void tick(MonoTime now);

 private:
  struct Kept {
    std::uint64_t listing = 0;
    Pin pin;
    MonoTime until{};
  };

  void drop_oldest();
  void trim(const std::shared_ptr<ExtentPast>& past);
  void enforce_limit();

  std::multimap<std::string, std::shared_ptr<ExtentPast>, std::less<>> extents_;  // By root.
  std::list<Kept> kept_;                                                          // The first one ends first.
  std::map<std::uint64_t, std::list<Kept>::iterator> kept_by_listing_;
  std::size_t unchecked_bytes_ = 0;  // What was added since enforce_limit().
};

}  // namespace quorate::http_api
