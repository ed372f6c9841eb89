#include "simulation/sim/recipes/roles.hpp"

#include <array>
#include <fmt/format.h>
#include <optional>
#include <utility>
#include <vector>

#include "zookeeper/client/recipes/barrier.hpp"
#include "zookeeper/client/recipes/double_barrier.hpp"
#include "zookeeper/client/recipes/locks/election_observer.hpp"
#include "zookeeper/client/recipes/locks/lock.hpp"
#include "zookeeper/client/recipes/locks/semaphore.hpp"
#include "zookeeper/client/recipes/queues/queue_consumer.hpp"
#include "zookeeper/client/recipes/queues/queue_producer.hpp"

namespace quorate::sim {
namespace {

namespace recipes = client::recipes;

enum class RoleGoal : std::uint8_t {
  granted,
  refused,
  given_up,
  lost,
  leader_seen,
  put_in_doubt,
  completed,
  completed_after_loss,
  barrier_passed,
  round_left,
  round_lost,
};
constexpr std::array role_goal_names{"grants",
                                     "tries that were refused",
                                     "waits that were given up",
                                     "grants lost by their deadline",
                                     "leaders observed",
                                     "puts with an unknown outcome",
                                     "items completed",
                                     "items completed after their deadline",
                                     "barriers passed",
                                     "double barriers left",
                                     "members lost inside a double barrier"};

// The base class of clients that alternate between a random pause in think() and an action in act().
class Actor : public Role {
 public:
  Actor(RecipeStage& stage, ClientDriver& driver, unsigned client, Prng prng)
      : stage_(stage), driver_(driver), client_(client), prng_(prng), timers_(*driver.session()) {
    think();
  }

  [[nodiscard]] std::string what_waits() const override { return doing_; }

 protected:
  // Performs one action, and must eventually call think().
  virtual void act() = 0;
  [[nodiscard]] virtual bool has_work() const { return !stage_.is_over; }

  void think() {
    timers_.reset();
    doing_.clear();
    after_ms(1, 1500, [this] {
      if (has_work()) {
        act();
      } else {
        think();
      }
    });
  }
  void after_ms(std::int64_t least, std::int64_t most, client::Task task) {
    timers_.after(zk::Duration(prng_.between(least, most)), std::move(task));
  }
  void does(std::string what) {
    doing_ = std::move(what);
    tell(doing_);
  }
  void tell(std::string_view what) const {
    if (stage_.around.trace.is_on()) {
      stage_.around.trace.event(NodeId{}, "user", fmt::format("client {} {}", client_, what));
    }
  }
  void count(RoleGoal goal) { ++stage_.goals[role_goal_names.at(std::to_underlying(goal))]; }

  // Randomly decides whether the next acquisition blocks. If it blocks, this may also start a timer that calls
  // `give_up`.
  recipes::Blocking draw_patience(std::function<void(const zk::Error&)> give_up) {
    const std::uint64_t choice = stage_.is_impatient ? prng_.below(6) : 2;
    if (choice == 1) {
      const std::int64_t most_ms = prng_.chance(1, 2) ? 5 : 3000;
      after_ms(0, most_ms, [this, give_up = std::move(give_up)] {
        if (!stage_.is_over) {
          count(RoleGoal::given_up);
          give_up({.code = zk::Code::cancelled, .message = "it took too long"});
        }
      });
    }
    return choice == 0 ? recipes::Blocking::no : recipes::Blocking::yes;
  }

  // Checks that `error` is legitimate. A recipe may fail only for faults that end the session or fill a disk (G-5).
  void failed(const zk::Error& error) {
    const zk::Code code = error.code;
    const bool is_expected = code == zk::Code::cancelled || code == zk::Code::lost || session().has_ended();
    if (stage_.around.judges.checks("G-5", unless("refused-request", code == zk::Code::system_error),
                                    unless("unknown-outcome", error.outcome == zk::Outcome::unknown)) &&
        !is_expected) {
      stage_.around.judges.violate("G-5",
                                   fmt::format("client {} {} and fails: {}", client_, doing_, zk::to_string(error)));
    }
    tell("fails: " + zk::to_string(error));
    ++stage_.unanswered;
    think();
  }
  // Returns a completion callback that calls `next` if the operation has succeeded.
  template <class Next>
  auto on_success(Next next) {
    return [this, next](const zk::Result<void>& result) {
      if (result) {
        next();
      } else {
        failed(result.error());
      }
    };
  }
  [[nodiscard]] client::Session& session() const { return timers_.session(); }

  RecipeStage& stage_;
  ClientDriver& driver_;
  unsigned client_;
  Prng prng_;
  client::Scope timers_;

 private:
  std::string doing_;
};

// A client that holds a resource for a while. After losing the resource, it stops working no later than its deadline.
class Holder : public Actor {
 public:
  using Actor::Actor;
  ~Holder() override {
    if (right_) {
      stage_.checker.stops(*right_);
    }
  }

 protected:
  // Releases the resource. It is called when the work has ended and the client no longer counts as a holder.
  virtual void let_go(bool was_lost) = 0;

  recipes::HoldEvents events() {
    return {.on_deadline =
                [this](const recipes::DeadlineTimes& times) {
                  stage_.checker.moved_deadline(*right_, times.stop_at, times.end_at, session().statistics().last_zxid);
                },
            .on_lost = [this](const recipes::HoldLoss& loss) { lose(loss); }};
  }

  void work(const recipes::Hold& hold, std::string resource, bool is_shared, std::uint32_t slots) {
    timers_.reset();
    does(fmt::format("holds {} with fence {}", resource, hold.fence));
    count(RoleGoal::granted);
    ++stage_.answered;
    right_ = stage_.checker.granted({.client = client_,
                                     .resource = std::move(resource),
                                     .znode = hold.path,
                                     .fence = hold.fence,
                                     .is_shared = is_shared,
                                     .slots = slots,
                                     .end_at = hold.deadline.end_at,
                                     .is_unaware = [&driver = driver_] { return !driver.is_paused(); }});
    const bool is_long = prng_.chance(1, 5) && !stage_.is_over;
    is_lost_ = false;
    work_on(is_long ? prng_.below(12) : 0);
  }

 private:
  void work_on(std::uint64_t more) {
    after_ms(0, stage_.is_over ? 20 : 1000, [this, more] {
      if (more == 0 || stage_.is_over) {
        stop();
      } else {
        work_on(more - 1);
      }
    });
  }
  void lose(const recipes::HoldLoss& loss) {
    tell("has lost it: " + loss.message);
    if (loss.reason == zk::Loss::Reason::deadline) {
      count(RoleGoal::lost);
    }
    is_lost_ = true;
    stage_.checker.stops(*right_);
    timers_.at(loss.deadline.end_at, [this] { stop(); });
  }
  void stop() {
    timers_.reset();
    stage_.checker.released(*std::exchange(right_, std::nullopt));
    let_go(is_lost_);
  }

  std::optional<RecipeChecker::RightId> right_;
  bool is_lost_ = false;
};

class Locker final : public Holder {
 public:
  Locker(RoleKind kind, RecipeStage& stage, ClientDriver& driver, unsigned client, Prng prng)
      : Holder(stage, driver, client, prng),
        kind_(kind),
        path_(kind == RoleKind::locker      ? recipe_paths::lock
              : kind == RoleKind::candidate ? recipe_paths::election
                                            : recipe_paths::semaphore) {}

 private:
  void act() override {
    if (!lock_ || prng_.chance(1, 2)) {
      make_lock();
    }
    does("waits for " + path_);
    const recipes::Blocking blocking = draw_patience([this](const zk::Error& error) { lock_->give_up(error); });
    lock_->acquire(blocking, [this](const zk::Result<std::optional<recipes::Hold>>& hold) {
      if (!hold) {
        failed(hold.error());
      } else if (!*hold) {
        count(RoleGoal::refused);
        think();
      } else {
        work(**hold, path_, is_shared_, kind_ == RoleKind::semaphore_user ? semaphore_slots : 0);
      }
    });
  }

  // Creates the lock. Its identifier stays the same across restarts, as a host name would. The recipe replaces the
  // parent znode when the sequence counter reaches `renew_at`. That limit is low here, so that a run reaches it (T-08).
  void make_lock() {
    recipes::LockSettings settings{
        .identifier = fmt::format("client{}", client_), .events = events(), .limits = {.renew_at = 20}};
    if (kind_ == RoleKind::semaphore_user) {
      is_shared_ = true;
      lock_ = std::make_unique<recipes::Semaphore>(session(), path_, semaphore_slots, std::move(settings));
      return;
    }
    const auto kind = static_cast<recipes::LockKind>(kind_ == RoleKind::locker ? prng_.below(3) : 0);
    is_shared_ = kind == recipes::LockKind::reader;
    lock_ = std::make_unique<recipes::Lock>(session(), path_, kind, std::move(settings));
  }

  void let_go(bool /*was_lost*/) override {
    tell("releases " + path_);
    if (prng_.chance(1, 4)) {
      lock_.reset();
    } else {
      lock_->release();
    }
    think();
  }

  RoleKind kind_;
  std::string path_;
  bool is_shared_ = false;
  std::unique_ptr<recipes::Lockable> lock_;
};

class Observer final : public Actor {
 public:
  using Actor::Actor;

  [[nodiscard]] std::string what_waits() const override {
    const bool is_behind = observer_ && present_ != stage_.checker.leader_fence();
    return is_behind ? "has not seen the last change of leader" : "";
  }

 private:
  void act() override {
    observer_.emplace(session(), recipe_paths::election,
                      [this](const zk::Result<std::optional<zk::Contender>>& leader) {
                        if (!leader) {
                          failed(leader.error());
                          return;
                        }
                        present_ = *leader ? (*leader)->fence : 0;
                        tell(fmt::format("sees the leader with fence {}", present_));
                        if (*leader) {
                          count(RoleGoal::leader_seen);
                          stage_.checker.saw_leader((*leader)->path, present_, std::exchange(newest_, present_));
                        }
                      });
  }

  std::int64_t present_ = 0;
  std::int64_t newest_ = 0;
  std::optional<recipes::ElectionObserver> observer_;
};

class Producer final : public Actor {
 public:
  using Actor::Actor;

 private:
  [[nodiscard]] bool has_work() const override { return !stage_.is_over && stage_.checker.queued_items() < 10; }

  void act() override {
    const std::string data = std::to_string(++stage_.last_item);
    does("puts item " + data);
    const auto priority = static_cast<std::uint32_t>(prng_.below(3));
    queue_.put(timers_, data, priority, [this, data](const zk::Result<std::string>& name) {
      if (name || name.error().outcome == zk::Outcome::not_executed) {
        stage_.checker.put_item(data, name.has_value());
      } else {
        count(RoleGoal::put_in_doubt);
      }
      stage_.answered += name ? 1U : 0U;
      if (name) {
        think();
      } else {
        failed(name.error());
      }
    });
  }

  recipes::QueueProducer queue_{recipe_paths::queue};
};

class Consumer final : public Holder {
 public:
  Consumer(RecipeStage& stage, ClientDriver& driver, unsigned client, Prng prng)
      : Holder(stage, driver, client, prng),
        queue_{session(), recipe_paths::queue, prng_.chance(2, 3) ? queue_attempts_max : 0, events(),
               draw_retry_delay()} {}

  [[nodiscard]] std::string what_waits() const override {
    if (stage_.checker.queued_items() > 0) {
      return "has not emptied the queue";
    }
    return is_taking_ ? "" : Holder::what_waits();
  }

 private:
  // Consumers without a delay share the queue with those that have one (T-27).
  [[nodiscard]] recipes::RetryDelay draw_retry_delay() {
    return {.first = zk::Duration(stage_.delays_retries && prng_.chance(2, 3) ? 100 : 0), .longest = zk::Duration(400)};
  }

  [[nodiscard]] bool has_work() const override { return true; }

  void act() override {
    does("waits for an item");
    is_taking_ = true;
    const recipes::Blocking blocking = draw_patience([this](const zk::Error& error) { queue_.give_up(error); });
    queue_.take(blocking, [this](zk::Result<std::optional<recipes::ClaimedItem>> item) {
      is_taking_ = false;
      if (!item || !*item) {
        if (item) {
          think();
        } else {
          failed(item.error());
        }
        return;
      }
      item_ = std::move(**item);
      stage_.checker.took_item(item_.name, item_.data);
      work(item_.claim, item_.name, false, 0);
    });
  }

  void let_go(bool was_lost) override {
    if (!stage_.is_over && prng_.chance(1, 3)) {
      tell("gives back item " + item_.data);
      queue_.release();
      think();
      return;
    }
    does("completes item " + item_.data);
    stage_.checker.completes_item(item_.data, item_.claim.session_id);
    queue_.complete({}, [this, was_lost](const zk::Result<void>& completed) {
      if (completed || completed.error().outcome == zk::Outcome::not_executed) {
        stage_.checker.completed_item(item_.data, item_.claim.session_id, completed.has_value());
      }
      if (!completed) {
        failed(completed.error());
        return;
      }
      count(was_lost ? RoleGoal::completed_after_loss : RoleGoal::completed);
      if (stage_.is_over) {
        act();
      } else {
        think();
      }
    });
  }

  bool is_taking_ = false;
  recipes::ClaimedItem item_;
  recipes::QueueConsumer queue_;
};

class Gatekeeper final : public Actor {
 public:
  using Actor::Actor;

  [[nodiscard]] std::string what_waits() const override {
    return stage_.checker.is_barrier_open() ? Actor::what_waits() : "has not opened the barrier";
  }

 private:
  [[nodiscard]] bool has_work() const override { return !stage_.is_over || !stage_.checker.is_barrier_open(); }

  void act() override {
    const bool closes = !stage_.is_over && prng_.chance(1, 2);
    does(closes ? "closes the barrier" : "opens the barrier");
    (closes ? recipes::close_barrier : recipes::open_barrier)(timers_, recipe_paths::barrier,
                                                              on_success([this] { think(); }));
  }
};

class GateWaiter final : public Actor {
 public:
  using Actor::Actor;

 private:
  void act() override {
    does("waits at the barrier");
    recipes::wait_for_barrier(timers_, recipe_paths::barrier, on_success([this, mark = stage_.checker.barrier_mark()] {
                                stage_.checker.passed_barrier(mark);
                                count(RoleGoal::barrier_passed);
                                ++stage_.answered;
                                think();
                              }));
  }
};

class BarrierMember final : public Actor {
 public:
  BarrierMember(RecipeStage& stage, ClientDriver& driver, unsigned client, Prng prng)
      : Actor(stage, driver, client, prng),
        barrier_(session(), recipe_paths::double_barrier, double_barrier_members,
                 [this](const zk::Error&) { count(RoleGoal::round_lost); }) {}
  ~BarrierMember() override { stage_.entering -= is_entering_ ? 1U : 0U; }

 private:
  void act() override {
    does("waits to enter the double barrier");
    is_entering_ = true;
    ++stage_.entering;
    (void)draw_patience([this](const zk::Error& error) { barrier_.give_up(error); });
    give_up_if_too_few();
    barrier_.enter([this](const zk::Result<void>& entered) {
      is_entering_ = false;
      --stage_.entering;
      if (entered) {
        work();
      } else {
        failed(entered.error());
      }
    });
  }

  // At the end of a run, too few clients may be left for another round. They give up instead of waiting forever.
  void give_up_if_too_few() {
    after_ms(1000, 1000, [this] {
      if (stage_.is_over && stage_.entering < double_barrier_members) {
        barrier_.give_up({.code = zk::Code::cancelled, .message = "nobody else will come"});
      } else {
        give_up_if_too_few();
      }
    });
  }

  void work() {
    timers_.reset();
    does("is inside the double barrier");
    round_ = stage_.checker.entered_round(session().id());
    after_ms(0, 1000, [this] {
      does("waits to leave the double barrier");
      barrier_.leave(on_success([this] {
        stage_.checker.left_round(round_);
        count(RoleGoal::round_left);
        ++stage_.answered;
        if (!stage_.is_over && prng_.chance(1, 2)) {
          act();  // Enter again at once, while others are still leaving (T-18).
        } else {
          think();
        }
      }));
    });
  }

  bool is_entering_ = false;
  std::vector<std::string> round_;
  recipes::DoubleBarrier barrier_;
};

}  // namespace

std::unique_ptr<Role> make_role(RoleKind kind, RecipeStage& stage, ClientDriver& driver, unsigned client, Prng prng) {
  switch (kind) {
    case RoleKind::locker:
    case RoleKind::candidate:
    case RoleKind::semaphore_user:
      return std::make_unique<Locker>(kind, stage, driver, client, prng);
    case RoleKind::observer:
      return std::make_unique<Observer>(stage, driver, client, prng);
    case RoleKind::producer:
      return std::make_unique<Producer>(stage, driver, client, prng);
    case RoleKind::consumer:
      return std::make_unique<Consumer>(stage, driver, client, prng);
    case RoleKind::gatekeeper:
      return std::make_unique<Gatekeeper>(stage, driver, client, prng);
    case RoleKind::gate_waiter:
      return std::make_unique<GateWaiter>(stage, driver, client, prng);
    case RoleKind::member:
      break;
  }
  return std::make_unique<BarrierMember>(stage, driver, client, prng);
}

void list_role_goals(std::map<std::string, std::uint64_t>& goals) {
  for (const char* name : role_goal_names) {
    goals.try_emplace(name, 0);
  }
}

}  // namespace quorate::sim
