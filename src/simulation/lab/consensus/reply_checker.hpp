#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/protocol.hpp"

namespace quorate::lab {

// Checks the answers that the clients of a replicated register got. The other checkers compare servers with each other,
// and would not notice servers that agree on a log and tell their clients something else.
//
// Position n is the register's state after n committed entries. Values need not be unique, so each answer is matched
// with the earliest position that explains it. That choice never raises a false alarm.
class ReplyChecker {
 public:
  enum class Reads : std::uint8_t {
    linearizable,  // A read is at least as new as every answer that was given before it began.
    ordered,       // The same, but only for the answers of one server.
  };

  // `nothing` is what a read returns before the first write.
  ReplyChecker(World& world, Reads reads, std::string nothing);

  // Records the next committed entry. `value` is nullopt if the entry does not change the register.
  void committed(std::optional<std::string> value);
  [[nodiscard]] std::size_t committed_count() const { return states_.size() - 1; }
  void requested(Id server, const Request& request);
  void replied(std::uint64_t request, bool is_ok, std::string_view result);
  // Checks the answers of one step. Report that step's commits to committed() first.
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
    std::string value;         // The value written or read.
    std::size_t earliest = 0;  // The lowest position at which it can take effect.
  };

  void check_write(const Operation& write);
  void check_read(const Operation& read);
  // Returns the highest position that this server's clients have seen. With linearizable reads, all servers share it.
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
// The workload when `reads` is on. Every third operation is a read, at each server in turn. For the other operations it
// returns an empty text, which selects the default write.
[[nodiscard]] std::string read_or_nothing(std::uint64_t operation, Id servers);

}  // namespace quorate::lab
