// Maps paths to znodes and back. A path's key is a chain of keyed hashes over its components, so computing it reads no
// znode. Each candidate from the index is verified name by name up to the root, so a hash collision cannot give a wrong
// answer.

#include <algorithm>
#include <bit>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {
namespace {

// Returns the length of the name that starts at `start`. Most names are too short for memchr to be faster.
std::size_t name_bytes_at(std::string_view path, std::size_t start) {
  constexpr std::uint64_t ones = 0x0101010101010101;
  if (std::endian::native != std::endian::little || path.size() < sizeof ones) {
    return std::min(path.find('/', start), path.size()) - start;
  }
  for (std::size_t at = start; at < path.size(); at += sizeof ones) {
    const std::size_t loaded_at = std::min(at, path.size() - sizeof ones);  // The last word overlaps the one before.
    std::uint64_t word = 0;
    std::memcpy(&word, path.data() + loaded_at, sizeof word);
    word = (word >> (8 * (at - loaded_at))) ^ (ones * '/');
    if (const std::uint64_t zeros = (word - ones) & ~word & (ones * 0x80); zeros != 0) {
      return at - start + static_cast<std::size_t>(std::countr_zero(zeros)) / 8;
    }
  }
  return path.size() - start;
}

}  // namespace

bool TreeState::hash_path(std::string_view path, PathHint& hashed) const {
  std::uint64_t key = hashed.key = root_path_key;
  if (!path.starts_with('/') || path.size() == 1) {
    return path.empty() || path == "/";
  }
  for (std::size_t slash = 0;;) {
    const std::string_view name(path.data() + slash + 1, name_bytes_at(path, slash + 1));
    if (name.empty()) {
      return false;  // "//" or a '/' at the end: no znode has such a path.
    }
    const std::uint64_t parent_key = std::exchange(key, child_key(key, name));
    if (slash + 1 + name.size() == path.size()) {
      hashed = {.path = path, .key = key, .parent_bytes = slash, .parent_key = parent_key};
      return true;
    }
    slash += 1 + name.size();
  }
}

[[gnu::flatten, gnu::noinline]] bool TreeState::key_of_path(std::string_view path, std::uint64_t& key) const {
  PathHint hashed;
  const bool is_possible = hash_path(path, hashed);
  key = hashed.key;
  return is_possible;
}

// Returns whether the znode in `slot` has this path, which must be well-formed, empty or "/".
bool TreeState::stands_at(SlotNumber slot, std::string_view path) const {
  if (path == "/") {
    path = {};
  }
  while (!path.empty()) {
    if (slot == root) {
      return false;
    }
    const std::string_view name = znodes.name(slot);
    if (path.size() <= name.size() || !path.ends_with(name) || path[path.size() - name.size() - 1] != '/') {
      return false;
    }
    path.remove_suffix(name.size() + 1);
    slot = znodes.at(slot).parent;
  }
  return slot == root;
}

Located TreeState::find_by_key(std::string_view path, std::uint64_t key) const {
  return {.slot = index.find(key, [this, path](SlotNumber slot) { return stands_at(slot, path); }), .key = key};
}

[[gnu::flatten, gnu::noinline]] Located TreeState::find(std::string_view path) const {
  PathHint hashed;
  return hash_path(path, hashed) ? find_by_key(path, hashed.key) : Located();
}

SlotNumber TreeState::find_child(SlotNumber parent, std::uint64_t key, std::string_view name) const {
  return index.find(key, [this, parent, name](SlotNumber slot) {
    return slot != root && znodes.at(slot).parent == parent && znodes.name(slot) == name;
  });
}

[[gnu::noinline]] std::size_t TreeState::path_length_of(SlotNumber slot) const {
  std::size_t length = 0;
  for (SlotNumber at = slot; at != root; at = znodes.at(at).parent) {
    length += znodes.name(at).size() + 1;
  }
  return length;
}

std::string TreeState::path_of(SlotNumber slot) const {
  if (slot == root) {
    return "/";
  }
  std::size_t length = path_length_of(slot);
  std::string path(length, '/');
  for (SlotNumber at = slot; at != root; at = znodes.at(at).parent) {
    const std::string_view name = znodes.name(at);
    length -= name.size();
    std::ranges::copy(name, path.begin() + static_cast<std::ptrdiff_t>(length));
    length -= 1;
  }
  ensure(length == 0, "the names fill the path");
  return path;
}

std::uint64_t TreeState::key_of(SlotNumber slot) const {
  std::vector<SlotNumber> chain;
  for (SlotNumber at = slot; at != root; at = znodes.at(at).parent) {
    chain.push_back(at);
  }
  std::uint64_t key = root_path_key;
  for (std::size_t i = chain.size(); i > 0; --i) {
    key = child_key(key, znodes.name(chain[i - 1]));
  }
  return key;
}

}  // namespace quorate::tree
