#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <utility>
#include <vector>

#include "history/paths.hpp"

namespace quorate::history {

// The znodes of a subtree at one zxid, by their full paths.
using Subtree = std::map<std::string, zk::ZnodeImage, PathOrder>;

// What a row of changes comes to for one path. An empty image means that there was no znode.
struct NetChange {
  std::optional<zk::ZnodeImage> before{};  // Of the first change that counts.
  std::optional<zk::ZnodeImage> after{};   // Of the last change.
  std::int32_t highest_counter = 0;        // Of all znodes that have had the path.

  // The rest matters if only some changes count (H-509). What others write between two of those goes into `before`.
  bool is_selected = false;     // A change of this path counts.
  bool is_uncertain = false;    // One of them may be another session's.
  bool is_contested = false;    // The last change does not count, and an earlier one does.
  bool is_reaped = false;       // The last change was the servers' delete of a container or a TTL znode.
  std::int64_t first_zxid = 0;  // Of the changes that count.
  std::int64_t last_zxid = 0;
  std::int64_t restored_zxid = 0;         // When a later change last left it with the data of `before`.
  std::optional<std::uint64_t> origin{};  // The digest at the start of the range. Empty: it is that of `before`.
  std::shared_ptr<const zk::ZnodeImage> overwritten{};  // If contested: left().
  std::shared_ptr<const zk::ZnodeImage> deleted{};  // What the last change has deleted, unless `before` replaces it.

  // The znode as the last change that counts has left it, or null.
  [[nodiscard]] const zk::ZnodeImage* left() const {
    return is_contested ? overwritten.get() : after ? &*after : nullptr;
  }
};

// Whether a change counts. One that is uncertain does.
enum class Selected : std::uint8_t { no, uncertain, yes };

// Reduces the changes of a range of zxids to their net effect (H-502, H-503), in memory that grows only with the paths
// that have a znode at its start or its end.
class NetChanges {
 public:
  using Paths = std::map<std::string, NetChange, PathOrder>;

  // The changes of each path come oldest first, and without any left out.
  void add(zk::Change change, Selected selected = Selected::yes);

  [[nodiscard]] const Paths& paths() const { return paths_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // Its memory, roughly.
  // The first and the last counter of each znode that has got children. The first is unknown once it is in paths().
  struct Counters {
    std::optional<std::int32_t> before{};
    std::int32_t after = 0;
  };
  [[nodiscard]] const std::map<std::string, Counters, PathOrder>& counters() const { return counters_; }

  // Takes a subtree back to the start of the range. Each of its znodes may have been read at any zxid of the range.
  void rewind(Subtree& subtree) const;

 private:
  void count_child(const zk::Change& create);
  void forget_if_idle(Paths::iterator path);

  std::int64_t first_zxid_ = INT64_MAX;
  Paths paths_;
  std::map<std::string, Counters, PathOrder> counters_;
  std::size_t bytes_ = 0;
};

// Whether the two differ in what a client can write: existence, kind, data or ACL.
[[nodiscard]] bool differs(const std::optional<zk::ZnodeImage>& one, const std::optional<zk::ZnodeImage>& other);
[[nodiscard]] bool differs(const zk::ZnodeImage* one, const zk::ZnodeImage* other);
// A hash of what differs() compares, for use within one process. It is 0 only for null.
[[nodiscard]] std::uint64_t content_digest(const zk::ZnodeImage* image);
[[nodiscard]] inline const zk::ZnodeImage* address_of(const std::optional<zk::ZnodeImage>& image) {
  return image ? &*image : nullptr;
}
[[nodiscard]] inline bool is_ephemeral_image(const zk::ZnodeImage* image) {
  return image != nullptr && image->kind == zk::ZnodeKind::ephemeral;
}
void copy_data(const zk::ZnodeImage& from, zk::ZnodeImage& to);
void copy_acl(const zk::ZnodeImage& from, zk::ZnodeImage& to);
[[nodiscard]] bool has_other_data(const zk::ZnodeImage& one, const zk::ZnodeImage& other);
[[nodiscard]] bool has_other_kind(const zk::ZnodeImage& one, const zk::ZnodeImage& other);
// Servers replace the hash of a digest id with an x for clients that lack the admin permission.
[[nodiscard]] bool has_hidden_hash(const zk::Acl& acl);

// The number that the znode's next sequential child gets. ZooKeeper and Quorate count each create and each delete of a
// child in cversion. ClickHouse Keeper may not (KE-801).
[[nodiscard]] std::int32_t counter_of(const zk::Stat& stat);
// What a read of the live tree shows. It cannot tell a container or a TTL znode from a persistent one.
[[nodiscard]] zk::ZnodeImage image_of(const zk::Stat& stat, zk::Data data, zk::Acl acl);

}  // namespace quorate::history
