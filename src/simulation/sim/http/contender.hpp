#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "simulation/sim/http/http_stage.hpp"
#include "support/base/json_writer.hpp"

namespace quorate::sim {

// A program that follows docs/http-api.md: it opens a session, sends keep-alives, takes a lock, writes under it and
// releases it. Its process pauses and crashes. Once the run is over, it must get the lock one more time.
//
// A steady contender has no faults of its own, so in a calm run it must be served promptly and never lose its lease. At
// the end of any run, it must keep the lock for longer than its session's timeout.
class Contender {
 public:
  Contender(HttpStage& stage, unsigned number, std::string lock, bool is_steady, Prng prng);

  // Describes what it has yet to do, or returns an empty string once it has closed its last session.
  [[nodiscard]] std::string what_waits() const;

 private:
  using Step = void (Contender::*)();
  using OnAnswer = void (Contender::*)(const HttpAnswer&);

  // Everything that a crash or the end of the session makes the contender forget.
  struct Life {
    std::string token{};
    std::int64_t session = 0;
    std::int64_t timeout_ms = 0;
    MonoTime lease_end{};
    std::string key{};  // Its place in the queue, if it knows of one.
    std::int64_t fence = 0;
    std::optional<RecipeChecker::RightId> right{};
    MonoTime granted_at{};
    MonoTime work_end{};
    bool is_waiting = false;
    bool is_last_hold = false;
    bool is_closing = false;
  };

  void strike();
  void start_again(std::int64_t delay_ms);
  void open();
  void on_opened(const HttpAnswer& answer);
  void keep_alive();
  void on_kept_alive(const HttpAnswer& answer);
  void take_lease(const HttpAnswer& answer);
  void think();
  void acquire();
  void on_acquired(const HttpAnswer& answer);
  void hold(const HttpAnswer& answer);
  void on_acquired_again(const HttpAnswer& answer);
  void work();
  void write();
  void release();
  void on_released(const HttpAnswer& answer);
  void close();
  void on_closed(const HttpAnswer& answer);

  // Adds the session's token to `body`. `next` does not run in a later life.
  void ask(std::string_view route, JsonWriter body, std::int64_t timeout_ms, OnAnswer next);
  // Runs `step` after the delay and after any pause, but not in a later life.
  void later(std::int64_t delay_ms, Step step);
  // Whether nothing in this run can keep the contender from being served promptly.
  [[nodiscard]] bool is_undisturbed() const { return is_steady_ && stage_.around.knobs.is_calm; }
  [[nodiscard]] MonoTime now() const { return stage_.around.scheduler.now(); }
  void does(std::string what);

  HttpStage& stage_;
  const unsigned number_;
  const std::string lock_;
  const bool is_steady_;
  Prng prng_;
  const bool relies_on_waiting_;  // It sends no keep-alives while it asks for the lock (W-304).
  const std::int64_t fault_gap_ms_;
  Life life_;
  std::uint64_t lives_ = 0;
  MonoTime paused_until_{};
  std::string doing_ = "has not started";
  bool has_had_last_hold_ = false;
};

}  // namespace quorate::sim
