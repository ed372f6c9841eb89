#include "zookeeper/subtree/context.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "replicated_log/formats/feature_level.hpp"
#include "support/base/limits.hpp"
#include "zookeeper/client/hosts.hpp"

namespace quorate::subtree {
namespace {

// The state of one Context::each() call. The callbacks of the requests in flight share ownership of this object.
class Pipeline : public std::enable_shared_from_this<Pipeline> {
 public:
  Pipeline(std::size_t count, std::size_t depth, Context::CallAt<void> call, zk::Callback<void> done)
      : count_(count), depth_(depth), call_(std::move(call)), done_(std::move(done)) {}

  void fill() {
    while (result_ && next_ < count_ && in_flight_ < depth_) {
      ++in_flight_;
      call_(next_++, [self = shared_from_this()](zk::Result<void> taken) { self->on_taken(std::move(taken)); });
    }
    if (in_flight_ == 0 && done_) {
      std::exchange(done_, {})(result_);
    }
  }

 private:
  void on_taken(zk::Result<void> taken) {
    --in_flight_;
    if (result_) {
      result_ = std::move(taken);
    } else if (!taken && taken.error().outcome == zk::Outcome::unknown) {
      result_.error().outcome = zk::Outcome::unknown;
    }
    fill();
  }

  const std::size_t count_;
  const std::size_t depth_;
  Context::CallAt<void> call_;
  zk::Callback<void> done_;
  std::size_t next_ = 0;
  std::size_t in_flight_ = 0;
  zk::Result<void> result_;
};

}  // namespace

Context::Context(client::Session& session, Host& host, bool may_raise_level)
    : scope_(session),
      host_(host),
      chroot_bytes_(
          client::parse_connect_string(session.options().servers).value_or(client::ConnectString{}).chroot.size()),
      may_raise_level_(may_raise_level) {}

void Context::run_pipeline(std::size_t count, std::size_t depth, CallAt<void> call, zk::Callback<void> done) {
  std::make_shared<Pipeline>(count, depth, std::move(call), std::move(done))->fill();
}

// A call that has passed its deadline is not repeated, because the user has chosen how long to wait.
bool Context::is_worth_repeating(const zk::Error& error, std::uint32_t attempt) const {
  constexpr std::uint32_t repeats_max = 5;
  return attempt < repeats_max && !scope_.session().has_ended() && error.code != zk::Code::deadline_exceeded &&
         (error.is_transient() || error.code == zk::Code::session_expired);
}

void Context::read_znode(const std::string& path, bool with_acl, zk::Callback<client::WholeZnode> done) {
  if (!knows_kinds_) {
    read_znode_in_parts(path, with_acl, std::move(done));
    return;
  }
  scope_.whole_znode(path,
                     [this, path, with_acl, done = std::move(done)](zk::Result<client::WholeZnode> znode) mutable {
                       if (code_of(znode) != zk::Code::unimplemented) {
                         done(std::move(znode));
                         return;
                       }
                       knows_kinds_ = false;
                       read_znode_in_parts(path, with_acl, std::move(done));
                     });
}

void Context::read_znode_in_parts(const std::string& path, bool with_acl, zk::Callback<client::WholeZnode> done) {
  const auto znode = std::make_shared<client::WholeZnode>();
  const auto read_part = [this, path, znode](std::size_t part, zk::Callback<void> taken) {
    if (part == 0) {
      scope_.get(path, [znode, taken = std::move(taken)](zk::Result<zk::Data> data) mutable {
        znode->data = data ? std::move(*data) : zk::Data();
        taken(outcome_of(data));
      });
    } else {
      scope_.get_acl(path, [znode, taken = std::move(taken)](zk::Result<zk::NodeAcl> found) mutable {
        znode->acl = found ? std::move(found->acl) : zk::Acl();
        taken(outcome_of(found));
      });
    }
  };
  run_pipeline(with_acl ? 2 : 1, 2, read_part, [znode, done = std::move(done)](const zk::Result<void>& read) mutable {
    done(read ? zk::Result<client::WholeZnode>(std::move(*znode)) : std::unexpected(read.error()));
  });
}

void Context::prepare(zk::Callback<void> done) {
  const auto ask = [this](std::size_t part, zk::Callback<void> taken) {
    if (part == 0) {
      scope_.sync("/", [taken = std::move(taken)](const auto& synced) mutable { taken(outcome_of(synced)); });
    } else {
      scope_.server_facts([this, taken = std::move(taken)](const zk::Result<client::ServerFacts>& facts) mutable {
        facts_ = facts.value_or(facts_);
        taken(outcome_of(facts));
      });
    }
  };
  read<void>([ask](zk::Callback<void> attempt) { run_pipeline(2, 2, ask, std::move(attempt)); }, std::move(done));
}

std::size_t Context::request_bytes_max() const {
  return std::min(facts_.request_bytes_max.value_or(limits::frame_bytes_default),
                  scope_.session().options().max_request_bytes);
}

bool Context::has_counters() const {
  return facts_.has_counters && facts_.feature_level.value_or(0) >= formats::counters_level;
}

bool Context::has_guards() const {
  return facts_.has_guards && facts_.feature_level.value_or(0) >= formats::keeper_level;
}

void Context::enable_counters(zk::Callback<void> done) {
  if (has_counters()) {
    done({});
  } else {
    raise_level("keep the numbering of sequential znodes", std::move(done));
  }
}

// Stat checks in a multi (guards) need only feature level 4. But a client cannot ask a 0.2.0 leader for a level below
// 6, so this raises the cluster to level 6.
void Context::enable_guards(std::string_view purpose, zk::Callback<void> done) {
  if (has_guards() || !facts_.has_guards) {
    done({});
  } else {
    raise_level(purpose, std::move(done));
  }
}

void Context::prepare_guards(std::vector<zk::Op> operations, zk::Callback<void> done, std::string_view purpose) {
  const auto step = [this, purpose, operations = std::move(operations)](std::size_t at, zk::Callback<void> next) {
    if (at == 0) {
      prepare(std::move(next));
    } else if (has_guards()) {
      next({});
    } else if (at == 1) {
      rehearse(operations, std::move(next));
    } else {
      enable_guards(purpose, std::move(next));
    }
  };
  run_pipeline(3, 1, step, [this, done = std::move(done)](const zk::Result<void>& prepared) mutable {
    if (prepared && !has_guards()) {
      note_separate_check(facts_.has_guards ? needs_text(formats::counters_level) : "needs Quorate 0.3.0 or later");
    }
    done(prepared);
  });
}

void Context::set_acl(client::Guard znode, zk::Acl acl, zk::Callback<zk::Stat> done) {
  constexpr std::uint32_t level = formats::guarded_acl_level;
  if (znode.czxid < 0 || !facts_.has_guarded_acls || (!may_raise_level_ && facts_.feature_level < level)) {
    if (znode.czxid >= 0) {
      note_separate_check("of a change of ACLs " + needs_text(level));
    }
    scope_.set_acl(znode.path, acl, znode.aversion, std::move(done));
    return;
  }
  scope_.guarded_set_acl(znode, acl,
                         [this, znode, acl, done = std::move(done)](const zk::Result<zk::Stat>& stat) mutable {
                           if (code_of(stat) == zk::Code::unimplemented) {
                             facts_.has_guarded_acls = false;
                             set_acl(std::move(znode), std::move(acl), std::move(done));
                             return;
                           }
                           if (const std::uint32_t before = facts_.feature_level.value_or(0);
                               before < level && (stat || !stat.error().is_transient())) {
                             facts_.feature_level = formats::guarded_acl_level;
                             host_.warn(formats::raised_level_text(before, level));
                           }
                           done(stat);
                         });
}

void Context::note_separate_check(std::string_view remedy) {
  if (std::exchange(are_checks_atomic_, false)) {
    host_.warn(
        "the check of the czxid was not atomic, so a znode that was deleted and created again at that moment may have "
        "been changed. An atomic check " +
        std::string(remedy));
  }
}

void Context::rehearse(std::vector<zk::Op> operations, zk::Callback<void> done) {
  if (has_counters() || !facts_.has_counters || !may_raise_level_) {
    done({});
    return;
  }
  const std::size_t last = operations.size();
  operations.push_back(zk::Op::check("/", no_version));
  scope_.guarded_multi({}, operations, [last, done = std::move(done)](const auto& trial) mutable {
    const bool is_refused =
        !trial && !trial.error().is_transient() && trial.error().failed_operation.value_or(last) < last;
    done(is_refused ? outcome_of(trial) : zk::Result<void>());
  });
}

// A cluster raises its feature level when it first receives a raiseCounter, even one that fails (H-506). So this sends
// a raiseCounter that changes nothing.
void Context::raise_level(std::string_view purpose, zk::Callback<void> done) {
  if (!facts_.has_counters || !may_raise_level_) {
    done({});
    return;
  }
  read<void>([this](zk::Callback<void> attempt) { scope_.raise_counter("/", 0, std::move(attempt)); },
             [this, purpose = std::string(purpose), done = std::move(done)](const zk::Result<void>& trial) mutable {
               const zk::Code code = code_of(trial);
               if (code != zk::Code::ok && code != zk::Code::no_auth && code != zk::Code::no_node) {
                 may_raise_level_ = false;
                 done(code == zk::Code::unimplemented ? zk::Result<void>() : trial);
                 return;
               }
               const std::optional<std::uint32_t> before = std::exchange(facts_.feature_level, formats::counters_level);
               host_.warn((before ? "the cluster's feature level was raised from " + std::to_string(*before) + " to 6"
                                  : std::string("the cluster is now at feature level 6 or higher")) +
                          " in order to " + purpose + ", so its servers can no longer be downgraded to 0.1.0");
               done({});
             });
}

// A cluster raises its feature level when it first receives an importZnode, even in a multi that fails (U-205). So this
// sends an importZnode in a multi that is certain to fail, which raises the level without writing any znode.
void Context::require_imports(zk::Callback<void> done) {
  const auto unsupported = [this] {
    return zk::error(zk::Code::unimplemented, "versions cannot be kept, so nothing was written. That " +
                                                  needs_text(formats::imported_stats_level,
                                                             "needs a cluster whose members are all up and run Quorate "
                                                             "0.4.0 or later, without a maxFeatureLevel below 9"));
  };
  if (facts_.feature_level.value_or(0) >= formats::imported_stats_level) {
    done({});
    return;
  }
  if (!facts_.has_imports || !may_raise_level_) {
    done(unsupported());
    return;
  }
  using Results = std::vector<zk::OpResult>;
  read<Results>(
      [this](zk::Callback<Results> attempt) {
        scope_.import_multi({zk::Op::check("/", no_version), zk::Op::create("/")}, {zk::Stat{}}, std::move(attempt));
      },
      [this, unsupported, done = std::move(done)](const zk::Result<Results>& trial) mutable {
        const zk::Code code = code_of(trial);
        if (code != zk::Code::bad_version && code != zk::Code::no_auth) {
          done(code == zk::Code::unimplemented ? unsupported() : outcome_of(trial));
          return;
        }
        host_.warn("the cluster's feature level was raised from " + std::to_string(facts_.feature_level.value_or(0)) +
                   " to 9 in order to keep versions and times, so its servers can no longer be downgraded to 0.3.0");
        facts_.feature_level = formats::imported_stats_level;
        done({});
      });
}

std::unexpected<zk::Error> Context::refuse(Cause cause, zk::Code code, std::string message) {
  cause_ = cause_ == Cause::other ? cause : cause_;
  return zk::error(code, std::move(message));
}

std::unexpected<zk::Error> Context::refuse_recreated(std::string_view path) {
  return refuse(Cause::recreated, zk::Code::bad_version,
                std::string(path) + " was deleted and created again since it was read");
}

}  // namespace quorate::subtree
