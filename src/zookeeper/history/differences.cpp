#include "zookeeper/history/differences.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

namespace quorate::history {
namespace {

constexpr std::size_t difference_context_bytes = 20;
constexpr std::size_t difference_search_bytes = 256;

// Returns the start of the UTF-8 character that contains byte `at`. It goes back at most three bytes, even in binary
// data.
std::size_t character_start(std::string_view value, std::size_t at) {
  const std::size_t lowest = at - std::min<std::size_t>(at, 3);
  while (at > lowest && at < value.size() && (static_cast<std::uint8_t>(value[at]) & 0xC0U) == 0x80U) {
    --at;
  }
  return at;
}

// Returns how many bytes at the start of each text differ from the other text. The difference ends at the nearest
// "anchor", a sequence of `anchor_bytes` bytes that occurs in both. If no anchor is near, the difference extends to the
// texts' common suffix.
std::pair<std::size_t, std::size_t> differing_lengths(std::string_view one, std::string_view other) {
  // An anchor is shorter than the context that is displayed after a difference, so the user sees the whole anchor.
  constexpr std::size_t anchor_bytes = difference_context_bytes - 4;
  const auto common_end = static_cast<std::size_t>(
      std::mismatch(one.rbegin(), one.rend(), other.rbegin(), other.rend()).first - one.rbegin());
  std::pair best{one.size() - common_end, other.size() - common_end};
  if (best.first + best.second <= anchor_bytes) {
    return best;
  }
  const std::string_view near = other.substr(0, difference_search_bytes);
  for (std::size_t at = 0; at < difference_search_bytes && at + anchor_bytes <= one.size(); ++at) {
    const std::size_t found = near.find(one.substr(at, anchor_bytes));
    // Repetitive data matches at many offsets by chance, so prefer an anchor that has the same offset in both texts.
    if (one.substr(at, anchor_bytes) == other.substr(std::min(at, other.size()), anchor_bytes) &&
        one.size() == other.size() && at <= best.first + best.second + anchor_bytes) {
      return {at, at};
    }
    if (found != std::string_view::npos && at + found < best.first + best.second) {
      best = {at, found};
    }
  }
  return best;
}

ValuePiece piece_around(std::string_view value, std::size_t at, std::size_t length) {
  const std::size_t first = character_start(value, at - std::min(at, difference_context_bytes));
  const std::size_t end = character_start(value, std::min(value.size(), at + length + difference_context_bytes));
  return {.offset = first, .bytes = value.substr(first, end - first)};
}

}  // namespace

ValueDifferences find_differences(std::string_view before, std::string_view after, std::size_t places_max,
                                  std::size_t bytes_max) {
  ValueDifferences found;
  for (std::string_view old_rest = before, new_rest = after; old_rest != new_rest;) {
    if (found.places.size() == places_max) {
      found.has_more = true;
      break;
    }
    const auto same = static_cast<std::size_t>(std::ranges::mismatch(old_rest, new_rest).in1 - old_rest.begin());
    old_rest.remove_prefix(same);
    new_rest.remove_prefix(same);
    const auto [removed, added] = differing_lengths(old_rest, new_rest);
    const std::size_t offset = before.size() - old_rest.size();
    found.places.push_back({.offset = offset,
                            .before = piece_around(before, offset, std::min(removed, bytes_max)),
                            .after = piece_around(after, after.size() - new_rest.size(), std::min(added, bytes_max))});
    found.has_more = found.has_more || std::max(removed, added) > bytes_max;
    old_rest.remove_prefix(removed);
    new_rest.remove_prefix(added);
  }
  return found;
}

std::string_view head_of(std::string_view value, std::size_t bytes_max) {
  return value.substr(0, character_start(value, std::min(bytes_max, value.size())));
}

zk::Acl entries_missing_in(const zk::Acl& acl, const zk::Acl& other) {
  std::map<std::tuple<std::int32_t, std::string_view, std::string_view>, std::ptrdiff_t> counts;
  for (const zk::AclEntry& entry : other) {
    ++counts[{entry.permissions, entry.scheme, entry.id}];
  }
  zk::Acl missing;
  for (const zk::AclEntry& entry : acl) {
    if (--counts[{entry.permissions, entry.scheme, entry.id}] < 0) {
      missing.push_back(entry);
    }
  }
  return missing;
}

}  // namespace quorate::history
