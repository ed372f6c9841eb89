#include "cli/znodes/load_writer.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <string_view>
#include <vector>

#include "cli/connect/terminal.hpp"
#include "cli/znodes/subtree.hpp"
#include "tree/common/path.hpp"

namespace quorate::cli::znodes {

namespace {

std::atomic<int> deferred_load_signal{0};

// Delays the signals that would end the process until it is destroyed. The second one of a kind is not delayed.
class DeferredSignals {
 public:
  DeferredSignals() {
    struct sigaction note{};
    note.sa_handler = [](int number) { deferred_load_signal = number; };
    note.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    for (auto& [number, former] : signals_) {
      if (::sigaction(number, nullptr, &former) == 0 && former.sa_handler != SIG_IGN) {
        (void)::sigaction(number, &note, nullptr);
      }
    }
  }
  ~DeferredSignals() {
    for (const auto& [number, former] : signals_) {
      (void)::sigaction(number, &former, nullptr);
    }
    if (deferred_load_signal != 0) {
      (void)std::raise(deferred_load_signal);
    }
  }
  DeferredSignals(const DeferredSignals&) = delete;
  DeferredSignals& operator=(const DeferredSignals&) = delete;

 private:
  std::array<std::pair<int, struct sigaction>, 3> signals_{{{SIGINT, {}}, {SIGTERM, {}}, {SIGHUP, {}}}};
};

// Then the dump's data is no secret, but the data that it replaces may be, so the ACL is set after the data.
bool opens_znode(const LoadStep& step) {
  return std::ranges::any_of(step.znode.acl, [](const zk::AclEntry& entry) {
    return entry.scheme == "world" && (entry.permissions & zk::permission::read) != 0;
  });
}

zk::CreateMode loaded_mode(const dump::DumpedZnode& znode) {
  if (znode.is_container) {
    return zk::CreateMode::container;
  }
  return znode.ttl_ms > 0 ? zk::CreateMode::persistent_ttl : zk::CreateMode::persistent;
}

}  // namespace

zk::Result<void> LoadWriter::run() {
  for (LoadStep& step : plan_) {
    step.needs_grant = step.needs_grant && !(step.exists && opens_znode(step));
  }
  std::optional<DeferredSignals> signals;
  if (std::ranges::any_of(plan_, &LoadStep::needs_grant)) {
    signals.emplace();
  }
  write_all();
  if (failure_) {
    delete_granted_subtrees();
  }
  zk::Result<void> result = take_back_grants();
  if (!result && result.error().code == zk::Code::connection_loss) {
    result = take_back_grants();
  }
  if (!result) {
    report("load", "some ACLs may still have an entry for this load; load again with --overwrite as their owner");
  }
  return failure_ ? std::unexpected(*failure_) : result;
}

zk::Acl LoadWriter::first_acl(const LoadStep& step) const {
  zk::Acl acl = step.znode.acl;
  if (step.needs_grant) {
    acl.push_back(grant_);
  }
  return acl;
}

// Unlike for_steps(), it awaits the calls that are in flight at a failure, to know what has been written.
template <class T, class Call>
void LoadWriter::write_each(const std::vector<LoadStep*>& steps, const Call& call) {
  (void)for_steps<T>(
      "writing", steps,
      [&](const LoadStep& step, zk::Callback<T> done) -> zk::Result<void> {
        if (failure_ || deferred_load_signal != 0) {
          return zk::error(zk::Code::cancelled, "interrupted");
        }
        return call(step, std::move(done));
      },
      [&](const LoadStep& step, const zk::Result<T>& result) {
        if (result || result.error().outcome == zk::Outcome::unknown) {
          written_.insert(&step);
        }
        if (!result && !failure_) {
          failure_ = result.error();
        }
        return zk::Result<void>();
      });
}

void LoadWriter::write_all() {
  const auto set_acl = [this](const LoadStep& step, auto done) {
    return client_.set_acl_async(step.znode.path, first_acl(step), zk::any_version, std::move(done));
  };
  write_each<zk::Stat>(steps_where(plan_, [](const LoadStep& step) { return step.sets_acl && !opens_znode(step); }),
                       set_acl);
  if (!plan_.front().exists) {
    if (const zk::Result<void> parents = create_parents(client_, plan_.front().znode.path); !parents) {
      failure_ = parents.error();
    }
  }
  write_each<zk::Created>(steps_where(plan_, [](const LoadStep& step) { return !step.exists; }),
                          [this](const LoadStep& step, auto done) {
                            const zk::CreateOptions how{.mode = loaded_mode(step.znode),
                                                        .acl = first_acl(step),
                                                        .ttl = zk::Duration(step.znode.ttl_ms),
                                                        .null_data = step.znode.is_null};
                            return client_.create_async(step.znode.path, step.znode.data, how, std::move(done));
                          });
  write_each<zk::Stat>(steps_where(plan_, &LoadStep::sets_data), [this](const LoadStep& step, auto done) {
    return client_.set_async(step.znode.path, step.znode.data, zk::any_version, std::move(done));
  });
  raise_counters();
  write_each<zk::Stat>(steps_where(plan_, [](const LoadStep& step) { return step.sets_acl && opens_znode(step); }),
                       set_acl);
}

// A znode that keeps its ACL may deny it. That is only worth a warning, because the load is complete otherwise.
void LoadWriter::raise_counters() {
  if (failure_ || deferred_load_signal != 0) {
    return;
  }
  const zk::Result<void> raised = for_steps<void>(
      "raising counters", steps_where(plan_, &LoadStep::raises_counter),
      [this](const LoadStep& step, auto done) {
        return client_.raise_counter_async(step.znode.path, step.znode.counter, std::move(done));
      },
      [](LoadStep& step, const zk::Result<void>& result) {
        step.raises_counter = result.has_value();
        return !result && result.error().code == zk::Code::no_auth ? zk::Result<void>() : result;
      });
  if (!raised) {
    failure_ = raised.error();
  }
}

void LoadWriter::delete_granted_subtrees() {
  std::unordered_set<std::string_view> paths;
  std::vector<LoadStep*> doomed = steps_where(plan_, [&](const LoadStep& step) {
    return !step.exists && written_.contains(&step) &&
           (step.needs_grant || paths.contains(tree::parent_of(step.znode.path))) &&
           paths.insert(step.znode.path).second;
  });
  std::ranges::reverse(doomed);
  // A znode that somebody else has changed or given a child stays.
  (void)for_steps<void>(
      "cleaning up", doomed,
      [this](const LoadStep& step, auto done) { return client_.remove_async(step.znode.path, 0, std::move(done)); },
      [this](const LoadStep& step, const zk::Result<void>& result) {
        if (result) {
          written_.erase(&step);
        }
        return !result && result.error().code == zk::Code::deadline_exceeded ? result : zk::Result<void>();
      });
}

zk::Result<void> LoadWriter::take_back_grants() {
  return for_steps<zk::Stat>(
      "finishing ACLs",
      steps_where(plan_, [this](const LoadStep& step) { return step.needs_grant && written_.contains(&step); }),
      [this](const LoadStep& step, auto done) {
        return client_.set_acl_async(step.znode.path, step.znode.acl, zk::any_version, std::move(done));
      },
      [](LoadStep& step, const zk::Result<zk::Stat>& result) {
        // The grant includes the permission to set the ACL, so no_auth means that it is gone.
        step.needs_grant =
            !result && result.error().code != zk::Code::no_node && result.error().code != zk::Code::no_auth;
        return step.needs_grant ? outcome_of(result) : zk::Result<void>();
      });
}

}  // namespace quorate::cli::znodes
