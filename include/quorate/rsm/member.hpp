#pragma once

// One member of a group that replicates a StateMachine with Raft. Link with Quorate::rsm.
//
// A member has threads of its own, and any thread may call it. apply(), save(), reads and callbacks run on the member's
// main thread, one at a time. They may take any time: the member goes on voting and replicating, and only its own calls
// wait. A call that waits fails on that thread with Code::invalid. The library installs no signal handler, prints
// nothing, and ends the process only if one of its own assertions fails. It tells OpenSSL not to clean up at exit, so
// that a member may be a global variable.

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <quorate/rsm/error.hpp>
#include <quorate/rsm/state_machine.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace quorate::rsm {

// By id, from 1 to 254: the "host:port" at which the others reach that member. There are one to seven, and all vote.
using Members = std::map<std::uint32_t, std::string>;

enum class Level : std::uint8_t { debug, info, warning, error };

using Timeout = std::chrono::milliseconds;
inline constexpr Timeout default_timeout = std::chrono::seconds(10);

struct Status {
  bool is_serving = false;  // It has caught up since its start, knows a leader, and has not been removed.
  // It has caught up, and has its vote with this very directory. Only then has a new or replaced member arrived.
  bool is_voter = false;
  std::uint32_t leader = 0;   // 0: none is known.
  std::uint64_t term = 0;     // It rises with every election.
  std::uint64_t applied = 0;  // The index of the last entry that this member has applied.
  Members members{};          // The voters as of that entry. It is empty until the member has caught up.
  bool is_disk_full = false;  // It refuses writes and falls behind, until there is space again.
  bool is_repairing = false;  // Damage has cost it entries, which it is fetching from the others.
  // Why it has stopped. Destroy it, remove the cause, and open it again.
  std::optional<Error> failure{};
  // The newest entry that this member knows to be committed. Without a leader it may be out of date.
  std::uint64_t committed = 0;
  std::uint64_t lag = 0;  // How many of the committed entries it has yet to apply.
  // Why the latest snapshot has failed. The member goes on and tries again, but its log grows until it succeeds.
  std::optional<std::string> snapshot_failure{};
};

struct Options {
  // A name of 1 to 255 bytes. Directories and peers of another application are refused.
  std::string application{};
  // This member's key in `members`.
  std::uint32_t id = 0;
  // It is created if it is missing, and must otherwise be empty or this member's own.
  std::filesystem::path directory{};
  // The first start needs all of them, each with the same list. Keep every member's list equal to the group: a leader
  // admits an empty member that its list names, and listed members that all lose their disks found a new group.
  Members members{};
  // Links between members always use TLS 1.3, with a key that is derived from `application` and this secret. Without a
  // secret, a member must connect from its listed address or be reachable there, which stops mistakes but no attacker.
  std::string secret{};
  // A silent leader is replaced after one to two such timeouts, and one whose process has ended much sooner. It must be
  // between 50 ms and 10 minutes.
  std::chrono::milliseconds election_timeout = std::chrono::seconds(1);
  // A snapshot is saved after a half to all of so many commands, or after 256 MiB of them. 0 chooses 100,000, or more
  // for a large state.
  std::uint64_t snapshot_commands = 0;
  // Receives the member's log, a line at a time on a thread of its own. It must not throw or call the member. While
  // 4,096 lines wait for it, more are dropped.
  std::function<void(Level level, std::string_view line)> log{};
  // With an empty directory, the member waits until a group admits it, and never founds one. Set it on every member
  // that is added later. `members` must then name a present member too, and may have up to 14 entries.
  bool joins = false;
  // The "host:port" to listen on, such as "0.0.0.0:7001" in a container. By default it is this member's entry in
  // `members`.
  std::string listen_address{};
  // About how much memory recent commands may take, in bytes and at least 16 MiB. A quarter of it in new commands
  // causes a snapshot, because a start reads them all. 0 chooses 512 MiB, and lets the log grow as large as the saved
  // records.
  std::size_t command_memory_bytes = 0;
  // Called on the member's main thread when the status has changed in more than its indexes and its lag, possibly
  // before open() has returned. It is a callback like any other, and must not throw. While that thread is busy, the
  // newest 64 changes wait for it.
  std::function<void(const Status& status)> on_status{};
  // A leader whose main thread has been in one call of your code for this long hands over to a member that has been
  // ahead of it for half as long, and so does a leader that is this far behind after several calls. It must be at least
  // `election_timeout`, and 0 chooses ten times that.
  std::chrono::milliseconds stall_timeout{};
};

// What Member::rescue() has kept.
struct Rescued {
  std::uint64_t term = 0;  // These two are of the last entry.
  std::uint64_t index = 0;
  std::uint64_t committed = 0;  // The entries up to here were known to be committed. Later ones may not have been.
  bool was_damaged = false;     // Damage has cost entries that this member had after `index`.
};

class Runner;

// The calls of a Member that do not depend on the type of its state machine.
//
// A call that waits returns at its timeout, whatever the member is doing, unless its own reader is running. Each has a
// form with a callback. If that form returns an error, the callback is not called. Otherwise it is called exactly once,
// and must not throw. At most 65,536 writes with half of Options::command_memory_bytes wait to be sent, and as many
// reads. More are refused. A member that has stopped refuses every call.
class MemberBase {
 public:
  MemberBase(MemberBase&& other) noexcept;
  MemberBase& operator=(MemberBase&& other) noexcept;
  // Stops the member and waits for its threads. A leader first hands over to another voter, and tries that for at most
  // three election timeouts. Calls under way end as `refused` or `unknown`. A running save() or load() is abandoned.
  // From a callback it does not wait. A member that was moved from may only be destroyed or assigned to.
  ~MemberBase();

  // Has every member apply `command`, and returns the reply of this member's apply(). By then the command is on the
  // disks of a majority. Any member takes it, and it is applied at most once, also when the leader changes. Writes of
  // one member are applied in the order of the calls. While apply() lags, further ones wait here without being sent.
  // Errors: `refused` if it was not sent until the timeout, or the disk is full; `unknown` if it was sent and the
  // timeout passed, the member stopped, or it skipped the command with a snapshot; `invalid` above bytes_max.
  Result<std::string> write(std::string_view command, Timeout timeout = default_timeout);
  [[nodiscard]] Result<void> write_async(std::string_view command, Callback<std::string> done,
                                         Timeout timeout = default_timeout);

  // Makes these the members, and returns when the change is committed. Open a new member first, with an empty directory
  // and Options::joins. It gets its vote once it has caught up. A removed member refuses all calls. Give every
  // member the new list at its next start. A group of one grows differently: open it again with the longer list.
  // Errors: `refused` if another change is under way, a new member is absent for 30 s, or the new members would have no
  // working majority; `unknown` as for a write; `invalid` for a malformed list, or at a member that lists only itself.
  Result<void> set_members(const Members& members, Timeout timeout = std::chrono::minutes(1));
  [[nodiscard]] Result<void> set_members_async(const Members& members, Callback<void> done,
                                               Timeout timeout = std::chrono::minutes(1));

  // Makes member `id` the leader, or with 0 the most suitable other one, and returns when it leads. Call it at the
  // leader. Writes pause meanwhile, for an election timeout at most.
  // Errors: `refused` if this member does not lead, or the other one does not take over; `unknown` at the timeout.
  Result<void> transfer_leadership(std::uint32_t id = 0, Timeout timeout = default_timeout);
  [[nodiscard]] Result<void> transfer_leadership_async(std::uint32_t id, Callback<void> done,
                                                       Timeout timeout = default_timeout);

  // Returns when this member has a snapshot on disk with all that it had applied at the call.
  // Errors: `refused` at the timeout, which does not end a snapshot that has begun, and if freeze() or save() fails.
  Result<void> snapshot(Timeout timeout = std::chrono::minutes(10));
  [[nodiscard]] Result<void> snapshot_async(Callback<void> done, Timeout timeout = std::chrono::minutes(10));

  // Gives up the entries that a repair waits for. Call it only if a majority is damaged and the log says that no member
  // has them, because acknowledged writes may be lost. Once a majority of the listed members runs, a new group goes on
  // from this member's state, and Command::index jumps past all lost ones. The others resync, also if they return
  // later. Do not call it if a set_members() may be among the lost entries, because two groups could result. Errors:
  // `refused` unless Status::is_repairing, if the remains of the log show such a change, and if nothing is left of a
  // state on disk.
  Result<void> accept_loss();

  // Does not wait for the member's thread.
  [[nodiscard]] Status status() const;

 protected:
  explicit MemberBase(std::shared_ptr<Runner> runner);
  static Result<std::shared_ptr<Runner>> start(const Options& options, Maker maker);
  static Result<Rescued> rescue_state(const Options& options, const std::filesystem::path& to, const Maker& maker);
  Result<void> read_state(const std::function<void(const StateMachine&)>& reader, Timeout timeout,
                          bool is_local = false);
  Result<void> read_state_async(Callback<const StateMachine*> done, Timeout timeout, bool is_local = false);

 private:
  std::shared_ptr<Runner> runner_;
};

template <std::derived_from<StateMachine> Machine>
class Member : public MemberBase {
 public:
  // Opens the port and the directory, loads the newest snapshot, and starts the member. It does not wait for the other
  // members, unless only they can replace a damaged directory; then it waits for up to 30 s.
  // Errors: `invalid`, `unusable` and `damaged`; `failed` if the state machine's constructor throws.
  [[nodiscard]] static Result<Member> open(const Options& options) { return open(options, make_default); }
  // The same with a factory, which can pass arguments to the state machine and give it a directory.
  template <FactoryOf<Machine> Make>
  [[nodiscard]] static Result<Member> open(const Options& options, Make make) {
    Result<std::shared_ptr<Runner>> runner = start(options, maker_of<Machine>(std::move(make)));
    if (!runner) {
      return std::unexpected(std::move(runner.error()));
    }
    return Member(std::move(*runner));
  }

  // For a group that has lost a majority for good: writes the new directory `to` from all that the closed member in
  // Options::directory has, and changes nothing there. Writes that this member lacks are lost, so rescue every
  // survivor, and use the result with the highest term and, among those, the highest index. With `to` as its
  // directory, this member founds a new group once a majority of Options::members runs, the others with empty
  // directories. Command::index jumps past all lost ones. The old members must never run again.
  // Errors: `invalid`; `unusable` if `to` exists or the member is open; `damaged` if nothing is left; `failed`.
  [[nodiscard]] static Result<Rescued> rescue(const Options& options, const std::filesystem::path& to) {
    return rescue(options, to, make_default);
  }
  template <FactoryOf<Machine> Make>
  [[nodiscard]] static Result<Rescued> rescue(const Options& options, const std::filesystem::path& to, Make make) {
    return rescue_state(options, to, maker_of<Machine>(std::move(make)));
  }

  // Calls reader(const Machine&), and returns a copy of its result. The read is linearizable on any member: it sees
  // every write that was answered anywhere before this call. An exception of `reader` is thrown again here.
  // Errors: `refused` if no leader confirmed the read until the timeout, or this member had not applied enough.
  template <std::invocable<const Machine&> Reader>
  auto read(Reader reader, Timeout timeout = default_timeout) {
    return read_typed(reader, timeout, false);
  }
  // The state is valid only while `done` runs.
  [[nodiscard]] Result<void> read_async(Callback<const Machine*> done, Timeout timeout = default_timeout) {
    return read_state_async(untyped(std::move(done)), timeout, false);
  }

  // As read(), but of what this member has applied. It asks no other member, so it also works without a leader. It may
  // be out of date by any time, and after a restart it may see less than it did before.
  template <std::invocable<const Machine&> Reader>
  auto read_local(Reader reader, Timeout timeout = default_timeout) {
    return read_typed(reader, timeout, true);
  }
  [[nodiscard]] Result<void> read_local_async(Callback<const Machine*> done, Timeout timeout = default_timeout) {
    return read_state_async(untyped(std::move(done)), timeout, true);
  }

 private:
  explicit Member(std::shared_ptr<Runner> runner) : MemberBase(std::move(runner)) {}

  template <class Reader>
  auto read_typed(Reader& reader, Timeout timeout, bool is_local) {
    using Value = std::remove_cvref_t<std::invoke_result_t<Reader&, const Machine&>>;
    if constexpr (std::is_void_v<Value>) {
      return read_state([&](const StateMachine& state) { std::invoke(reader, typed(state)); }, timeout, is_local);
    } else {
      std::optional<Value> value;
      const Result<void> done = read_state(
          [&](const StateMachine& state) { value.emplace(std::invoke(reader, typed(state))); }, timeout, is_local);
      return value ? Result<Value>(std::in_place, std::move(*value)) : Result<Value>(std::unexpect, done.error());
    }
  }
  static Callback<const StateMachine*> untyped(Callback<const Machine*> done) {
    if (!done) {
      return nullptr;
    }
    return [done = std::move(done)](Result<const StateMachine*> state) mutable {
      done(state ? Result<const Machine*>(&typed(**state)) : std::unexpected(std::move(state.error())));
    };
  }
  static std::unique_ptr<Machine> make_default() { return std::make_unique<Machine>(); }
  static const Machine& typed(const StateMachine& state) { return static_cast<const Machine&>(state); }
};

}  // namespace quorate::rsm
