#include "zookeeper/client/recipes/two_phase_commit.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"

namespace quorate::client::recipes {
namespace {

constexpr std::string_view undecided_prefix = "undecided ";

std::string_view decision_text(zk::Decision decision) {
  return decision == zk::Decision::commit ? "commit" : "abort";
}

std::optional<zk::Decision> decision_in(std::string_view text) {
  for (const zk::Decision decision : {zk::Decision::commit, zk::Decision::abort}) {
    if (text == decision_text(decision)) {
      return decision;
    }
  }
  return std::nullopt;
}

zk::Callback<zk::Decision> without_decision(zk::Callback<void> done) {
  return [done = std::move(done)](const zk::Result<zk::Decision>& result) mutable {
    done(result ? zk::Result<void>() : std::unexpected(result.error()));
  };
}

bool is_participant_name(const std::string& name) {
  return !name.empty() && !name.contains('/');
}

}  // namespace

TwoPhaseCommit::TwoPhaseCommit(Session& session, std::string path) : path_(std::move(path)), scope_(session) {}

void TwoPhaseCommit::begin(std::vector<std::string> participants, zk::Callback<void> done) {
  participants_ = std::move(participants);
  marker_ = std::string(undecided_prefix) + std::to_string(scope_.session().prng().next_u64());
  start(without_decision(std::move(done)), &TwoPhaseCommit::create);
}

void TwoPhaseCommit::vote(const std::string& participant, zk::Decision vote, zk::Callback<void> done) {
  target_ = child_path(path_, participant);
  wanted_ = vote;
  auto judge = [target = target_, vote, done = std::move(done)](const zk::Result<zk::Decision>& stored) mutable {
    if (stored && *stored != vote) {
      done(zk::error(zk::Code::invalid_state, target + ": the participant has already voted the other way"));
    } else {
      without_decision(std::move(done))(stored);
    }
  };
  start(std::move(judge), &TwoPhaseCommit::write_once);
}

void TwoPhaseCommit::wait(zk::Callback<zk::Decision> done) {
  start(std::move(done), &TwoPhaseCommit::follow);
}

void TwoPhaseCommit::abort(zk::Callback<zk::Decision> done) {
  start(std::move(done), &TwoPhaseCommit::decide_abort);
}

void TwoPhaseCommit::remove(zk::Callback<void> done) {
  auto judge = [done = std::move(done)](const zk::Result<zk::Decision>& result) mutable {
    done(result || result.error().code == zk::Code::no_node ? zk::Result<void>() : std::unexpected(result.error()));
  };
  start(std::move(judge), &TwoPhaseCommit::erase);
}

void TwoPhaseCommit::start(zk::Callback<zk::Decision> done, Step step) {
  done_ = std::move(done);
  scope_.reset();
  scope_.succeeded();
  scope_.after(zk::Duration(0), [this, step] { (this->*step)(); });
}

void TwoPhaseCommit::create() {
  const std::set<std::string> names(participants_.begin(), participants_.end());
  if (names.empty() || names.size() > participants_max || names.size() != participants_.size() ||
      !std::ranges::all_of(names, is_participant_name)) {
    finish(zk::error(zk::Code::bad_arguments, path_ + ": a transaction needs 1 to 1,000 different names without '/'"));
    return;
  }
  std::vector<zk::Op> operations{zk::Op::create(path_, marker_, {.acl = recipe_acl()})};
  for (const std::string& name : names) {
    operations.push_back(zk::Op::create(child_path(path_, name), "", {.acl = recipe_acl()}));
  }
  scope_.multi(operations, [this](const zk::Result<std::vector<zk::OpResult>>& created) {
    if (created) {
      finish(zk::Decision{});
    } else if (created.error().code == zk::Code::node_exists) {
      recognize();
    } else if (created.error().code == zk::Code::no_node) {
      scope_.ensure_path(path_above(path_), zk::CreateMode::persistent, [this](const zk::Result<void>& made) {
        if (made) {
          create();
        } else {
          on_error(made.error(), &TwoPhaseCommit::create);
        }
      });
    } else {
      may_have_created_ = may_have_created_ || created.error().outcome == zk::Outcome::unknown;
      on_error(created.error(), &TwoPhaseCommit::create);
    }
  });
}

// Checks whether node_exists was caused by our own earlier create, whose reply was lost.
void TwoPhaseCommit::recognize() {
  scope_.get(path_, [this](const zk::Result<zk::Data>& data) {
    if (!data) {
      on_error(data.error(), &TwoPhaseCommit::recognize);
    } else if (data->bytes == marker_) {
      finish(zk::Decision{});
    } else {
      const bool is_unknown = may_have_created_ && data->stat.version > 0;  // The decision has replaced the marker.
      finish(zk::error(zk::Code::node_exists, path_ + ": the transaction exists already",
                       is_unknown ? zk::Outcome::unknown : zk::Outcome::not_executed));
    }
  });
}

void TwoPhaseCommit::write_once() {
  scope_.reset();
  scope_.set(target_, decision_text(wanted_), 0, [this](const zk::Result<zk::Stat>& set) {
    if (set) {
      finish(wanted_);
    } else if (set.error().code == zk::Code::bad_version) {
      read_written();
    } else {
      on_error(set.error(), &TwoPhaseCommit::write_once);
    }
  });
}

void TwoPhaseCommit::read_written() {
  scope_.get(target_, [this](const zk::Result<zk::Data>& data) {
    if (!data) {
      on_error(data.error(), &TwoPhaseCommit::write_once);
    } else if (const std::optional<zk::Decision> stored = decision_in(data->bytes)) {
      finish(*stored);
    } else {
      finish(zk::error(zk::Code::bad_data, target_ + ": it holds neither \"commit\" nor \"abort\""));
    }
  });
}

void TwoPhaseCommit::read(void (TwoPhaseCommit::*then)(const Tally&), Step again) {
  scope_.reset();
  // Sync first, because a lagging server might not have the transaction yet (T-11).
  scope_.sync(path_, [this, again](const zk::Result<Synced>& synced) {
    if (!synced) {
      on_error(synced.error(), again);
    }
  });
  const auto on_event = [this, again](const zk::Event&) { (this->*again)(); };
  scope_.watch_data(path_, on_event, [this, then, again](const zk::Result<zk::Data>& data) {
    if (!data) {
      on_error(data.error(), again);
      return;
    }
    const std::optional<zk::Decision> decision = decision_in(data->bytes);
    if (!decision && !(data->bytes.starts_with(undecided_prefix) && data->stat.num_children > 0)) {
      finish(zk::error(zk::Code::bad_data, path_ + ": it is not a transaction"));
      return;
    }
    scope_.children(path_, [this, then, again, decision](zk::Result<zk::Children> children) {
      if (children) {
        (this->*then)({decision, std::move(children->names)});
      } else {
        on_error(children.error(), again);
      }
    });
  });
}

void TwoPhaseCommit::decide(zk::Decision decision) {
  target_ = path_;
  wanted_ = decision;
  write_once();
}

void TwoPhaseCommit::decide_abort() {
  read(&TwoPhaseCommit::abort_undecided, &TwoPhaseCommit::decide_abort);
}

void TwoPhaseCommit::abort_undecided(const Tally& tally) {
  if (tally.decision) {
    finish(*tally.decision);
  } else {
    decide(zk::Decision::abort);
  }
}

void TwoPhaseCommit::follow() {
  read(&TwoPhaseCommit::count_votes, &TwoPhaseCommit::follow);
}

void TwoPhaseCommit::count_votes(const Tally& tally) {
  if (tally.decision) {
    finish(*tally.decision);
    return;
  }
  missing_votes_ = tally.participants.size();
  for (const std::string& name : tally.participants) {
    read_vote(child_path(path_, name));
  }
}

void TwoPhaseCommit::read_vote(const std::string& path) {
  const Handle watch = scope_.watch_data(
      path, [this, path](const zk::Event&) { read_vote(path); },
      [this, path](const zk::Result<zk::Data>& data) {
        if (!data) {
          on_error(data.error(), &TwoPhaseCommit::follow);
        } else if (const std::optional<zk::Decision> vote = decision_in(data->bytes)) {
          scope_.cancel(vote_watches_[path]);  // Each vote counts once.
          if (*vote == zk::Decision::abort || --missing_votes_ == 0) {
            decide(*vote);
          }
        }
      });
  vote_watches_[path] = watch;
}

void TwoPhaseCommit::erase() {
  read(&TwoPhaseCommit::erase_decided, &TwoPhaseCommit::erase);
}

void TwoPhaseCommit::erase_decided(const Tally& tally) {
  if (!tally.decision) {
    finish(zk::error(zk::Code::invalid_state, path_ + ": the transaction is undecided; wait for it or abort it first"));
    return;
  }
  std::vector<zk::Op> operations;
  operations.reserve(tally.participants.size() + 1);
  for (const std::string& name : tally.participants) {
    operations.push_back(zk::Op::remove(child_path(path_, name)));
  }
  operations.push_back(zk::Op::remove(path_));
  scope_.reset();
  scope_.multi(operations, [this](const zk::Result<std::vector<zk::OpResult>>& removed) {
    if (removed) {
      finish(zk::Decision{});
    } else {
      on_error(removed.error(), &TwoPhaseCommit::erase);
    }
  });
}

void TwoPhaseCommit::on_error(const zk::Error& error, Step again) {
  scope_.reset();
  if (!scope_.repeats(error, [this, again] { (this->*again)(); })) {
    finish(std::unexpected(error));
  }
}

void TwoPhaseCommit::finish(zk::Result<zk::Decision> result) {
  scope_.reset();
  std::exchange(done_, {})(std::move(result));
}

}  // namespace quorate::client::recipes
