#pragma once

// A history records the clients' operations on key-value registers, with the times of each call and its answer. The
// simulator or a test records it, and it is the only input of the linearizability, sequential and causal checkers
// (I-503). Times may come from any clock that all clients share, such as simulated microseconds or event numbers.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::sim {

// A client has one call open at a time. After an unanswered call, it continues under a new id.
enum class ClientId : std::uint64_t {};
enum class KeyId : std::uint32_t {};  // Identifies a register within one history. Ids are consecutive from 0.

inline constexpr std::int64_t initial_value = 0;  // The value of every register before its first write.
inline constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();

struct Operation {
  enum class Kind : std::uint8_t {
    read,             // The result is the value.
    write,            // Sets `value`.
    compare_and_set,  // Sets `value` if the register holds `expected`. The result is 1 if it did, and otherwise 0.
  };
  enum class Outcome : std::uint8_t {
    unknown,  // There was no conclusive answer. The call may take effect once, at any time after it was made, or never.
    done,     // The call took effect at one moment in [invoked, returned], and produced `result`.
    failed,   // The call certainly had no effect, so the checkers ignore it.
  };

  ClientId client{};
  KeyId key{};
  Kind kind = Kind::read;
  Outcome outcome = Outcome::unknown;
  std::int64_t expected = 0;
  std::int64_t value = 0;
  std::int64_t result = 0;
  std::int64_t invoked = 0;
  std::int64_t returned = never;

  bool operator==(const Operation&) const = default;
};

class History {
 public:
  // An operation's position in operations(), in the order of recording.
  using Position = std::size_t;

  // Returns the register with this name, and creates it on first use.
  KeyId key(std::string_view name);
  [[nodiscard]] const std::string& key_name(KeyId key) const;
  [[nodiscard]] std::size_t keys() const { return key_names_.size(); }

  // These record a call. Its outcome is unknown until done() or failed().
  Position read(ClientId client, KeyId key, std::int64_t invoked);
  Position write(ClientId client, KeyId key, std::int64_t value, std::int64_t invoked);
  Position compare_and_set(ClientId client, KeyId key, std::int64_t expected, std::int64_t value, std::int64_t invoked);
  // These record an operation's answer, at most once. `returned` must not be earlier than the call. See Operation::Kind
  // for the meaning of `result`, which writes do not have.
  void done(Position position, std::int64_t returned, std::int64_t result = 0);
  void failed(Position position, std::int64_t returned);

  // Adds the operation unchanged. Its key must belong to this history.
  Position add(const Operation& operation);
  [[nodiscard]] std::span<const Operation> operations() const { return operations_; }

 private:
  std::vector<std::string> key_names_;
  std::map<std::string, KeyId, std::less<>> key_ids_;
  std::vector<Operation> operations_;
};

// Writes the text form of a history, which has one operation per line. `#` starts a comment.
//   1 write x 5 @ 10..20               client 1 sets x to 5; called at 10, answered at 20
//   2 read x = 5 @ 15..18              client 2 read 5
//   3 cas x 5 -> 6 = yes @ 12..30      6 replaced 5; `no` means that x was not 5
//   1 write x 7 unknown @ 21..         no answer; `failed @ 21..25` means that it had no effect
std::string describe(const History& history, const Operation& operation);
std::string describe(const History& history);
// Parses the text form. Fails with ErrorCode::invalid, and a message that names the malformed line.
Result<History> parse_history(std::string_view text);

// The result of a consistency check.
enum class Verdict : std::uint8_t {
  holds,    // An order that explains the history exists.
  broken,   // No such order exists.
  gave_up,  // The check exceeded its limit on steps or memory. That is a flaw of the test, not of the system (I-503).
};

}  // namespace quorate::sim
