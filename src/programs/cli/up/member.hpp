#pragma once

// One server of `quorate up`: its process, the commands that control it (such as `up kill`), and its reported status.

#include <optional>
#include <string>

#include "programs/cli/up/child.hpp"
#include "programs/cli/up/layout.hpp"
#include "programs/cli/up/order.hpp"
#include "programs/cli/up/probe.hpp"
#include "programs/cli/up/table.hpp"
#include "support/base/ids.hpp"

namespace quorate::cli::up {

// The result of a command such as `up kill`.
struct Outcome {
  enum class Kind {
    done,
    refused,
    ends,   // The command is pending until the process exits.
    again,  // The command is to be repeated shortly. `text` is the refusal if that does not help.
  };
  Kind kind = Kind::done;
  std::string text;
};

class Member {
 public:
  // The poller tags of this server's descriptors.
  struct Tags {
    net::Tag process;
    net::Tag probe;
  };
  // `layout` must outlive this object.
  Member(const Layout& layout, Place place, Tags tags, net::Poller& poller, int switches);

  Result<void> start();
  Outcome obey(Verb verb, MonoTime now);
  // Asks a running server to stop cleanly, and cancels a pending restart.
  void stop(MonoTime now);
  // Kills the server with SIGKILL.
  void kill();
  // Call this when the process has ended. Restarts it if that was requested, and returns a message about what happened.
  std::string take_end();
  void take_probe();
  // Asks the server on the control channel. The answer is 0 if the server is paused or not running, and nullopt if it
  // is too slow.
  [[nodiscard]] std::optional<std::int64_t> ask(server::FaultQuestion::Kind kind, std::int64_t value = 0);
  // Sends the next status probe when it is due, and kills a server that takes too long to stop.
  void tick(MonoTime now);
  [[nodiscard]] MonoTime next_tick() const { return next_tick_; }

  [[nodiscard]] const Place& place() const { return place_; }
  [[nodiscard]] bool is_running() const { return child_.has_value(); }
  [[nodiscard]] bool is_paused() const { return child_ && state_ == State::paused; }
  // Returns the shell-style exit code if the server failed to start or ended unexpectedly, and otherwise 0.
  [[nodiscard]] int failure_code() const { return child_ ? 0 : failure_code_; }
  [[nodiscard]] Row row() const;

 private:
  enum class State { running, paused, stopping, killed };

  Outcome start_again();
  Outcome pause(bool pauses);
  std::string words_for(const Ending& ending);
  [[nodiscard]] bool serves() const;  // Whether the server was serving requests at the latest probe.
  [[nodiscard]] std::string state_in_words() const;

  const Layout* layout_;
  Place place_;
  Tags tags_;
  net::Poller* poller_;
  int switches_;  // See Child::start().
  net::Address address_;
  std::optional<Child> child_;
  State state_ = State::running;  // Valid only while there is a process.
  bool restarts_ = false;         // Restart the process as soon as it has ended.
  std::string ended_ = "not started";
  int failure_code_ = 0;
  MonoTime patience_ends_{};  // When a stopping server is killed.
  MonoTime next_tick_{};
  Probe probe_;
  MonoTime asked_{};
  bool has_served_ = false;         // Whether the server has served requests since its last start.
  std::string answer_;              // The answer to the latest finished probe, or empty.
  std::optional<Figures> figures_;  // Parsed from answer_.
};

}  // namespace quorate::cli::up
