#pragma once

// Two-phase commit with presumed abort and cooperative termination (Bernstein, Hadzilacos and Goodman, "Concurrency
// Control and Recovery in Database Systems", section 7.4). Node 1 coordinates; every other node has one row, which
// every transaction locks and writes.

#include <map>
#include <set>
#include <variant>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::two_phase_commit {

inline constexpr Id coordinator_id = 1;

enum class State : std::uint8_t { unknown, prepared, committed, aborted };

struct About {
  std::uint64_t transaction = 0;
  void describe(Fields& fields) const { fields.add("transaction", transaction); }
};
struct Prepare : About {
  static constexpr std::string_view type = "prepare";
  std::string value;
  static std::size_t bytes() { return 40; }
};
using Yes = Tagged<"yes", About>;
using No = Tagged<"no", About>;
using Commit = Tagged<"commit", About>;
using Abort = Tagged<"abort", About>;
using Ack = Tagged<"ack", About>;
using Inquiry = Tagged<"inquiry", About>;
using Message = std::variant<Prepare, Yes, No, Commit, Abort, Ack, Inquiry>;

// A node's durable log.
struct Log {
  [[nodiscard]] State state_of(std::uint64_t transaction) const {
    const auto found = states.find(transaction);
    return found == states.end() ? State::unknown : found->second;
  }
  void write(std::uint64_t transaction, State state) {
    states[transaction] = state;
    last_written = transaction;
  }

  std::map<std::uint64_t, State> states;
  std::uint64_t last_written = 0;
  std::set<std::uint64_t> unacknowledged;  // The coordinator's commits that some participant may not know.
  std::string prepared_value;              // A participant's redo record.
  std::string value = "none";              // A participant's row.
};

struct Options {
  Time timeout = 0;
  std::string variant;
};

class Coordinator final : public TypedNode<Message> {
 public:
  Coordinator(World& world, const Options& options, Log& log)
      : TypedNode(world, coordinator_id), options_(options), log_(log) {}

  void start() override;
  void on_request(const Request& request) override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t transaction) override;
  void describe(NodeState& state) const override;

 private:
  void count_vote(Id from, std::uint64_t transaction);
  void commit(std::uint64_t transaction);
  void abort(std::uint64_t transaction, std::string_view reason);
  void announce_commit(std::uint64_t transaction);
  void broadcast(const Message& message);
  [[nodiscard]] std::size_t participants() const { return world().size() - 1; }

  const Options& options_;
  Log& log_;
  std::map<std::uint64_t, std::set<Id>> votes_;  // The yes votes of each transaction in phase 1.
  std::set<std::uint64_t> committing_;           // The transactions whose commit record is being written.
  std::map<std::uint64_t, std::set<Id>> acks_;   // The acknowledgements of each transaction in phase 2.
};

class Participant final : public TypedNode<Message> {
 public:
  Participant(World& world, Id id, const Options& options, Log& log);

  void start() override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t transaction) override;
  void describe(NodeState& state) const override;

  void refuse_next() { refuses_next_ = true; }
  // Returns the state in memory, which may not be durable yet.
  [[nodiscard]] State state_of(std::uint64_t transaction) const;

 private:
  void prepare(const Prepare& request);
  void finish(std::uint64_t transaction, State outcome);
  void answer_inquiry(Id from, std::uint64_t transaction);

  const Options& options_;
  Log& log_;
  std::map<std::uint64_t, State> states_;
  std::uint64_t locked_by_ = 0;
  bool is_blocked_ = false;  // It has waited a whole timeout for the decision.
  bool refuses_next_ = false;
};

}  // namespace quorate::lab::two_phase_commit
