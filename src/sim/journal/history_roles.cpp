#include "sim/journal/history_roles.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "client/recipes/cache/change_feed.hpp"
#include "history/undo_steps.hpp"
#include "replica/front/auth/digest.hpp"

namespace quorate::sim {
namespace {

constexpr const char* shared_top = "/shared";
constexpr const char* own_top = "/own";

// A loop of pausing and acting, with the steps that several roles share.
class HistoryActor : public Role {
 public:
  HistoryActor(HistoryStage& stage, client::Session& session, Prng prng) : stage_(stage), prng_(prng), scope_(session) {
    pause();
  }

  [[nodiscard]] std::string what_waits() const override { return is_acting_ ? "waits for an answer" : ""; }

 protected:
  // It ends with pause(), sooner or later.
  virtual void act() = 0;

  void pause() {
    is_acting_ = false;
    scope_.after(zk::Duration(prng_.between(1, 400)), [this] {
      is_acting_ = !stage_.is_over;
      if (is_acting_) {
        act();
      }
    });
  }

  // A completion that pauses, whatever the outcome.
  auto then_pause() {
    return [this](const auto& result) {
      ++(result || !result.error().is_transient() ? stage_.answered : stage_.unanswered);
      pause();
    };
  }

  // It looks at the committed tree, so that most writes succeed.
  void write_below(const std::string& top, bool with_ephemerals) {
    const history::Subtree present = stage_.checker.subtree_at(top, stage_.checker.last());
    if (present.empty()) {
      scope_.create(top, "", {}, then_pause());
      return;
    }
    const auto draw_path = [&] {
      return std::next(present.begin(), static_cast<std::ptrdiff_t>(prng_.below(present.size())))->first;
    };
    const std::string path = draw_path();
    const std::uint64_t choice = prng_.below(12);
    if (choice < 2 && path != top) {
      scope_.set_acl(path, draw_acl(), zk::any_version, then_pause());
    } else if (choice == 2 || present.size() > 16) {
      std::vector<zk::Op> removals;
      for (auto each = present.rbegin(); each != present.rend(); ++each) {
        if (history::is_within(each->first, path)) {
          removals.push_back(zk::Op::remove(each->first));
        }
      }
      scope_.multi(removals, then_pause());
    } else if (const zk::Op create = draw_create(path, with_ephemerals); choice < 7) {
      scope_.create(create.path, create.data, create.options, then_pause());
    } else if (choice < 9) {
      scope_.set(path, draw_data(), zk::any_version, then_pause());
    } else {
      const std::string other = draw_path();
      const std::array last{zk::Op::set(other, draw_data()), zk::Op::remove(other),
                            zk::Op::raise_counter(other, static_cast<std::int32_t>(prng_.between(0, 100)))};
      scope_.multi({zk::Op::set(path, draw_data()), zk::Op::create(path + "/m"), last.at(choice - 9)}, then_pause());
    }
  }

  // Reads the changes after `zxid` into `changes_`, up to `through` at least. It pauses instead if the server lacks
  // some.
  void read_changes(const std::string& top, std::int64_t zxid, std::int64_t through, client::Task done) {
    changes_ = history::NetChanges();
    read_from(top, zk::Position{zxid + 1}, through, std::move(done));
  }
  [[nodiscard]] std::int64_t draw_past() {
    const std::int64_t distance_max = prng_.chance(1, 4) ? 400 : 40;
    return std::max<std::int64_t>(stage_.checker.last() - prng_.between(0, distance_max), 0);
  }

  HistoryStage& stage_;
  Prng prng_;
  client::Scope scope_;
  history::NetChanges changes_;

 private:
  void read_from(const std::string& top, zk::Position from, std::int64_t through, client::Task done) {
    const zk::ChangeQuery query{.recursive = true,
                                .with_data = true,
                                .from = from,
                                .max_bytes = static_cast<std::int32_t>(prng_.between(1, 20'000))};
    scope_.changes(top, query, [this, top, through, done = std::move(done)](zk::Result<zk::ChangePage> page) mutable {
      using enum zk::ChangePage::State;
      if (!page || page->state == not_kept || (page->state == at_end && page->next.zxid <= through)) {
        pause();
        return;
      }
      for (zk::Change& change : page->changes) {
        changes_.add(std::move(change));
      }
      page->state == at_end ? done() : read_from(top, page->next, through, std::move(done));
    });
  }

  [[nodiscard]] std::string draw_data() { return std::to_string(prng_.below(1'000'000)); }

  [[nodiscard]] zk::Acl draw_acl() {
    static const zk::AclEntry tenant{.scheme = "digest", .id = replica::digest_id(tenant_secret, "SHA1")};
    const std::array<zk::Acl, 4> acls{{{zk::AclEntry{}},
                                       {tenant},
                                       {tenant, {.permissions = zk::permission::read}},
                                       {{.scheme = "digest", .id = "other:aGFzaA=="}}}};
    return acls.at(prng_.below(acls.size()));
  }

  [[nodiscard]] zk::Op draw_create(const std::string& parent, bool with_ephemerals) {
    using enum zk::CreateMode;
    constexpr std::array modes{persistent,     persistent, persistent_sequential, container,
                               persistent_ttl, ephemeral,  ephemeral_sequential};
    zk::CreateOptions options{.mode = modes.at(prng_.below(with_ephemerals ? 7 : 5))};
    options.acl = prng_.chance(1, 4) ? draw_acl() : zk::Acl();
    options.ttl = zk::Duration(options.mode == persistent_ttl ? prng_.between(500, 3000) : 0);
    options.null_data = prng_.chance(1, 8);
    const std::string path = parent + std::array{"/a", "/b", "/c"}.at(prng_.below(3));
    return zk::Op::create(path, draw_data(), options);
  }

  bool is_acting_ = false;
};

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
  // The live tree comes from the model: only the way back is under test.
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

// Only it writes to its subtree, apart from the servers' cleanup.
class Undoer final : public HistoryActor {
 public:
  using HistoryActor::HistoryActor;

 private:
  void act() override {
    if (!prng_.chance(1, 6)) {
      write_below(own_top, false);
      return;
    }
    // After the sync, no earlier write of this session is still on its way.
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

  void plan() {
    const auto request_bytes = static_cast<std::size_t>(prng_.between(1000, 4000));
    steps_ = history::undo_steps(history::plan_undo(changes_), {.request_bytes_max = request_bytes});
    send(0);
  }

  void send(std::size_t step) {
    if (step == steps_.size()) {
      finish();
      return;
    }
    const auto go_on = [this, step](const auto& result) { result ? send(step + 1) : give_up(result.error()); };
    const history::UndoStep& next = steps_[step];
    if (next.operations.empty()) {
      scope_.set_acl(next.path, next.acl, next.aversion, go_on);
    } else {
      scope_.multi(next.operations, go_on);
    }
  }

  void give_up(const zk::Error& error) {
    using enum zk::Code;
    const bool is_conflict =
        std::ranges::count(std::array{no_node, node_exists, not_empty, bad_version}, error.code) > 0;
    if (is_conflict && !stage_.checker.has_cleaned_up(own_top, planned_at_)) {
      stage_.around.judges.violate("H-504", fmt::format("an undo to zxid {} fails: {}", to_, zk::to_string(error)));
    }
    pause();
  }

  void finish() {
    HistoryChecker& checker = stage_.checker;
    if (!steps_.empty() && !checker.has_cleaned_up(own_top, planned_at_)) {
      checker.check_subtree("H-504", checker.subtree_at(own_top, checker.last()), own_top, to_);
      stage_.count(HistoryGoal::undone);
    }
    if (history::raises_counters(steps_)) {
      stage_.count(HistoryGoal::counter_raised);
    }
    pause();
  }

  std::int64_t to_ = 0;
  std::int64_t planned_at_ = 0;
  std::vector<history::UndoStep> steps_;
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
      if (batch.error().code == zk::Code::history_gap) {  // As a user would, it reads the tree and starts from there.
        stage_.count(HistoryGoal::feed_gap);
        bookmark_ = zk::Position{stage_.checker.last() + 1};
      }
      scope_.after(delay, [this] { open(); });
    });
  }

  void take(const zk::ChangeBatch& batch) {
    stage_.checker.check_all("H-601", {.path = shared_top, .query = {.recursive = true}}, batch.changes, *bookmark_,
                             batch.next);
    if (batch.next.ordinal != 0) {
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
    case HistoryRoleKind::undoer:
      return std::make_unique<Undoer>(stage, session, prng);
  }
  return nullptr;
}

}  // namespace quorate::sim
