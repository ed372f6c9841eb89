#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <string>

#include "zookeeper/history/paths.hpp"

namespace quorate::history {

// The znodes of a subtree at one zxid, by their full paths.
using Subtree = std::map<std::string, zk::ZnodeImage, PathOrder>;

// The net effect of a sequence of changes on one path. An empty image means that no znode existed.
struct NetChange {
  std::optional<zk::ZnodeImage> before{};  // The znode before the first selected change.
  std::optional<zk::ZnodeImage> after{};   // The znode after the last change.
  std::int64_t highest_counter = 0;        // The highest sequence counter of any znode at this path.

  // The remaining fields matter if an undo reverts only some of the changes, called the selected changes (H-509). Other
  // writes between two selected changes are merged into `before`, so that the undo keeps them.
  bool is_selected = false;         // At least one change of this path is selected.
  bool is_uncertain = false;        // A selected change may come from a session other than the one being undone.
  bool is_contested = false;        // An unselected change came after the last selected one.
  bool is_reaped = false;           // The last change was the servers' delete of a container or a TTL znode.
  std::int64_t last_zxid = 0;       // The zxid of the last selected change.
  std::int64_t contested_zxid = 0;  // If is_contested, the zxid of the first change after that one.
  // The zxid of the last change that brought back the value of `before`, by a new znode or an unselected set, or 0.
  std::int64_t returned_zxid = 0;
  // The znode's content_digest() before all changes, selected or not. Empty means the same digest as `before`.
  std::optional<std::uint64_t> origin{};
  // If is_contested, the znode as the last selected change left it.
  std::shared_ptr<const zk::ZnodeImage> overwritten{};
  // If the last change was a delete, the znode just before that delete. It is not stored if the delete was selected and
  // `before` is set.
  std::shared_ptr<const zk::ZnodeImage> deleted{};
  // The last znode at this path that the servers deleted, after the selected changes.
  std::shared_ptr<const zk::ZnodeImage> reaped{};
  // If the selected changes have created the znode and then changed its value, the first value that was not empty.
  std::shared_ptr<const std::string> first_value{};

  // Returns the znode as the last selected change left it, or null if that change deleted it.
  [[nodiscard]] const zk::ZnodeImage* left() const {
    return is_contested ? overwritten.get() : after ? &*after : nullptr;
  }
};

// Whether a change belongs to the scope of an undo. An uncertain change is treated as selected.
enum class Selected : std::uint8_t { no, uncertain, yes };

// Reduces the changes in a range of zxids to their net effect (H-502, H-503). Its memory grows only with the number of
// paths that exist at the start or the end of the range.
class NetChanges {
 public:
  using Paths = std::map<std::string, NetChange, PathOrder>;

  // All changes of a path must be added, oldest first.
  void add(zk::Change change, Selected selected = Selected::yes);

  [[nodiscard]] const Paths& paths() const { return paths_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // The approximate memory use.
  // A parent's sequence counter before and after the child creations in the range. `before` is empty if the parent
  // itself changed before the first creation, because its entry in paths() then has the old counter.
  struct Counters {
    std::optional<std::int64_t> before{};
    std::int64_t after = 0;
  };
  [[nodiscard]] const std::map<std::string, Counters, PathOrder>& counters() const { return counters_; }

  // Rolls `subtree` back to its state before the added changes. `subtree` need not be a consistent snapshot: each znode
  // may have been read at a different zxid within the range of those changes.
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
[[nodiscard]] inline bool is_ephemeral_change(const zk::Change& change) {
  return is_ephemeral_image(address_of(change.after ? change.after : change.before));
}
// Whether the net effect of the selected changes is to delete, or to create, a non-ephemeral znode.
[[nodiscard]] bool is_net_delete(const NetChange& net);
[[nodiscard]] bool is_net_create(const NetChange& net);
void copy_data(const zk::ZnodeImage& from, zk::ZnodeImage& to);
void copy_acl(const zk::ZnodeImage& from, zk::ZnodeImage& to);
[[nodiscard]] bool has_other_data(const zk::ZnodeImage& one, const zk::ZnodeImage& other);
[[nodiscard]] bool has_other_kind(const zk::ZnodeImage& one, const zk::ZnodeImage& other);
// Servers replace the hash of a digest id with an x for clients that lack the admin permission.
[[nodiscard]] bool has_hidden_hash(const zk::Acl& acl);

// The number that the znode's next sequential child gets. ZooKeeper and Quorate count each create and each delete of a
// child in cversion. ClickHouse Keeper may not (KE-801).
[[nodiscard]] std::int32_t counter_of(const zk::Stat& stat);
// Builds an image from a read of the live tree. Containers and TTL znodes appear as persistent.
[[nodiscard]] zk::ZnodeImage image_of(const zk::Stat& stat, zk::Data data, zk::Acl acl);

}  // namespace quorate::history
