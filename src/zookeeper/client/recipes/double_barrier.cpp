#include "zookeeper/client/recipes/double_barrier.hpp"

#include <algorithm>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/client/recipes/common/removal.hpp"
#include "zookeeper/client/recipes/common/znode_names.hpp"

namespace quorate::client::recipes {
namespace {

constexpr std::string_view ready_name = "ready";

std::vector<std::string> sorted_barrier_members(const zk::Children& listed) {
  std::vector<std::string> names = listed.names;
  std::erase(names, ready_name);
  std::ranges::sort(names);
  return names;
}

}  // namespace

DoubleBarrier::DoubleBarrier(Session& session, std::string path, std::uint32_t members,
                             std::function<void(const zk::Error&)> on_lost)
    : path_(std::move(path)),
      ready_(child_path(path_, ready_name)),
      members_(members),
      on_lost_(std::move(on_lost)),
      ownership_(session,
                 [this](zk::Loss::Reason, const std::string& message) {
                   phase_ = Phase::lost;
                   if (const auto report = on_lost_) {
                     report({.code = zk::Code::lost, .message = path_ + ": no longer a member: " + message});
                   }
                 }),
      scope_(session) {}

void DoubleBarrier::enter(zk::Callback<void> done) {
  if (phase_ != Phase::outside) {
    done(zk::error(zk::Code::invalid_state, path_ + ": this member has entered and not left"));
  } else if (members_ == 0) {
    done(zk::error(zk::Code::bad_arguments, path_ + ": a double barrier needs at least one member"));
  } else if (const zk::Result<void> checked = check_recipe_path(path_); !checked) {
    done(checked);
  } else {
    done_ = std::move(done);
    start();
  }
}

void DoubleBarrier::leave(zk::Callback<void> done) {
  if (phase_ != Phase::inside && phase_ != Phase::lost) {
    done(zk::error(zk::Code::invalid_state, path_ + ": this member has not entered, or is leaving already"));
    return;
  }
  done_ = std::move(done);
  if (phase_ == Phase::lost) {
    finish(zk::error(zk::Code::lost, path_ + ": this member's znode or session is gone"));
    return;
  }
  phase_ = Phase::leaving;
  tries_ = 0;
  ownership_.stop();
  look();
}

void DoubleBarrier::give_up(const zk::Error& error) {
  if (done_) {
    finish(std::unexpected(error));
  }
}

// Each attempt draws a new name, so a znode from an earlier session is never mistaken for ours (T-05).
void DoubleBarrier::start() {
  withdraw();
  phase_ = Phase::entering;
  tries_ = 0;
  Retrier(scope_).session_id([this](const zk::Result<std::int64_t>& id) {
    if (!id) {
      finish(std::unexpected(id.error()));
      return;
    }
    session_id_ = *id;
    name_ = draw_uuid(scope_.session().prng());
    look();
  });
}

void DoubleBarrier::look() {
  scope_.reset();
  if (phase_ == Phase::entering) {
    look_to_enter();
  } else {
    look_to_leave();
  }
}

// After every write, the next step is decided from a fresh listing. That also handles conflicts and lost replies (T-02,
// T-12).
void DoubleBarrier::write(std::vector<zk::Op> operations) {
  scope_.reset();
  calls().multi(std::move(operations), [this](const zk::Result<std::vector<zk::OpResult>>& result) {
    const zk::Code code = result ? zk::Code::ok : result.error().code;
    if (result || code == zk::Code::no_node || code == zk::Code::node_exists || code == zk::Code::bad_version) {
      look();
    } else if (is_in_doubt(result.error())) {
      scope_.retry(tries_++, [this] {
        calls().sync([this](const zk::Result<Synced>& synced) {
          if (synced) {
            look();
          } else {
            fail(synced.error());
          }
        });
      });
    } else {
      fail(result.error());
    }
  });
}

void DoubleBarrier::look_to_enter() {
  calls().watch_children(
      path_, [this](const zk::Event&) { look(); },
      [this](const zk::Result<zk::Children>& listed) {
        if (listed) {
          examine_to_enter(*listed);
        } else {
          fail(listed.error());
        }
      });
}

void DoubleBarrier::examine_to_enter(const zk::Children& listed) {
  const std::vector<std::string> members = sorted_barrier_members(listed);
  const bool is_ready = members.size() < listed.names.size();
  const std::string own = child_path(path_, name_);
  const std::int32_t version = listed.stat.version;
  if (std::ranges::binary_search(members, name_)) {
    if (!is_ready && members.size() >= members_) {
      write({zk::Op::check(own), zk::Op::set(path_, "", version), zk::Op::create(ready_, "", {.acl = recipe_acl()})});
    } else {
      wait_for_ready();
    }
  } else if (listed.names.empty() && listed.stat.czxid == 0 && path_ != "/") {
    scope_.reset();
    calls().ensure_path(path_, zk::CreateMode::persistent, [this](const zk::Result<void>& made) {
      if (made) {
        look();
      } else {
        fail(made.error());
      }
    });
  } else if (!is_ready) {
    write({zk::Op::check(path_, version),
           zk::Op::create(own, "", {.mode = zk::CreateMode::ephemeral, .acl = recipe_acl()})});
  } else if (members.empty()) {
    write({zk::Op::check(path_, version), zk::Op::remove(ready_)});  // The last round's members died.
  }
  // Otherwise an earlier round is under way, and the watch reports each of its steps.
}

// `ready` is not deleted while this member's znode exists, so the member cannot miss it (T-10).
void DoubleBarrier::wait_for_ready() {
  scope_.reset();
  ownership_.stop();
  const auto again = [this](const zk::Event&) { look(); };
  calls().watch_exists(child_path(path_, name_), again, [this, again](const zk::Result<std::optional<zk::Stat>>& own) {
    if (!own || !*own) {
      if (own) {
        look();
      } else {
        fail(own.error());
      }
      return;
    }
    calls().watch_exists(ready_, again, [this](const zk::Result<std::optional<zk::Stat>>& ready) {
      if (!ready) {
        fail(ready.error());
      } else if (*ready) {
        entered((*ready)->czxid);
      }
    });
  });
}

void DoubleBarrier::entered(std::int64_t round) {
  round_ = round;
  ownership_.confirm({child_path(path_, name_)}, session_id_, [this](const zk::Result<std::int64_t>& owned) {
    if (owned) {
      phase_ = Phase::inside;
      std::exchange(done_, {})({});
    } else {
      if (owned.error().code == zk::Code::no_node) {
        look();
      } else {
        fail(owned.error());
      }
    }
  });
  scope_.reset();
}

// Lists the members and then checks `ready`. If it still has this round's czxid, all listed members belong to this
// round.
void DoubleBarrier::look_to_leave() {
  calls().children(path_, [this](zk::Result<zk::Children> listed) {
    if (!listed) {
      fail(listed.error());
      return;
    }
    calls().exists(ready_, [this, listed = std::move(*listed)](const zk::Result<std::optional<zk::Stat>>& ready) {
      if (!ready) {
        fail(ready.error());
      } else if (*ready && (*ready)->czxid == round_) {
        examine_to_leave(listed);
      } else if (std::ranges::find(listed.names, name_) != listed.names.end()) {
        write({zk::Op::remove(child_path(path_, name_))});
      } else {
        name_.clear();
        finish({});
      }
    });
  });
}

void DoubleBarrier::examine_to_leave(const zk::Children& listed) {
  const std::vector<std::string> members = sorted_barrier_members(listed);
  if (members.empty()) {
    write({zk::Op::check(path_, listed.stat.version), zk::Op::remove(ready_)});
  } else if (members.front() == name_ && members.size() > 1) {
    wait_for_member(members.back());
  } else if (std::ranges::binary_search(members, name_)) {
    write({zk::Op::remove(child_path(path_, name_))});
  } else {
    wait_for_member(members.front());
  }
}

void DoubleBarrier::wait_for_member(const std::string& name) {
  calls().watch_exists(
      child_path(path_, name), [this](const zk::Event&) { look(); },
      [this](const zk::Result<std::optional<zk::Stat>>& found) {
        if (!found) {
          fail(found.error());
        } else if (!*found) {
          look();
        }
      });
}

void DoubleBarrier::fail(const zk::Error& error) {
  if (phase_ == Phase::entering && can_start_again(scope_.session(), error)) {
    start();
  } else {
    finish(std::unexpected(error));
  }
}

void DoubleBarrier::finish(zk::Result<void> result) {
  withdraw();
  std::exchange(done_, {})(std::move(result));
}

void DoubleBarrier::withdraw() {
  scope_.reset();
  ownership_.stop();
  phase_ = Phase::outside;
  if (!name_.empty()) {
    const std::string name = std::exchange(name_, {});
    remove_in_background(
        scope_.session(),
        {.session_id = session_id_, .paths = {child_path(path_, name)}, .find = find_by_prefix(path_, name)});
  }
}

}  // namespace quorate::client::recipes
