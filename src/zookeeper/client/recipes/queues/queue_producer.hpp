#pragma once

// The producer of kazoo's LockingQueue at path P. Items are sequential znodes P/entries/entry-PRIORITY-N, ordered by
// name. Each call runs on a scope that the caller supplies and must reset before this object is destroyed.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "support/base/text.hpp"
#include "zookeeper/client/recipes/common/znode_names.hpp"
#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

// Implements the producing methods of zk::Queue. bad_arguments is reported synchronously.
class QueueProducer {
 public:
  explicit QueueProducer(std::string path, SequenceLimits limits = {})
      : path_(std::move(path)), entries_(child_path(path_, "entries")), limits_(limits) {}

  void put(Scope& scope, std::string data, std::uint32_t priority, zk::Callback<std::string> done);
  void prepare_put(Scope& scope, std::string data, std::uint32_t priority, zk::Callback<zk::Op> done) const;
  void size(Scope& scope, zk::Callback<std::size_t> done) const;

 private:
  [[nodiscard]] zk::Result<zk::Op> create_of(Scope& scope, std::string data, std::uint32_t priority) const;
  // `done` is told whether the items' parent exists.
  void check_counter(Scope& scope, zk::Callback<bool> done) const;
  void check_limited_counter(Scope& scope, const zk::Stat& parent, bool widens, zk::Callback<bool> done) const;
  void add(Scope& scope, zk::Op create, zk::Callback<std::string> done);

  std::string path_;
  std::string entries_;
  SequenceLimits limits_;
  bool is_prepared_ = false;  // At the last put, the parent existed and its sequence counter was far from its limit.
};

}  // namespace quorate::client::recipes
