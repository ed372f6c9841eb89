#include "simulation/sim/journal/history_roles.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "simulation/sim/journal/history_actor.hpp"
#include "simulation/sim/journal/subtree_roles.hpp"
#include "zookeeper/client/recipes/cache/change_feed.hpp"
#include "zookeeper/history/undo/planner.hpp"
#include "zookeeper/subtree/undo.hpp"

namespace quorate::sim {
namespace {

constexpr const char* shared_top = "/shared";
constexpr const char* own_top = "/own";

class HistoryWriter final : public HistoryActor {
 public:
  using HistoryActor::HistoryActor;

 private:
  void act() override { write_below(shared_top, true); }
};

class PastReader final : public HistoryActor {
 public:
  using HistoryActor::HistoryActor;

 private:
  // Reconstructs a past state by rewinding the current tree. Only the rewinding is under test, so the current tree
  // comes from the reference model instead of a server.
  void act() override {
    const std::int64_t now = stage_.checker.last();
    const std::int64_t past = draw_past();
    read_changes(shared_top, past, now, [this, now, past] {
      history::Subtree subtree = stage_.checker.subtree_at(shared_top, now);
      changes_.rewind(subtree);
      stage_.checker.check_subtree("H-502", subtree, shared_top, past);
      stage_.count(HistoryGoal::past_read);
      pause();
    });
  }
};

class HistoryStranger final : public HistoryActor {
 public:
  using HistoryActor::HistoryActor;

 private:
  void act() override {
    const zk::ChangeQuery query{.recursive = true,
                                .backwards = prng_.chance(1, 2),
                                .with_data = !prng_.chance(1, 4),
                                .from = zk::Position{std::max<std::int64_t>(
                                    prng_.chance(1, 2) ? draw_past() : started_at_ - prng_.between(0, 20), 1)}};
    scope_.changes(shared_top, query, [this](const zk::Result<zk::ChangePage>& page) {
      if (page) {
        stage_.checker.check_stranger(*page, started_at_);
      }
      pause();
    });
  }

  // The last zxid before this process creates any session. The check uses it instead of the arrival zxid that the
  // server computes, so that it also finds errors in that computation.
  const std::int64_t started_at_ = stage_.checker.last();
};

// Writes below /own, and sometimes undoes its writes. Nothing else changes /own, except that the servers delete empty
// containers and expired TTL znodes.
class Undoer final : public HistoryActor, private subtree::Host {
 public:
  using HistoryActor::HistoryActor;

 private:
  void act() override {
    if (!prng_.chance(1, 6)) {
      write_below(own_top, false);
      return;
    }
    // Sync first, so that no earlier write of this session can commit while the undo is being planned.
    scope_.sync("/", [this](const zk::Result<client::Synced>& synced) {
      if (!synced) {
        pause();
        return;
      }
      planned_at_ = stage_.checker.last();
      to_ = draw_past();
      read_changes(own_top, to_, planned_at_, [this] { plan(); });
    });
  }

  void warn(const std::string& /*message*/) override {}

  void plan() {
    undo_.reset();
    plan_ = history::plan_undo(changes_);
    context_.emplace(scope_.session(), static_cast<subtree::Host&>(*this));
    undo_.emplace(*context_, plan_, /*is_forced=*/false);
    undo_->start([this](const zk::Result<void>& undone) {
      if (undone) {
        finish();
      } else {
        give_up(undone.error());
      }
    });
  }

  void give_up(const zk::Error& error) {
    using enum zk::Code;
    const bool is_conflict =
        std::ranges::count(std::array{no_node, node_exists, not_empty, bad_version}, error.code) > 0;
    if (stage_.around.judges.checks(
            "H-504", unless("failed-operation", !is_conflict),
            unless("cleanup-during-undo", stage_.checker.has_cleaned_up(own_top, planned_at_)))) {
      stage_.around.judges.violate("H-504", fmt::format("an undo to zxid {} fails: {}", to_, zk::to_string(error)));
    }
    pause();
  }

  void finish() {
    HistoryChecker& checker = stage_.checker;
    if (undo_->has_written() &&
        !stage_.around.judges.excuses("H-504", unless("counters-not-restored", !undo_->has_restored_counters())) &&
        !stage_.around.judges.excuses("H-504",
                                      unless("cleanup-during-undo", checker.has_cleaned_up(own_top, planned_at_)))) {
      checker.check_subtree("H-504", checker.subtree_at(own_top, checker.last()), own_top, to_);
      stage_.count(HistoryGoal::undone);
    }
    if (undo_->has_restored_counters() && std::ranges::any_of(plan_.writes, &history::UndoAction::raises_counter)) {
      stage_.count(HistoryGoal::counter_raised);
    }
    pause();
  }

  std::int64_t to_ = 0;
  std::int64_t planned_at_ = 0;
  history::UndoPlan plan_;
  std::optional<subtree::Context> context_;
  std::optional<subtree::Undo> undo_;
};

class FeedFollower final : public Role {
 public:
  FeedFollower(HistoryStage& stage, client::Session& session, std::optional<zk::Position>& bookmark, Prng prng)
      : stage_(stage), prng_(prng), scope_(session), bookmark_(bookmark) {
    open();
  }

  [[nodiscard]] std::string what_waits() const override {
    const std::int64_t due = stage_.checker.last_change(shared_top);
    return bookmark_->zxid > due ? "" : fmt::format("follows at zxid {}, and waits for {}", bookmark_->zxid, due);
  }

 private:
  void open() {
    if (!bookmark_) {
      bookmark_ = zk::Position{stage_.checker.last() + 1};
    }
    feed_.emplace(scope_.session(), shared_top, zk::FeedOptions{.from = bookmark_});
    ask();
  }

  void ask() {
    feed_->next([this](const zk::Result<zk::ChangeBatch>& batch) {
      const zk::Duration delay(prng_.chance(1, 30) && !stage_.is_over ? prng_.between(0, 5000) : 1);
      if (batch) {
        take(*batch);
        scope_.after(delay, [this] { ask(); });
        return;
      }
      // The server no longer has the next changes. Skip to the present, as an application would after rereading the
      // tree.
      if (batch.error().code == zk::Code::history_gap) {
        stage_.count(HistoryGoal::feed_gap);
        bookmark_ = zk::Position{stage_.checker.last() + 1};
      }
      scope_.after(delay, [this] { open(); });
    });
  }

  void take(const zk::ChangeBatch& batch) {
    stage_.checker.check_all("H-601", {.path = shared_top, .query = {.recursive = true}}, batch.changes, *bookmark_,
                             batch.next);
    if (stage_.around.judges.checks("H-601") && batch.next.ordinal != 0) {
      stage_.around.judges.violate("H-601", fmt::format("a batch ends within transaction {}", batch.next.zxid));
    }
    bookmark_ = batch.next;
    stage_.count(HistoryGoal::batch);
  }

  HistoryStage& stage_;
  Prng prng_;
  client::Scope scope_;
  std::optional<zk::Position>& bookmark_;
  std::optional<client::recipes::ChangeFeed> feed_;
};

}  // namespace

std::unique_ptr<Role> make_history_role(HistoryRoleKind kind, HistoryStage& stage, client::Session& session,
                                        std::optional<zk::Position>& bookmark, Prng prng) {
  switch (kind) {
    case HistoryRoleKind::writer:
      return std::make_unique<HistoryWriter>(stage, session, prng);
    case HistoryRoleKind::follower:
      return std::make_unique<FeedFollower>(stage, session, bookmark, prng);
    case HistoryRoleKind::past_reader:
      return std::make_unique<PastReader>(stage, session, prng);
    case HistoryRoleKind::stranger:
      return std::make_unique<HistoryStranger>(stage, session, prng);
    case HistoryRoleKind::undoer:
      return std::make_unique<Undoer>(stage, session, prng);
    case HistoryRoleKind::subtree_operator:
      return make_subtree_operator(stage, session, prng);
    case HistoryRoleKind::competitor:
      return make_competitor(stage, session, prng);
  }
  return nullptr;
}

}  // namespace quorate::sim
