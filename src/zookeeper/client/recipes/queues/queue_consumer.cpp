#include "zookeeper/client/recipes/queues/queue_consumer.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/client/recipes/common/removal.hpp"

namespace quorate::client::recipes {
namespace {

// Listing a long queue for every item would take quadratic time. So if a listing has more than this many free items,
// the first tenth of them is consumed before the next listing. Newer items with a better priority have to wait until
// then.
constexpr std::size_t queue_backlog = 1000;

// Whether the claim at `path` is the one that was made with this session and token.
void is_own_claim(const Retrier& calls, const std::string& path, std::int64_t session_id, const std::string& token,
                  zk::Callback<bool> done) {
  calls.get(path, [session_id, token, done = std::move(done)](const zk::Result<zk::Data>& claim) mutable {
    if (!claim && claim.error().code != zk::Code::no_node) {
      done(std::unexpected(claim.error()));
    } else {
      done(claim && claim->stat.ephemeral_owner == session_id && claim->bytes == token);
    }
  });
}

}  // namespace

QueueConsumer::QueueConsumer(Session& session, std::string path, std::uint32_t max_attempts, HoldEvents events,
                             RetryDelay delay)
    : path_(std::move(path)),
      entries_(child_path(path_, "entries")),
      taken_(child_path(path_, "taken")),
      failed_(child_path(path_, "failed/entries")),
      max_attempts_(max_attempts),
      retries_(session, path_, delay),
      tenure_(session, std::move(events)),
      scope_(session) {}

void QueueConsumer::take(Blocking blocking, zk::Callback<std::optional<ClaimedItem>> done) {
  if (on_taken_ || is_granted_) {
    done(zk::error(zk::Code::invalid_state, path_ + ": this object is waiting for an item, or still has one"));
  } else if (const zk::Result<void> checked = check_recipe_path(path_); !checked) {
    done(std::unexpected(checked.error()));
  } else if (const zk::Result<void> delay = retries_.check_delay(); !delay) {
    done(std::unexpected(delay.error()));
  } else {
    blocking_ = blocking;
    on_taken_ = std::move(done);
    start();
  }
}

void QueueConsumer::start() {
  remove_claim({});
  tries_ = 0;
  if (!has_backlog_) {
    candidates_.clear();
  }
  Retrier(scope_).session_id([this](const zk::Result<std::int64_t>& id) {
    if (!id) {
      end_take(std::unexpected(id.error()));
      return;
    }
    session_id_ = *id;
    if (blocking_ == Blocking::yes) {
      try_next();
    } else {  // T-11: a lagging server must not make the queue look empty.
      calls().sync([this](const zk::Result<Synced>& synced) {
        if (synced) {
          try_next();
        } else {
          fail_take(synced.error());
        }
      });
    }
  });
}

// Lists the items and claims. Watches are set only by a second listing, after the first has found no free item (T-09).
void QueueConsumer::look(bool watches) {
  scope_.reset();
  retries_.refresh(calls(), [this, watches](const zk::Result<void>& refreshed) {
    if (refreshed) {
      list_items(watches);
    } else if (is_in_doubt(refreshed.error())) {
      scope_.retry(tries_++, [this] { look(false); });
    } else {
      fail_take(refreshed.error());
    }
  });
}

void QueueConsumer::list_items(bool watches) {
  const auto list = [this, watches](const std::string& path, zk::Callback<zk::Children> done) {
    if (watches) {
      calls().watch_children(path, [this](const zk::Event&) { look(false); }, std::move(done));
    } else {
      calls().children(path, std::move(done));
    }
  };
  list(entries_, [this, watches, list](zk::Result<zk::Children> items) {
    if (!items) {
      fail_take(items.error());
      return;
    }
    list(taken_, [this, watches, items = std::move(items->names)](zk::Result<zk::Children> claims) mutable {
      if (claims) {
        choose(std::move(items), std::move(claims->names), watches);
      } else {
        fail_take(claims.error());
      }
    });
  });
}

void QueueConsumer::choose(std::vector<std::string> items, std::vector<std::string> claims, bool watches) {
  // Within a priority, a longer name has the higher number (S-250).
  const auto order = [](std::string_view name) {
    return std::tuple(name.substr(0, item_prefix_bytes), name.starts_with("entry-") ? name.size() : 0, name);
  };
  std::ranges::sort(items, {}, order);
  std::ranges::sort(claims, {}, order);
  candidates_.clear();
  std::ranges::set_difference(items, claims, std::back_inserter(candidates_), {}, order, order);
  retries_.keep_only(items);
  const std::optional<MonoTime> first_due = skip_delayed();
  has_backlog_ = candidates_.size() > queue_backlog;
  if (has_backlog_) {
    candidates_.resize(candidates_.size() / 10);
  }
  if (!candidates_.empty()) {
    try_next();
  } else if (blocking_ == Blocking::no) {
    end_take(std::nullopt);
  } else if (!watches) {
    look(true);
  } else if (first_due) {
    scope_.at(*first_due, [this] { look(false); });
  }
}

// Drops the candidates whose retry delay still lasts, and returns when the first of them is due.
std::optional<MonoTime> QueueConsumer::skip_delayed() {
  std::optional<MonoTime> first_due;
  std::erase_if(candidates_, [&](const std::string& name) {
    const std::optional<MonoTime> due = retries_.waits_until(name);
    if (due) {
      first_due = std::min(*due, first_due.value_or(*due));
    }
    return due.has_value();
  });
  return first_due;
}

void QueueConsumer::try_next() {
  scope_.reset();
  if (candidates_.empty()) {
    look(false);
    return;
  }
  item_ = ClaimedItem{.name = std::move(candidates_.front())};
  candidates_.pop_front();
  if (max_attempts_ == 0 && !retries_.is_enabled()) {
    claim(zk::Op::check(item_path()));
  } else {
    try_counted();
  }
}

void QueueConsumer::try_counted() {
  calls().get(item_path(), [this](zk::Result<zk::Data> item) {
    if (!item) {
      if (item.error().code == zk::Code::no_node) {
        try_next();
      } else {
        fail_take(item.error());
      }
    } else if (is_last(item->stat.version)) {
      set_aside(*item);
    } else if (retries_.is_enabled() && item->stat.version > 0 &&
               !retries_.is_recorded(item_.name, item->stat.version)) {
      postpone(item->stat.version);
    } else {
      item_.attempt = static_cast<std::uint32_t>(item->stat.version) + 1;
      claim(zk::Op::set(item_path(), std::move(item->bytes), item->stat.version));
    }
  });
}

// Claims the current item. `guard` is an operation that makes the multi fail if the item is gone.
void QueueConsumer::claim(zk::Op guard) {
  token_ = draw_hex(scope_.session().prng());
  const auto recovered = [this](const zk::Result<bool>& is_own) {
    if (!is_own) {
      fail_take(is_own.error());
    } else if (*is_own) {
      read_claimed();
    } else {
      token_.clear();
      look(false);
    }
  };
  calls().multi({std::move(guard),
                 zk::Op::create(claim_path(), token_, {.mode = zk::CreateMode::ephemeral, .acl = recipe_acl()})},
                [this, recovered](const zk::Result<std::vector<zk::OpResult>>& claimed) {
                  if (claimed) {
                    read_claimed();
                  } else if (!is_in_doubt(claimed.error())) {
                    token_.clear();
                    refused(claimed.error(), claimed.error().failed_operation == 1U);
                  } else {  // The claim may have been created, so check (T-02).
                    scope_.retry(tries_++, [this, recovered] {
                      calls().sync([this, recovered](const zk::Result<Synced>& synced) {
                        if (synced) {
                          is_own_claim(calls(), claim_path(), session_id_, token_, recovered);
                        } else {
                          fail_take(synced.error());
                        }
                      });
                    });
                  }
                });
}

// Moves an item that has used up its attempts to the failed queue. The multi creates and deletes the claim, so it fails
// if another consumer is working on the item. It also deletes the item, so a retry cannot add it twice (T-12).
void QueueConsumer::set_aside(const zk::Data& item) {
  const bool is_numbered = sequence_number(item_.name).has_value();
  const std::size_t prefix_bytes = item_number(item_.name) ? item_prefix_bytes : item_.name.size() - sequence_digits;
  const std::string prefix = is_numbered ? item_.name.substr(0, prefix_bytes) : "entry-100-";
  std::vector<zk::Op> operations{zk::Op::remove(item_path(), item.stat.version),
                                 zk::Op::create(claim_path(), "", {.mode = zk::CreateMode::ephemeral}),
                                 zk::Op::remove(claim_path()),
                                 zk::Op::create(child_path(failed_, prefix), item.bytes,
                                                {.mode = zk::CreateMode::persistent_sequential, .acl = recipe_acl()})};
  calls().multi(std::move(operations), [this](const zk::Result<std::vector<zk::OpResult>>& moved) {
    if (moved) {
      try_next();
    } else if (is_in_doubt(moved.error())) {
      scope_.retry(tries_++, [this] { look(false); });
    } else if (moved.error().code == zk::Code::no_node && moved.error().failed_operation == 3U) {
      calls().ensure_path(failed_, zk::CreateMode::persistent, [this](const zk::Result<void>& made) {
        if (made) {
          try_counted();
        } else {
          fail_take(made.error());
        }
      });
    } else {
      refused(moved.error(), moved.error().failed_operation == 1U);
    }
  });
}

// Starts the retry delay of an item whose last consumer has not done so, for example because it died (T-27).
void QueueConsumer::postpone(std::int32_t attempt) {
  retries_.record(calls(), item_.name, attempt, [this](const zk::Result<void>& recorded) {
    if (recorded) {
      try_next();
    } else if (is_in_doubt(recorded.error())) {
      scope_.retry(tries_++, [this] { look(false); });
    } else {
      refused(recorded.error(), recorded.error().failed_operation == 1U);
    }
  });
}

// Handles a failed claim. If `lacks_parent`, no_node means that the claims' parent is missing. Any other conflict means
// that another consumer was faster.
void QueueConsumer::refused(const zk::Error& error, bool lacks_parent) {
  if (error.code == zk::Code::no_node && lacks_parent) {
    candidates_.push_front(item_.name);
    calls().ensure_path(taken_, zk::CreateMode::persistent, [this](const zk::Result<void>& made) {
      if (made) {
        try_next();
      } else {
        fail_take(made.error());
      }
    });
  } else if (error.code == zk::Code::no_node || error.code == zk::Code::node_exists ||
             error.code == zk::Code::bad_version) {
    try_next();
  } else {
    fail_take(error);
  }
}

void QueueConsumer::read_claimed() {
  retries_.forget(item_.name);
  calls().get(item_path(), [this](zk::Result<zk::Data> item) {
    if (!item) {
      if (item.error().code == zk::Code::no_node) {
        start();
      } else {
        fail_take(item.error());
      }
      return;
    }
    item_.data = std::move(item->bytes);
    tenure_.begin({claim_path()}, session_id_, [this](zk::Result<Hold> hold) {
      if (!hold) {
        if (hold.error().code == zk::Code::no_node) {
          start();
        } else {
          fail_take(hold.error());
        }
        return;
      }
      is_granted_ = true;
      std::exchange(on_taken_, {})(ClaimedItem{.name = item_.name,
                                               .data = std::exchange(item_.data, {}),
                                               .attempt = item_.attempt,
                                               .claim = std::move(*hold)});
    });
  });
}

void QueueConsumer::fail_take(const zk::Error& error) {
  if (can_start_again(scope_.session(), error)) {
    start();
  } else {
    end_take(std::unexpected(error));
  }
}

void QueueConsumer::end_take(zk::Result<std::optional<ClaimedItem>> result) {
  remove_claim({});
  std::exchange(on_taken_, {})(std::move(result));
}

void QueueConsumer::complete(std::vector<zk::Op> also, zk::Callback<void> done) {
  if (!is_granted_ || on_completed_) {
    done(zk::error(zk::Code::invalid_state, path_ + ": this object has no item to complete"));
    return;
  }
  on_completed_ = std::move(done);
  also_ = std::move(also);
  may_be_completed_ = false;
  tries_ = 0;
  const bool is_held = tenure_.held().has_value();
  tenure_.end();
  if (is_held) {
    delete_both();
  } else {
    check_then_delete();
  }
}

void QueueConsumer::delete_both() {
  std::vector<zk::Op> operations{zk::Op::remove(claim_path()), zk::Op::remove(item_path())};
  operations.insert(operations.end(), also_.begin(), also_.end());
  calls().multi(std::move(operations), [this](const zk::Result<std::vector<zk::OpResult>>& deleted) {
    if (deleted) {
      token_.clear();
      remove_claim({});
      std::exchange(on_completed_, {})({});
    } else if (is_in_doubt(deleted.error())) {
      may_be_completed_ = true;
      scope_.retry(tries_++, [this] { check_then_delete(); });
    } else {
      fail_complete(deleted.error());
    }
  });
}

// Checks that the claim is still ours before deleting it, and detects whether an earlier multi with a lost reply
// succeeded (T-12). While our session is alive, only our multi deletes both claim and item. So the item is read first:
// if it is gone and the session is still alive afterwards, no other consumer can have completed it.
void QueueConsumer::check_then_delete() {
  const auto decide = [this](bool has_item, const zk::Result<bool>& is_own) {
    if (!is_own) {
      fail_complete(is_own.error());
    } else if (*is_own) {
      may_be_completed_ = false;
      delete_both();
    } else if (may_be_completed_ && !has_item) {
      token_.clear();
      remove_claim({});
      std::exchange(on_completed_, {})({});
    } else {
      may_be_completed_ = false;
      fail_complete({.code = zk::Code::no_node, .message = claim_path() + " was deleted", .failed_operation = 0});
    }
  };
  calls().sync([this, decide](const zk::Result<Synced>& synced) {
    if (!synced) {
      fail_complete(synced.error());
      return;
    }
    calls().exists(item_path(), [this, decide](const zk::Result<std::optional<zk::Stat>>& item) {
      if (!item) {
        fail_complete(item.error());
        return;
      }
      is_own_claim(
          calls(), claim_path(), session_id_, token_,
          [decide, has_item = item->has_value()](const zk::Result<bool>& is_own) { decide(has_item, is_own); });
    });
  });
}

void QueueConsumer::fail_complete(zk::Error error) {
  constexpr std::size_t own_operations = 2;
  const std::optional<std::size_t> failed = std::exchange(error.failed_operation, std::nullopt);
  if (failed >= own_operations) {
    error.failed_operation = *failed - own_operations;
  } else if (error.code == zk::Code::no_node || error.code == zk::Code::session_expired) {
    error.code = zk::Code::lost;
    error.message = "the claim of " + item_.name + " is lost: " + error.message;
  }
  error.outcome = may_be_completed_ ? zk::Outcome::unknown : zk::Outcome::not_executed;
  remove_claim({});
  std::exchange(on_completed_, {})(std::unexpected(std::move(error)));
}

void QueueConsumer::give_up(const zk::Error& error) {
  if (on_taken_ || on_completed_) {
    end_calls(error, {});
  }
}

void QueueConsumer::release(zk::Callback<void> done) {
  if (is_granted_ && retries_.is_enabled() && !is_last(item_.attempt)) {
    // The delay counts from now, even if no consumer looks at the queue for a while. An error in recording that is not
    // reported, because the next consumer then does it. This object may be gone when the callback runs.
    done = [retries = retries_, background = Retrier(scope_.session().background(), session_id_), name = item_.name,
            attempt = static_cast<std::int32_t>(item_.attempt),
            report = std::move(done)](const zk::Result<void>& removed) mutable {
      retries.record(background, name, attempt, [removed, report = std::move(report)](const zk::Result<void>&) mutable {
        if (report) {
          report(removed);
        }
      });
    };
  }
  end_calls({.code = zk::Code::cancelled, .message = path_ + ": the call was cancelled"}, std::move(done));
}

void QueueConsumer::end_calls(zk::Error error, zk::Callback<void> removed) {
  candidates_.clear();  // Force a new listing, so that a released item keeps its place in the order.
  remove_claim(std::move(removed));
  if (on_taken_) {
    std::exchange(on_taken_, {})(std::unexpected(std::move(error)));
  } else if (on_completed_) {
    error.outcome = zk::Outcome::unknown;
    std::exchange(on_completed_, {})(std::unexpected(std::move(error)));
  }
}

void QueueConsumer::remove_claim(zk::Callback<void> done) {
  scope_.reset();
  tenure_.end();
  is_granted_ = false;
  if (token_.empty()) {
    remove_nothing(scope_.session(), std::move(done));
    return;
  }
  auto find = [path = claim_path(), session_id = session_id_, token = std::exchange(token_, {})](
                  const Retrier& calls, zk::Callback<Removal::Paths> found) {
    is_own_claim(calls, path, session_id, token,
                 [path, found = std::move(found)](const zk::Result<bool>& is_own) mutable {
                   if (!is_own) {
                     found(std::unexpected(is_own.error()));
                   } else {
                     found(*is_own ? Removal::Paths{path} : Removal::Paths{});
                   }
                 });
  };
  remove_in_background(scope_.session(), {.session_id = session_id_, .find = std::move(find)}, std::move(done));
}

}  // namespace quorate::client::recipes
