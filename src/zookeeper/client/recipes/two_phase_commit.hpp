#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <quorate/transaction.hpp>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::Transaction. It runs one operation at a time. The transaction's znode holds the
// decision, and each participant's vote is in a child. Every write is conditional on version 0, so there is only one
// decision. After a lost reply, a write can safely be repeated, and reading the znode shows its result (T-12).
class TwoPhaseCommit {
 public:
  static constexpr std::size_t participants_max = 1000;

  TwoPhaseCommit(Session& session, std::string path);

  void begin(std::vector<std::string> participants, zk::Callback<void> done);
  void vote(const std::string& participant, zk::Decision vote, zk::Callback<void> done);
  void wait(zk::Callback<zk::Decision> done);
  void abort(zk::Callback<zk::Decision> done);
  void remove(zk::Callback<void> done);

 private:
  struct Tally {
    std::optional<zk::Decision> decision;
    std::vector<std::string> participants;
  };
  using Step = void (TwoPhaseCommit::*)();

  void start(zk::Callback<zk::Decision> done, Step step);
  void create();
  void recognize();
  void write_once();
  void read_written();
  void read(void (TwoPhaseCommit::*then)(const Tally&), Step again);
  void decide(zk::Decision decision);
  void decide_abort();
  void abort_undecided(const Tally& tally);
  void follow();
  void count_votes(const Tally& tally);
  void read_vote(const std::string& path);
  void erase();
  void erase_decided(const Tally& tally);
  void on_error(const zk::Error& error, Step again);
  void finish(zk::Result<zk::Decision> result);

  std::string path_;
  std::vector<std::string> participants_;
  // The random data of the undecided transaction. It distinguishes our create from another client's.
  std::string marker_;
  std::string target_;  // write_once() writes wanted_ to this znode.
  zk::Decision wanted_ = zk::Decision::abort;
  bool may_have_created_ = false;
  std::size_t missing_votes_ = 0;
  std::map<std::string, Handle> vote_watches_;
  zk::Callback<zk::Decision> done_;
  Retrying scope_;
};

}  // namespace quorate::client::recipes
