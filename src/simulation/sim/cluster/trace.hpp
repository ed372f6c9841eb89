#pragma once

// Records the events of a run, one JSON object per line (docs/internals/formats/trace.md). The same seed gives the same
// bytes (I-501). Without a sink, nothing is formatted.

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "simulation/sim/kernel/scheduler.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class Trace {
 public:
  // Receives each line, without the newline.
  using Sink = std::function<void(std::string_view line)>;

  Trace(const Scheduler& scheduler, Sink sink) : scheduler_(scheduler), sink_(std::move(sink)) {}

  [[nodiscard]] bool is_on() const { return sink_ != nullptr; }

  // Writes the first line, which describes the run.
  void plan(std::uint64_t seed, std::string_view profile, std::string_view program, unsigned voters, unsigned learners,
            unsigned spares);
  void role(NodeId server, raft::Role role, Term term);
  void vote(NodeId server, const raft::HardState& state);
  void propose(NodeId server, raft::LogId entry);
  void append(NodeId server, const raft::Entry& entry);
  void durable(NodeId server, Index index);
  void commit(NodeId server, Index index);
  void apply(NodeId server, raft::LogId entry);
  void answer(NodeId server, raft::LogId entry);
  // Records a sent message, and returns its id, or 0 if tracing is off. For a duplicate, `copy_of` is the original's
  // id.
  std::uint32_t send(NodeId from, NodeId to, const formats::PeerMessage& message, std::uint32_t copy_of = 0);
  void receive(NodeId from, NodeId to, const formats::PeerMessage& message, std::uint32_t id);
  // Records that a message was lost. Does nothing for id 0.
  void drop(NodeId from, NodeId to, const formats::PeerMessage& message, std::uint32_t id, std::string_view reason);
  // These overloads take a message as text, whose first word is the message's type.
  std::uint32_t send(NodeId from, NodeId to, std::string_view message, std::uint32_t copy_of = 0);
  void receive(NodeId from, NodeId to, std::string_view message, std::uint32_t id);
  void drop(NodeId from, NodeId to, std::string_view message, std::uint32_t id, std::string_view reason);
  // Records that `from` has noticed the loss of its connection to `to`.
  void lose(NodeId from, NodeId to);
  // `fields` are the members of a JSON object, without its braces.
  void state(NodeId server, std::string_view fields);
  void bootstrap_state(NodeId server, bool is_up, std::string_view disk);
  // Records that one direction of a link was cut or restored.
  void link(NodeId from, NodeId to, bool is_cut);
  // Records any other event, such as a crash, a start or a fault. `words` is free text.
  void event(NodeId server, std::string_view what, std::string_view words = {});

 private:
  void line(NodeId server, std::string_view what, std::string_view fields);

  const Scheduler& scheduler_;
  Sink sink_;
  std::uint32_t last_message_id_ = 0;
};

// Keeps the last `lines_max` lines of a trace.
class RecentLines {
 public:
  explicit RecentLines(std::size_t lines_max) : lines_max_(lines_max) {}
  void add(std::string_view line);
  [[nodiscard]] const std::deque<std::string>& lines() const { return lines_; }

 private:
  std::size_t lines_max_;
  std::deque<std::string> lines_;
};

}  // namespace quorate::sim
