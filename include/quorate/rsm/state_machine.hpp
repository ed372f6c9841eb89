#pragma once

// What you implement to have a state replicated: apply, save and load. docs/library.md is the manual.

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <quorate/rsm/error.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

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
  // Appends a record. One that is longer than bytes_max fails the snapshot.
  virtual void write(std::string_view record) = 0;
  // Appends a record that holds this number in decimal digits.
  void write_number(std::int64_t number) { write(std::to_string(number)); }
  // Adds a file to the snapshot, under the last part of its path. It makes a hard link, so the file may be renamed or
  // removed afterwards, but nobody may ever write to it again. It need not have been flushed. A file that the previous
  // snapshot has is not read again.
  //
  // The state machine's factory must take a directory, and the file must be on that directory's file system. A
  // snapshot has at most 100,000 files, with different names. A call that breaks these rules fails the snapshot.
  virtual void attach(const std::filesystem::path& /*file*/) {}
  // The snapshot is no longer wanted, for example because the member is being closed. A long save() should return.
  [[nodiscard]] virtual bool is_abandoned() const { return false; }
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
  // A directory with hard links to the attached files, and nothing else. It belongs to the object that is being loaded,
  // and is removed with it. Use the files there or move them, but never write to them. The path is empty unless the
  // state machine's factory takes a directory.
  [[nodiscard]] virtual std::filesystem::path attachments() const { return {}; }
  // The member is being closed and will discard the object, so load() should return. From then on at_end() is true, and
  // after 16 more records read() returns empty ones. Long work that does not ask at_end() should ask this.
  [[nodiscard]] virtual bool is_abandoned() const { return false; }
};

// The state as it was at StateMachine::freeze(). It is saved and destroyed on another thread while the state machine
// goes on applying commands. The state machine outlives it.
class FrozenState {
 public:
  virtual ~FrozenState() = default;
  // As StateMachine::save(), but no command waits for it. RecordWriter::write() waits while the disk is behind.
  virtual void save(RecordWriter& out) const = 0;
};

// A state, and the commands that change it. A class that derives from this one needs a default constructor or a
// factory, which makes the empty state. It needs no lock, because only one thread at a time uses an object.
//
// Each start makes a new object, loads the newest snapshot into it, and applies the later commands again. So apply()
// must change nothing that outlives the object, such as a file of its own choice or another database.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // Executes a command, and returns the reply for its writer. The reply and the new state must depend only on the
  // command and the state: not on a clock, a random number, a static variable or an address. Answer a bad command with
  // a reply that says so. An exception stops every member at this command, and does so again after each restart.
  virtual std::string apply(const Command& command) = 0;

  // Writes the whole state. Equal states must write equal records, unless the factory takes a directory. The member
  // applies and answers nothing meanwhile; freeze() avoids that. An exception fails only this snapshot, which is
  // reported in Status::snapshot_failure and tried again. So it must leave the state as it was.
  virtual void save(RecordWriter& out) const = 0;

  // Reads what save() wrote, into a new object and possibly on another thread. The records come from the disk as they
  // are read, after the whole snapshot has passed its checksums. If it returns an error or throws, the object is
  // discarded: a start then fails with Code::unusable, and a running member stops.
  virtual Result<void> load(RecordReader& in) = 0;

  // Optional: a hash of the state that is cheap to get, such as one that apply() keeps up to date. Members compare it
  // every 512 entries. One that differs from the majority fetches the leader's state, at most once a day, and all stop
  // if there is no majority. Versions of your program that run together must compute it alike.
  [[nodiscard]] virtual std::uint64_t digest() const { return 0; }

  // Optional: returns at once with a view that later commands do not change, such as a read transaction. A member then
  // saves that view in the background, and does not call save(). It has one view of an object at a time. An exception
  // fails only this snapshot.
  [[nodiscard]] virtual std::unique_ptr<FrozenState> freeze() const { return nullptr; }
};

// Makes an empty state.
using Factory = std::unique_ptr<StateMachine> (*)();

// The Factory of `Machine`.
template <class Machine>
[[nodiscard]] std::unique_ptr<StateMachine> make_empty() {
  return std::make_unique<Machine>();
}

// A factory for a state on disk. Each object gets an empty directory of its own, which is removed with the object or
// at the next start. Nothing in it has to be flushed.
template <class Make, class Machine>
concept DiskFactoryOf = std::is_invocable_r_v<std::unique_ptr<Machine>, Make&, const std::filesystem::path&>;

// A factory makes an empty state, from no argument or from a directory. It is copied, and is called on any of the
// member's threads. Two of its objects may exist at once.
template <class Make, class Machine>
concept FactoryOf = std::is_invocable_r_v<std::unique_ptr<Machine>, Make&> || DiskFactoryOf<Make, Machine>;

// A factory without the type of its state machine.
struct Maker {
  std::function<std::unique_ptr<StateMachine>(const std::filesystem::path& directory)> make{};
  bool takes_directory = false;
};

template <class Machine, FactoryOf<Machine> Make>
[[nodiscard]] Maker maker_of(Make make) {
  if constexpr (std::is_invocable_v<Make&>) {
    return {.make = [make = std::move(make)](const std::filesystem::path& /*directory*/) mutable { return make(); }};
  } else {
    return {.make = std::move(make), .takes_directory = true};
  }
}

}  // namespace quorate::rsm
