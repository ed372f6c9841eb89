#pragma once

// Completeness decides when a process may serve its tree without asking a leader. A stale tree is acceptable.
// But a tree that was rolled back by damage or an empty disk would lack znodes that this server has already shown to
// readers.
//
// The decision depends only on data on disk, so a restart does not end the wait for missing entries. Once the tree is
// complete, it stays so until the process ends.

#include "replicated_log/node/node.hpp"

namespace quorate::replica {

class Completeness {
 public:
  // `self` identifies this server and its data directory. `log` is the log that was read at startup.
  Completeness(const formats::StreamId& self, const raft::Recovered& log)
      : self_(self), committed_at_start_(log.commit_hint), had_loss_(log.loss.has_value()) {}

  [[nodiscard]] bool is_complete() const { return is_complete_; }
  // Whether the tree has become complete, and update() has not recorded that yet.
  [[nodiscard]] bool is_due(const node::Node& node) const { return !is_complete_ && has_caught_up(node); }
  // Returns whether the tree has become complete with this call.
  bool update(const node::Node& node);

 private:
  [[nodiscard]] bool has_caught_up(const node::Node& node) const;
  [[nodiscard]] bool was_admitted(const raft::Configuration& applied) const;

  formats::StreamId self_;
  Index committed_at_start_;
  bool had_loss_;
  bool is_complete_ = false;
};

}  // namespace quorate::replica
