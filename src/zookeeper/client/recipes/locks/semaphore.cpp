#include "zookeeper/client/recipes/locks/semaphore.hpp"

#include <algorithm>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/client/recipes/common/removal.hpp"

namespace quorate::client::recipes {
namespace {

// Returns the number of one of our leases, or INT64_MAX if it is negative or has more than ten digits.
std::int64_t lease_number(std::string_view name) {
  const std::optional<std::int64_t> number = sequence_number(name);
  return number && name.substr(0, name.size() - sequence_digits).ends_with("lease-") ? *number : INT64_MAX;
}

}  // namespace

Semaphore::Semaphore(Session& session, const std::string& path, std::uint32_t slots, LockSettings settings)
    : Lockable(session, path, std::move(settings.events)),
      leases_(child_path(path, "leases")),
      slots_(slots),
      identifier_(std::move(settings.identifier)),
      limits_(settings.limits),
      mutex_(session, child_path(path, "locks"), LockKind::mutex, identifier_, limits_),
      scope_(session) {}

zk::Result<void> Semaphore::check_arguments() const {
  if (slots_ == 0) {
    return zk::error(zk::Code::bad_arguments, path() + ": a semaphore needs at least one slot");
  }
  return check_recipe_path(path());
}

void Semaphore::contend() {
  remove_lease({});
  tries_ = 0;
  if (blocking() == Blocking::no) {
    // Another contender may hold the mutex only briefly, so even a non-blocking attempt waits for it while a slot is
    // free.
    Retrier(scope_).sync([this](const zk::Result<Synced>& synced) {
      if (synced) {
        refuse_when_full();
      } else {
        fail(synced.error());
      }
    });
  }
  mutex_.join(Blocking::yes, [this](const zk::Result<bool>& is_first) {
    if (!is_first) {
      refuse(std::unexpected(is_first.error()));
      return;
    }
    scope_.reset();
    session_id_ = mutex_.session_id();
    create_lease();
  });
}

void Semaphore::refuse_when_full() {
  scope_.reset();
  Retrier(scope_).watch_children(
      leases_, [this](const zk::Event&) { refuse_when_full(); },
      [this](const zk::Result<zk::Children>& listed) {
        if (!listed) {
          fail(listed.error());
        } else if (listed->names.size() >= slots_) {
          refuse(std::nullopt);
        }
      });
}

// `done` runs once the lease is deleted or, if there is no lease yet, once the mutex's znodes are deleted.
void Semaphore::withdraw(zk::Callback<void> done) {
  if (prefix_.empty()) {
    scope_.reset();
    mutex_.withdraw(std::move(done));
  } else {
    mutex_.withdraw({});
    remove_lease(std::move(done));
  }
}

void Semaphore::create_lease() {
  has_asked_width_ = false;
  prefix_ = "_c_" + draw_uuid(session().prng()) + "-lease-";
  calls().multi({zk::Op::create(child_path(leases_, prefix_), identifier_,
                                {.mode = zk::CreateMode::ephemeral_sequential, .acl = recipe_acl()})},
                [this](const auto& result) { created(result); });
}

void Semaphore::created(const zk::Result<std::vector<zk::OpResult>>& result) {
  if (result) {
    lease_ = result->front().path;
    look();
  } else if (is_in_doubt(result.error())) {  // The lease may have been created, so look for it (T-02).
    scope_.retry(tries_++, [this] {
      calls().sync([this](const zk::Result<Synced>& synced) {
        if (synced) {
          look();
        } else {
          fail(synced.error());
        }
      });
    });
  } else if (result.error().code == zk::Code::no_node) {
    calls().ensure_path(leases_, zk::CreateMode::container, [this](const zk::Result<void>& made) {
      if (made) {
        create_lease();
      } else {
        fail(made.error());
      }
    });
  } else {
    fail(result.error());
  }
}

void Semaphore::look() {
  scope_.reset();
  calls().watch_children(
      leases_, [this](const zk::Event&) { look(); },
      [this](const zk::Result<zk::Children>& listed) {
        if (listed) {
          examine(listed->names);
        } else {
          fail(listed.error());
        }
      });
}

void Semaphore::examine(const std::vector<std::string>& names) {
  const auto own = std::ranges::find_if(names, [this](const std::string& name) { return name.starts_with(prefix_); });
  if (own == names.end()) {
    scope_.reset();
    lease_.clear();
    create_lease();
    return;
  }
  lease_ = child_path(leases_, *own);
  const std::int64_t number = lease_number(*own);
  if (limits_.depend_on_width(number) && !std::exchange(has_asked_width_, true)) {
    scope_.reset();
    calls().server_facts([this](const zk::Result<ServerFacts>& facts) {
      limits_ = facts && facts->widens_counters ? widened_lock_limits(facts->has_wide_counters) : limits_;
      look();
    });
    return;
  }
  if (number >= limits_.refuse_at) {
    fail(sequence_used_up(leases_));
    return;
  }
  const auto before = std::ranges::count_if(
      names, [number](const std::string& name) { return sequence_number(name).value_or(-1) < number; });
  if (std::cmp_less(before, slots_)) {
    scope_.reset();
    mutex_.withdraw({});
    take({lease_}, session_id_);
  } else if (blocking() == Blocking::no) {
    refuse(std::nullopt);
  }
}

void Semaphore::fail(const zk::Error& error) {
  if (can_start_again(session(), error)) {
    contend();
  } else {
    refuse(std::unexpected(error));
  }
}

void Semaphore::remove_lease(zk::Callback<void> done) {
  scope_.reset();
  if (prefix_.empty()) {
    return;
  }
  Removal removal{.session_id = session_id_, .find = find_by_prefix(leases_, std::exchange(prefix_, {}))};
  if (!lease_.empty()) {
    removal.worn_parent = lease_number(lease_) >= limits_.renew_at ? leases_ : "";
    removal.paths = {std::exchange(lease_, {})};
  }
  remove_in_background(session(), std::move(removal), std::move(done));
}

}  // namespace quorate::client::recipes
