#pragma once

// Completeness decides from when on a process may show its tree without asking a leader. A tree may be old, but
// one that damage or an empty disk has set back would tell readers that znodes are gone which this server once showed.
//
// Everything that it looks at is on disk, so a restart does not end the wait for missing entries. Once the tree is
// complete, it stays so until the process ends.

#include "node/node.hpp"

namespace quorate::replica {

class Completeness {
 public:
  // `self` identifies this server and its data directory, and `log` is what the start has read.
  Completeness(const formats::StreamId& self, const raft::Recovered& log)
      : self_(self), committed_at_start_(log.commit_hint), had_loss_(log.loss.has_value()) {}

  [[nodiscard]] bool is_complete() const { return is_complete_; }
  // Whether update() would return true.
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
