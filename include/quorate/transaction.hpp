#pragma once

// Two-phase commit among named participants. Votes and the decision are stored in znodes, so no participant is blocked
// by a coordinator that dies: anybody who is tired of waiting can call abort().

#include <cstdint>
#include <memory>
#include <quorate/client.hpp>
#include <string>
#include <vector>

namespace quorate::zk {

enum class Decision : std::uint8_t { commit, abort };

// A handle on the transaction at one path. It may be used from any thread. A timeout of 0 means Options::call_timeout.
// After deadline_exceeded, vote(), wait(), abort() and remove() can simply be called again.
class Transaction {
 public:
  Transaction(const Client& client, std::string path);

  // Creates the transaction. Errors: node_exists, bad_arguments (no participant, more than 1,000, or an invalid name).
  Result<void> begin(const std::vector<std::string>& participants, Duration timeout = {}) const;
  // Records a participant's vote. One that votes `commit` must stay able to commit until it knows the decision.
  // Errors: no_node (no such transaction or participant), invalid_state (it has already voted the other way).
  Result<void> vote(const std::string& participant, Decision vote, Duration timeout = {}) const;
  // Waits for the decision: `commit` if all have voted for it, `abort` if one has not or abort() came first.
  // Errors: deadline_exceeded (a vote is missing), no_node, bad_data.
  Result<Decision> wait(Duration timeout = {}) const;
  // Decides `abort` unless there is a decision already, and returns the decision. Errors: no_node, bad_data.
  Result<Decision> abort(Duration timeout = {}) const;
  // Deletes a decided transaction. Call it when every participant has acted. Errors: invalid_state (undecided).
  Result<void> remove(Duration timeout = {}) const;

 private:
  std::shared_ptr<client::Runtime> runtime_;
  std::string path_;
};

}  // namespace quorate::zk
