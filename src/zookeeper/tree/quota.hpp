#pragma once

// The text format and the paths of quota znodes (protocol 11). Nothing here accesses the tree.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"

namespace quorate::tree {

inline constexpr std::string_view quota_root_path = "/zookeeper/quota";
inline constexpr std::string_view quota_limits_name = "zookeeper_limits";
inline constexpr std::string_view quota_stats_name = "zookeeper_stats";

// The text `count=<n>,bytes=<n>`, optionally with more keys. A value of -1 means absent or unlimited.
class QuotaText {
 public:
  // A value that does not parse counts as absent (Appendix B).
  explicit QuotaText(ByteView text);
  QuotaText(std::int64_t count, std::int64_t bytes);

  [[nodiscard]] std::int64_t count() const { return value("count"); }
  [[nodiscard]] std::int64_t bytes() const { return value("bytes"); }
  [[nodiscard]] std::int64_t count_hard_limit() const { return value("countHardLimit"); }
  [[nodiscard]] std::int64_t byte_hard_limit() const { return value("byteHardLimit"); }
  // Adds to both values. They wrap at 64 bits, as in ZooKeeper.
  void add(std::int64_t count, std::int64_t bytes);

  // Count first, bytes second, then the other keys, sorted.
  [[nodiscard]] std::string text() const;

 private:
  [[nodiscard]] std::int64_t value(std::string_view key) const;

  std::map<std::string, std::int64_t, std::less<>> values_;
};

// Returns the subtree that the quota znodes under `parent` apply to: "/a" for "/zookeeper/quota/a", and "/" for
// "/zookeeper/quota". Returns a null view if `parent` is outside /zookeeper/quota.
[[nodiscard]] std::string_view quota_subject(std::string_view parent);

}  // namespace quorate::tree
