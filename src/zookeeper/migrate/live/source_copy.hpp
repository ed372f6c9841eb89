#pragma once

// SourceCopy is ZooKeeper's exact state at one zxid, built from a leader's snapshot and the transactions sent with it
// (M-104). It is traversed once, in small steps, either to load the cluster's tree or to verify that tree.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "support/base/result.hpp"
#include "zookeeper/migrate/loader.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/migration/step.hpp"

namespace quorate::migrate {

class SourceCopy {
 public:
  // An empty `snapshot` stands for the tree of a new ensemble.
  SourceCopy(std::string snapshot, std::int64_t zxid) : snapshot_(std::move(snapshot)), zxid_(zxid) {}

  // Queues a transaction for build() to replay on the snapshot. It must be well-formed, and follow the previous one.
  void add(ByteView transaction) { transactions_.emplace_back(transaction); }
  // Builds the state, which the functions below require. This takes seconds for a large tree, so do not call it on an
  // event loop. Errors: corrupt; refused for data that Quorate cannot hold.
  Result<void> build(const LoadOptions& options);

  [[nodiscard]] std::int64_t zxid() const { return zxid_; }
  [[nodiscard]] bool is_walked() const;
  // Returns the percentage of znodes that write_items() or compare() has processed.
  [[nodiscard]] unsigned percent() const;
  // Appends about `bytes` of the next sessions and znodes to `out`, encoded as the payload of a MigrationStep.
  void write_items(std::string& out, std::size_t bytes);
  // Compares the next `count` items with `tree`, and returns the first difference as a sentence (M-206).
  [[nodiscard]] std::optional<std::string> compare(const tree::Tree& tree, std::size_t count);

 private:
  // Returns the next item: first the sessions, and then the znodes, parents before children. Returns nothing if the
  // next znode is a deleted one.
  std::optional<wire::MigrationItem> next_item();

  std::string snapshot_;
  std::vector<std::string> transactions_;
  std::int64_t zxid_;
  Loaded loaded_;
  std::map<std::int64_t, std::int32_t>::const_iterator session_;
  std::size_t position_ = 0;
  std::size_t znodes_ = 0;  // The number of znodes visited so far.
};

}  // namespace quorate::migrate
