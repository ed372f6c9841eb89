#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/subtree/walk.hpp"

namespace quorate::subtree {

struct RemovalOptions {
  std::string root{};
  std::int32_t version = zk::any_version;
  std::int64_t czxid = -1;  // The expected czxid of the root, or -1 for any.
  std::optional<std::size_t> descendants_max{};
  std::size_t depth = pipeline_depth;  // The number of deletes in flight.
  // If set, the removal lists and deletes a few thousand znodes at a time, which needs little memory, and stops after
  // this time. Otherwise it lists the whole subtree before its first delete.
  std::optional<MonoTime> pause_at{};
  // If set, the removal stops with bad_version at a readable znode that was created or set after this zxid. Each delete
  // checks that itself.
  std::optional<std::int64_t> unchanged_since{};
};

// Deletes a subtree, children first (U-501). It is not atomic. Nothing is deleted unless the root has the expected
// version and czxid, and the session may delete the root.
class Removal : Machine<void> {
 public:
  Removal(Context& context, RemovalOptions options) : Machine(context), options_(std::move(options)) {}

  // Fails with not_empty if there are more than descendants_max descendants, or if other clients keep creating new
  // ones. Other errors are bad_arguments, no_node, no_auth, bad_version and those of the client.
  void start(zk::Callback<void> done);

  // The number of deletes that the server has confirmed.
  [[nodiscard]] std::size_t deleted() const { return deleted_; }
  // Returns false if the removal has paused or failed. A new Removal can then delete the rest.
  [[nodiscard]] bool is_complete() const { return is_complete_; }

 private:
  void check_root();
  void guard_and_remove_root();
  void remove_root();
  void remove(const std::string& path, std::int32_t version, zk::Callback<void> done);
  void on_root(zk::Result<void> removed);
  [[nodiscard]] zk::Result<void> check_count(std::size_t descendants) const;
  [[nodiscard]] zk::Result<void> note_unchanged(const std::string& path, const zk::Stat& stat);
  void list();
  void check_unreadable();
  void remove_descendants();

  const RemovalOptions options_;
  std::optional<Walk> walk_;
  std::vector<client::Guard> guards_;           // The check of the root's czxid, if there is one.
  std::vector<std::string> paths_;              // The descendants to delete in this pass, parents first.
  std::vector<std::string> unreadable_;         // The members of paths_ that the session may not read.
  std::map<std::string, std::int64_t> mzxids_;  // With unchanged_since, what each znode must have when it is deleted.
  bool is_partial_pass_ = false;
  bool has_begun_ = false;  // The root was found to exist. From then on, no_node for the root counts as success.
  int futile_passes_ = 0;
  std::size_t deleted_ = 0;
  bool is_complete_ = false;
};

}  // namespace quorate::subtree
