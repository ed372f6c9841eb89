#pragma once

#include <cstdint>
#include <string>

#include "simulation/sim/journal/history_stage.hpp"
#include "simulation/sim/recipes/roles.hpp"
#include "zookeeper/client/scope.hpp"

namespace quorate::sim {

// The base class of simulated clients that alternate between a pause and an action, with helpers for its subclasses.
class HistoryActor : public Role {
 public:
  HistoryActor(HistoryStage& stage, client::Session& session, Prng prng) : stage_(stage), prng_(prng), scope_(session) {
    pause();
  }

  [[nodiscard]] std::string what_waits() const override { return is_acting_ ? "waits for an answer" : ""; }

 protected:
  // Performs one action, and must eventually call pause().
  virtual void act() = 0;

  void pause();
  // Returns a completion callback that counts the result and then pauses, whatever the outcome.
  auto then_pause() {
    return [this](const auto& result) {
      ++(result || !result.error().is_transient() ? stage_.answered : stage_.unanswered);
      pause();
    };
  }

  // Makes a random write in the subtree at `top`. Paths are taken from the committed tree, so that most writes succeed.
  void write_below(const std::string& top, bool with_ephemerals);
  // Reads the changes after `zxid` into `changes_`, at least up to the zxid `through`, and calls `done`. If the server
  // lacks some of the changes, pause() is called instead of `done`.
  void read_changes(const std::string& top, std::int64_t zxid, std::int64_t through, client::Task done);
  [[nodiscard]] std::int64_t draw_past();
  [[nodiscard]] std::string draw_data();
  [[nodiscard]] zk::Acl draw_acl();
  [[nodiscard]] const std::string& draw_path(const history::Subtree& subtree);

  HistoryStage& stage_;
  Prng prng_;
  client::Scope scope_;
  history::NetChanges changes_;
  std::int64_t pause_ms_max_ = 400;

 private:
  void read_from(const std::string& top, zk::Position from, std::int64_t through, client::Task done);
  [[nodiscard]] zk::Op draw_create(const std::string& parent, bool with_ephemerals);

  bool is_acting_ = false;
};

}  // namespace quorate::sim
