#pragma once

// One server of `quorate up`: its process, what was asked of it, and what it says of itself.

#include <optional>
#include <string>

#include "base/ids.hpp"
#include "cli/up/child.hpp"
#include "cli/up/layout.hpp"
#include "cli/up/order.hpp"
#include "cli/up/probe.hpp"
#include "cli/up/table.hpp"

namespace quorate::cli::up {

// What came of an order.
struct Outcome {
  enum class Kind { done, refused, ends };  // ends: it is carried out once the process has ended.
  Kind kind = Kind::done;
  std::string text;
};

class Member {
 public:
  // What the poller reports for it.
  struct Tags {
    net::Tag process;
    net::Tag probe;
  };
  // `layout` outlives it.
  Member(const Layout& layout, Place place, Tags tags, net::Poller& poller);

  Result<void> start();
  Outcome obey(Verb verb, MonoTime now);
  // Stops it cleanly if it runs, and starts it no more.
  void stop(MonoTime now);
  // Ends it now.
  void kill();
  // To be called when its process has ended: says how, and starts it again if that was asked for.
  std::string take_end();
  void take_probe();
  // Whatever time brings: the next question, the end of patience.
  void tick(MonoTime now);
  [[nodiscard]] MonoTime next_tick() const { return next_tick_; }

  [[nodiscard]] const Place& place() const { return place_; }
  [[nodiscard]] bool is_running() const { return child_.has_value(); }
  // It is not running, and nobody asked for that: how a shell would say it ended; 0 otherwise.
  [[nodiscard]] int failure_code() const { return child_ ? 0 : failure_code_; }
  [[nodiscard]] Row row() const;

 private:
  enum class State { running, paused, stopping, killed };

  Outcome start_again();
  Outcome pause(bool pauses);
  std::string words_for(const Ending& ending);
  [[nodiscard]] bool serves() const;  // By its newest answer.
  [[nodiscard]] std::string state_in_words() const;

  const Layout* layout_;
  Place place_;
  Tags tags_;
  net::Poller* poller_;
  net::Address address_;
  std::optional<Child> child_;
  State state_ = State::running;  // Of the process, if there is one.
  bool restarts_ = false;         // As soon as it has ended.
  std::string ended_ = "not started";
  int failure_code_ = 0;
  MonoTime patience_ends_{};  // While stopping.
  MonoTime next_tick_{};
  Probe probe_;
  MonoTime asked_{};
  bool has_served_ = false;         // Since its start.
  std::string answer_;              // To the newest question that is decided; empty: none.
  std::optional<Figures> figures_;  // Out of that answer.
};

}  // namespace quorate::cli::up
