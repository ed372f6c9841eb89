#include <quorate/transaction.hpp>
#include <utility>

#include "zookeeper/client/public/hosting.hpp"
#include "zookeeper/client/recipes/two_phase_commit.hpp"

namespace quorate::zk {

Transaction::Transaction(const Client& client, std::string path)
    : runtime_(client::Runtime::of(client)), path_(std::move(path)) {}

Result<void> Transaction::begin(const std::vector<std::string>& participants, Duration timeout) const {
  return client::run_once<void, client::recipes::TwoPhaseCommit>(
      *runtime_, timeout, [&](auto& commit, const auto& finish) { commit.begin(participants, finish); }, path_);
}

Result<void> Transaction::vote(const std::string& participant, Decision vote, Duration timeout) const {
  return client::run_once<void, client::recipes::TwoPhaseCommit>(
      *runtime_, timeout, [&](auto& commit, const auto& finish) { commit.vote(participant, vote, finish); }, path_);
}

Result<Decision> Transaction::wait(Duration timeout) const {
  return client::run_once<Decision, client::recipes::TwoPhaseCommit>(
      *runtime_, timeout, [](auto& commit, const auto& finish) { commit.wait(finish); }, path_);
}

Result<Decision> Transaction::abort(Duration timeout) const {
  return client::run_once<Decision, client::recipes::TwoPhaseCommit>(
      *runtime_, timeout, [](auto& commit, const auto& finish) { commit.abort(finish); }, path_);
}

Result<void> Transaction::remove(Duration timeout) const {
  return client::run_once<void, client::recipes::TwoPhaseCommit>(
      *runtime_, timeout, [](auto& commit, const auto& finish) { commit.remove(finish); }, path_);
}

}  // namespace quorate::zk
