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

#include "base/result.hpp"
#include "migrate/loader.hpp"
#include "tree/tree.hpp"
#include "wire/migration/step.hpp"

namespace quorate::migrate {

class SourceCopy {
 public:
  // An empty `snapshot` stands for the tree of a new ensemble.
  SourceCopy(std::string snapshot, std::int64_t zxid) : snapshot_(std::move(snapshot)), zxid_(zxid) {}

  // `transaction` must be well-formed and directly follow the previous one.
  void add(ByteView transaction) { transactions_.emplace_back(transaction); }
  // Builds the state, which the functions below require. This takes seconds for a large tree, so do not call it on an
  // event loop. Errors: corrupt; refused for data that Quorate cannot hold.
  Result<void> build(const LoadOptions& options);

  [[nodiscard]] std::int64_t zxid() const { return zxid_; }
  [[nodiscard]] bool is_walked() const;
  // How much of the walk is done.
  [[nodiscard]] unsigned percent() const;
  // Appends the next items, about `bytes` in all, as the payload of a step.
  void write_items(std::string& out, std::size_t bytes);
  // Compares the next `count` items with `tree`, and returns the first difference as a sentence (M-206).
  [[nodiscard]] std::optional<std::string> compare(const tree::Tree& tree, std::size_t count);

 private:
  // Returns sessions first, and then znodes with parents before children. Returns nothing when it skips a deleted
  // znode.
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
