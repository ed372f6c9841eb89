#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "simulation/lab/framework/session.hpp"

namespace quorate::lab::compare {

inline constexpr Time heartbeat_interval = ms(50);

// What has been sent and written since a run began.
struct Traffic {
  double messages = 0;  // Excludes heartbeats and their replies, which are sent even when idle.
  double heartbeats = 0;
  double notices = 0;  // The messages that only announce a commit.
  double bytes = 0;    // Excludes heartbeats.
  double disk_writes = 0;

  [[nodiscard]] Traffic since(const Traffic& before) const;
};

// One run with one client, which treats every protocol alike. After the first error, nothing has an effect any more and
// result() reports that error.
class Experiment {
 public:
  // `header` is the header of a scenario.
  Experiment(const std::string& header, std::uint64_t seed);

  void act(const std::string& command);
  void run(Time duration);
  // Waits for a random part of the heartbeat interval, so that the next action is not aligned with the heartbeats.
  void idle();
  // Returns the time that passed. It is an error if the condition does not hold within a minute.
  Time run_until(const std::function<bool()>& condition);
  // Writes one value, and waits until it is acknowledged. While there is no leader or it refuses, the client tries
  // again every millisecond. Returns the time that passed.
  Time write();

  // Returns the leader, or 0 if there is none. For Basic Paxos, returns the running server with the highest id.
  [[nodiscard]] Id coordinator() const;
  // From now on, a protocol without leaders gets the writes at this server.
  void prefer(Id server) { preferred_ = server; }
  // The index up to which a server knows its log to be committed.
  [[nodiscard]] std::int64_t commit_index(Id server) const;
  // Returns a number from Session::facts(), or -1 if the key is missing.
  [[nodiscard]] std::int64_t fact(std::string_view key) const;
  [[nodiscard]] Traffic traffic() const;
  [[nodiscard]] bool has_leaders() const { return protocol_ != "paxos"; }
  // Returns the first error, or an error if an invariant was violated.
  [[nodiscard]] Result<void> result() const;

 private:
  void note(const Result<void>& outcome);

  std::string protocol_;
  std::uint64_t seed_;
  Prng random_;
  std::unique_ptr<Session> session_;
  std::optional<Error> error_;
  Id preferred_ = 0;
  std::uint64_t writes_ = 0;
};

}  // namespace quorate::lab::compare
