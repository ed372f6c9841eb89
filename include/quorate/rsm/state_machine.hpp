#pragma once

// What you implement to have a state replicated: apply, save and load. docs/library.md is the manual.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <quorate/rsm/error.hpp>
#include <string>
#include <string_view>

namespace quorate::rsm {

// Neither a command nor a saved record may be longer.
inline constexpr std::size_t bytes_max = std::size_t{64} << 20U;

// A committed command. Every member gets the same commands in the same order, with the same index and time.
struct Command {
  std::string_view bytes;   // As they were passed to write(). The view is valid during apply().
  std::uint64_t index = 0;  // The position in the log. It rises with every command, and may skip numbers.
  // When the leader took the command. It never goes back. Use it in place of a clock.
  std::chrono::sys_time<std::chrono::milliseconds> time{};
};

// Takes the records of a snapshot. A record is any bytes, and may be empty.
class RecordWriter {
 public:
  virtual ~RecordWriter() = default;
  // Appends a record. One that is longer than bytes_max stops the member.
  virtual void write(std::string_view record) = 0;
  // Appends a record that holds this number in decimal digits.
  void write_number(std::int64_t number) { write(std::to_string(number)); }
};

// Returns the records of a snapshot in the order in which they were written. If load() reads beyond the last record,
// reads a number where there is none, or leaves a record unread, the load fails even if load() reports success.
class RecordReader {
 public:
  virtual ~RecordReader() = default;
  // Whether every record has been read.
  [[nodiscard]] virtual bool at_end() const = 0;
  // The next record, or an empty string after the last one.
  virtual std::string read() = 0;
  // The number in the next record, or 0 if there is none.
  virtual std::int64_t read_number() = 0;
};

// A state that fits in memory, and the commands that change it. A class that derives from this one needs a default
// constructor, which makes the empty state. It needs no lock, because only one thread at a time uses an object.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Executes a command, and returns the reply for its writer. The reply and the new state must depend only on the
  // command and the state: not on a clock, a random number, a static variable or an address. Answer a bad command with
  // a reply that says so. An exception stops every member at this command, and does so again after each restart.
  virtual std::string apply(const Command& command) = 0;

  // Writes the whole state. Equal states must write equal records. The member does nothing else meanwhile, so a save
  // must be well shorter than Options::election_timeout. An exception stops the member.
  virtual void save(RecordWriter& out) const = 0;

  // Reads what save() wrote, into a new object and possibly on another thread. If it returns an error or throws, the
  // object is discarded: a start then fails with Code::unusable, and a running member stops.
  virtual Result<void> load(RecordReader& in) = 0;

  // Optional: a hash of the state that is cheap to get, such as one that apply() keeps up to date. Members compare it
  // every 512 entries. One that differs from the majority fetches the leader's state, at most once a day, and all stop
  // if there is no majority. Versions of your program that run together must compute it alike.
  [[nodiscard]] virtual std::uint64_t digest() const { return 0; }
};

// Makes an empty state.
using Factory = std::unique_ptr<StateMachine> (*)();

// The Factory of `Machine`.
template <class Machine>
[[nodiscard]] std::unique_ptr<StateMachine> make_empty() {
  return std::make_unique<Machine>();
}

}  // namespace quorate::rsm
