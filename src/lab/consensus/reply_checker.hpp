#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lab/framework/protocol.hpp"

namespace quorate::lab {

// Checks the answers that the clients of a replicated register got. The other checkers compare servers with each other,
// and would not notice servers that agree on a log and tell their clients something else.
//
// A position is a number of committed entries. Values need not be unique, so an answer is given the earliest position
// that explains it, which never raises a false alarm.
class ReplyChecker {
 public:
  enum class Reads : std::uint8_t {
    linearizable,  // No older than any answer that was given before the read began.
    ordered,       // The same, but only for the answers of one server.
  };

  // `nothing` is what a read returns before the first write.
  ReplyChecker(World& world, Reads reads, std::string nothing);

  // The log's next entry is committed. It has no value if it leaves the register alone.
  void committed(std::optional<std::string> value);
  [[nodiscard]] std::size_t committed_count() const { return states_.size() - 1; }
  void requested(Id server, const Request& request);
  void replied(std::uint64_t request, bool is_ok, std::string_view result);
  // Checks the answers of a step, after committed() has been told what that step committed.
  void check();

  [[nodiscard]] static std::vector<Named> invariants(Reads reads);

 private:
  struct State {
    std::string value;
    bool is_unclaimed_write = false;  // No acknowledgement has been matched with this entry.
  };
  struct Operation {
    Id server = 0;
    bool is_read = false;
    std::string value;         // What it writes, or has read.
    std::size_t earliest = 0;  // The lowest position at which it can take effect.
  };

  void check_write(const Operation& write);
  void check_read(const Operation& read);
  // The highest position that answers have shown to the clients of this server.
  [[nodiscard]] std::size_t& shown_at(Id server) { return shown_[reads_ == Reads::ordered ? server : 0]; }

  World& world_;
  Reads reads_;
  std::vector<State> states_;  // By position.
  std::map<Id, std::size_t> shown_;
  std::map<std::uint64_t, Operation> open_;
  std::vector<Operation> answered_;
};

// The parameter `reads`. It is off by default, so that a seed gives the run that it gave in earlier releases.
[[nodiscard]] Parameter reads_parameter();
// For Cluster::workload() with that parameter on: every third operation is a read, at each server in turn.
[[nodiscard]] std::string read_or_nothing(std::uint64_t operation, Id servers);

}  // namespace quorate::lab
