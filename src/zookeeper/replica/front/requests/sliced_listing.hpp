#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "support/base/generic/immovable.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::replica {

// The child names of a large znode, collected in several steps (slices) between which the tree may change (S-212).
//
// The result is the directory as of the last slice. New children come last, so they do not disturb the listing. A
// deletion may invalidate the names collected so far. The listing is then redone without slicing, so that it always
// finishes.
class SlicedListing : private Immovable {
 public:
  // Smaller directories are listed at once.
  static constexpr std::size_t slice_names = 8192;

  // `total_bytes` counts the memory of all listings of a front. This one adds its share while it exists.
  SlicedListing(const tree::ZnodeView& directory, std::shared_ptr<std::size_t> total_bytes);
  ~SlicedListing() { *total_bytes_ -= reserved_bytes_; }

  // Whether the names collected so far are still valid: the znode was not re-created, and no child was deleted.
  // `directory` is the znode's current state.
  [[nodiscard]] bool is_valid(const tree::ZnodeView& directory) const;
  // Adds a slice to a valid listing, and returns its size in bytes.
  std::size_t advance(const tree::Tree& tree, std::string_view path);

  [[nodiscard]] std::size_t count() const { return count_; }
  // The names in the protocol's encoding.
  [[nodiscard]] ByteView encoded() const { return encoded_; }

 private:
  Zxid czxid_;
  std::uint32_t deletions_;  // cversion minus numChildren at the start. It changes only if a child is deleted.
  std::size_t count_ = 0;
  std::string encoded_;
  std::string last_name_;
  std::size_t reserved_bytes_;
  std::shared_ptr<std::size_t> total_bytes_;
};

}  // namespace quorate::replica
