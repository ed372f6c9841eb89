#include "zookeeper/client/recipes/queues/queue_producer.hpp"

#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/client/recipes/common/counter_reset.hpp"
#include "zookeeper/client/recipes/common/retrier.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::client::recipes {
namespace {

// Returns how many children were ever created. Stat::cversion counts both creates and deletes, and wraps at 32 bits.
std::int64_t creates_below(const zk::Stat& parent) {
  return (std::int64_t{static_cast<std::uint32_t>(parent.cversion)} + parent.num_children) / 2;
}

}  // namespace

zk::Result<zk::Op> QueueProducer::create_of(Scope& scope, std::string data, std::uint32_t priority) const {
  // Leave room for a consumer that counts attempts or moves a failed item. Its request holds the data and up to four
  // paths.
  const std::size_t overhead = 1024 + 4 * (path_.size() + scope.session().options().servers.size());
  const std::size_t request_max = scope.session().options().max_request_bytes;
  if (const zk::Result<void> checked = check_recipe_path(path_); !checked) {
    return std::unexpected(checked.error());
  }
  if (priority > 999) {
    return zk::error(zk::Code::bad_arguments, "a priority is at most 999, not " + std::to_string(priority));
  }
  if (data.size() + overhead > request_max) {
    return zk::error(zk::Code::bad_arguments, path_ + ": an item of " + std::to_string(data.size()) +
                                                  " bytes is too large for requests of " + std::to_string(request_max));
  }
  const std::string prefix = "entry-" + std::to_string(1000 + priority).substr(1) + "-";
  return zk::Op::create(child_path(entries_, prefix), std::move(data),
                        {.mode = zk::CreateMode::persistent_sequential, .acl = recipe_acl()});
}

void QueueProducer::put(Scope& scope, std::string data, std::uint32_t priority, zk::Callback<std::string> done) {
  zk::Result<zk::Op> create = create_of(scope, std::move(data), priority);
  if (!create) {
    done(std::unexpected(create.error()));
  } else if (is_prepared_) {
    add(scope, std::move(*create), std::move(done));
  } else {
    check_counter(scope, [this, &scope, create = std::move(*create),
                          done = std::move(done)](const zk::Result<bool>& checked) mutable {
      if (checked) {
        add(scope, std::move(create), std::move(done));
      } else {
        done(std::unexpected(checked.error()));
      }
    });
  }
}

// The caller runs the multi, so this class sees neither a no_node error nor the item's sequence number. It therefore
// checks the parent and its counter in advance, for every item.
void QueueProducer::prepare_put(Scope& scope, std::string data, std::uint32_t priority,
                                zk::Callback<zk::Op> done) const {
  zk::Result<zk::Op> create = create_of(scope, std::move(data), priority);
  if (!create) {
    done(std::move(create));
    return;
  }
  const std::string item = create->path;
  auto with_acl = [create = std::move(create), done = std::move(done)](zk::Result<zk::Acl> acl) mutable {
    if (acl) {
      create->options.acl = std::move(*acl);
      done(std::move(create));
    } else {
      done(std::unexpected(acl.error()));
    }
  };
  auto hand_over = [&scope, item, with_acl = std::move(with_acl)](const zk::Result<void>& parent) mutable {
    if (parent) {
      Retrier(scope).acl_for(item, std::move(with_acl));
    } else {
      with_acl(std::unexpected(parent.error()));
    }
  };
  check_counter(scope, [this, &scope, hand_over = std::move(hand_over)](const zk::Result<bool>& exists) mutable {
    if (!exists) {
      hand_over(std::unexpected(exists.error()));
    } else if (*exists) {
      hand_over({});
    } else {
      Retrier(scope).ensure_path(entries_, zk::CreateMode::persistent, std::move(hand_over));
    }
  });
}

// The sequence counter is checked before an item is added, because an added item cannot be taken back (T-08).
void QueueProducer::check_counter(Scope& scope, zk::Callback<bool> done) const {
  Retrier(scope).exists(
      entries_, [this, &scope, done = std::move(done)](const zk::Result<std::optional<zk::Stat>>& found) mutable {
        if (!found || !*found) {
          done(found ? zk::Result<bool>(false) : std::unexpected(found.error()));
        } else if (!limits_.depend_on_width(creates_below(**found))) {
          check_limited_counter(scope, **found, /*widens=*/false, std::move(done));
        } else {
          Retrier(scope).server_facts(
              [this, &scope, parent = **found, done = std::move(done)](const zk::Result<ServerFacts>& facts) mutable {
                if (facts && !facts->has_wide_counters) {
                  check_limited_counter(scope, parent, facts->widens_counters, std::move(done));
                } else {
                  done(facts ? zk::Result<bool>(true) : std::unexpected(facts.error()));
                }
              });
        }
      });
}

// A Stat shows only 31 bits of the counter. So if the cluster `widens` it, the refusal at its end is left to the server
// (S-253). The last numbers of ten digits look high in 31 bits too, so an empty queue is reset there.
void QueueProducer::check_limited_counter(Scope& scope, const zk::Stat& parent, bool widens,
                                          zk::Callback<bool> done) const {
  const zk::Result<bool> as_it_is = widens || creates_below(parent) < limits_.refuse_at
                                        ? zk::Result<bool>(true)
                                        : std::unexpected(sequence_used_up(entries_));
  if (creates_below(parent) < limits_.renew_at || parent.num_children > 0) {
    done(as_it_is);
    return;
  }
  reset_counter(
      scope, entries_, [this, &scope, as_it_is, done = std::move(done)](const zk::Result<void>& reset) mutable {
        const zk::Code code = reset ? zk::Code::ok : reset.error().code;
        if (reset || code == zk::Code::not_empty || code == zk::Code::no_node || code == zk::Code::bad_version) {
          check_counter(scope, std::move(done));
        } else if (reset.error().is_transient() || is_in_doubt(reset.error())) {
          scope.retry(0, [this, &scope, done = std::move(done)]() mutable { check_counter(scope, std::move(done)); });
        } else {
          done(as_it_is);  // Another producer may have the permissions that this one lacks.
        }
      });
}

// If the reply is lost, the outcome is reported as unknown, because this item cannot be told from another with the same
// data (T-12).
void QueueProducer::add(Scope& scope, zk::Op create, zk::Callback<std::string> done) {
  std::vector<zk::Op> operations{create};
  auto on_result = [this, &scope, create = std::move(create),
                    done = std::move(done)](const zk::Result<std::vector<zk::OpResult>>& made) mutable {
    if (made) {
      const std::string name(tree::name_of(made->front().path));
      const std::int64_t number = item_number(name).value_or(limits_.renew_at);
      is_prepared_ = number < limits_.renew_at - 1 || number > INT32_MAX;
      done(name);
    } else if (made.error().code != zk::Code::no_node) {
      zk::Error error = made.error();
      error.failed_operation.reset();
      done(std::unexpected(std::move(error)));
    } else {
      Retrier(scope).ensure_path(
          entries_, zk::CreateMode::persistent,
          [this, &scope, create = std::move(create), done = std::move(done)](const zk::Result<void>& parent) mutable {
            if (parent) {
              add(scope, std::move(create), std::move(done));
            } else {
              done(std::unexpected(parent.error()));
            }
          });
    }
  };
  Retrier(scope).multi(std::move(operations), std::move(on_result));
}

void QueueProducer::size(Scope& scope, zk::Callback<std::size_t> done) const {
  if (const zk::Result<void> checked = check_recipe_path(path_); !checked) {
    done(std::unexpected(checked.error()));
    return;
  }
  const Retrier calls(scope);
  calls.sync([calls, entries = entries_, done = std::move(done)](const zk::Result<Synced>& synced) mutable {
    if (!synced) {
      done(std::unexpected(synced.error()));
      return;
    }
    calls.exists(entries, [done = std::move(done)](const zk::Result<std::optional<zk::Stat>>& found) mutable {
      if (!found) {
        done(std::unexpected(found.error()));
      } else {
        done(*found ? static_cast<std::size_t>((*found)->num_children) : 0U);
      }
    });
  });
}

}  // namespace quorate::client::recipes
