#include "zookeeper/http_api/sessions/transaction_call.hpp"

#include <algorithm>
#include <expected>
#include <fmt/format.h>
#include <map>
#include <span>
#include <utility>

#include "support/base/generic/collect.hpp"
#include "zookeeper/replica/common/lock_queue.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {

namespace {

using Reason = wire::StepFailure::Reason;
using Inspected = std::expected<std::vector<zk::Op>, StepRefusal>;

std::vector<zk::Op> operations_of(const Transaction& wanted) {
  return vector_of(wanted.steps, [](const TransactionStep& step) { return step.operation; });
}

std::vector<bool> absences_of(const Transaction& wanted) {
  return vector_of(wanted.steps, [](const TransactionStep& step) { return step.verb == "absent"; });
}

// The operation in the audit log.
std::string_view audit_name_of(const Transaction& wanted) {
  const std::string& verb = wanted.steps.front().verb;
  return wanted.lists_results ? "txn" : verb == "create" ? "create" : verb == "delete" ? "delete" : "setData";
}

bool asks_about_lock(const TransactionStep& step) {
  return step.verb == "holds" || (step.verb == "check" && replica::is_lock_key(step.operation.path));
}

bool needs_inspection(const TransactionStep& step) {
  return step.inherits_acl() || asks_about_lock(step);
}

bool may_ask_about_lock(const tree::Tree& tree, const Caller& caller, const TransactionStep& step) {
  return step.verb == "holds"
             ? caller.may_know(tree, step.operation.path)
             : tree.check(caller.credentials(), {.path = step.operation.path}) != tree::Status::no_auth;
}

// Checks who holds a lock, and turns `holds` into a check of the holder's key.
std::expected<void, Reason> inspect_lock(SessionId session, replica::HolderChecks& holders, std::string_view verb,
                                         zk::Op& operation) {
  if (verb == "holds") {
    return holders.held_key(session, operation.path).transform([&operation](std::string key) {
      operation.path = std::move(key);
    });
  }
  return verb == "check" ? holders.check_key(operation.path) : std::expected<void, Reason>();
}

// Runs on the main loop.
Inspected inspect_steps(const tree::Tree& tree, const Caller& caller, SessionId session, const Transaction& wanted,
                        std::size_t bytes_max) {
  std::vector<zk::Op> operations = operations_of(wanted);
  replica::HolderChecks holders(tree);
  std::map<std::string, zk::Acl> created;
  std::size_t acl_bytes = 0;
  for (std::size_t at = 0; at < operations.size(); ++at) {
    const TransactionStep& step = wanted.steps[at];
    zk::Op& operation = operations[at];
    if (step.czxid >= 0 && is_recreated(tree, caller, {.path = operation.path, .czxid = step.czxid})) {
      return std::unexpected(wanted.refusal_for({.step = at, .reason = Reason::recreated}));
    }
    if (asks_about_lock(step) && !may_ask_about_lock(tree, caller, step)) {
      return std::unexpected(wanted.refusal_for({.step = at, .status = tree::Status::no_auth}));
    }
    if (const auto turn = inspect_lock(session, holders, step.verb, operation); !turn) {
      return std::unexpected(wanted.refusal_for({.step = at, .reason = turn.error()}));
    }
    if (step.inherits_acl()) {
      const std::string parent(tree::parent_of(operation.path));
      zk::Result<zk::Acl> acl = created.contains(parent) ? created[parent] : read_whole_acl(tree, caller, parent);
      if (!acl) {
        return std::unexpected(StepRefusal{.refusal = refusal_of(acl.error()), .step = at});
      }
      operation.options.acl = std::move(*acl);
    }
    for (const zk::AclEntry& entry : operation.options.acl) {
      acl_bytes += entry.scheme.size() + entry.id.size();
    }
    if (acl_bytes > bytes_max) {
      return std::unexpected(
          StepRefusal{.refusal = {400, "BadArguments", "The inherited ACLs do not fit into one request."}});
    }
    if (operation.kind == zk::Op::Kind::create) {
      created[operation.path] = operation.options.acl;
    }
  }
  return operations;
}

tree::Stat tree_stat_of(const zk::Stat& stat) {
  return {Zxid{stat.czxid}, Zxid{stat.mzxid},  WallTime{stat.ctime}, WallTime{stat.mtime},
          stat.version,     stat.cversion,     stat.aversion,        stat.ephemeral_owner,
          stat.data_length, stat.num_children, Zxid{stat.pzxid}};
}

}  // namespace

TransactionCall::TransactionCall(http_api::Host& host, const ApiCall& request, std::optional<SessionToken> token,
                                 Transaction wanted)
    : GatewayCall(host, request, std::move(token),
                  {.operation = audit_name_of(wanted), .path = wanted.steps.front().operation.path}),
      wanted_(std::make_shared<const Transaction>(std::move(wanted))) {}

void TransactionCall::start(client::Session& session, ReadGate& gate, const std::function<void()>& wake) {
  subtree::Host& listener = *this;
  context_ = std::make_shared<subtree::Context>(session, listener);
  gate_ = &gate;
  wake_ = wake;
  if (wanted_->needs_plan()) {
    send_planned();
  } else if (std::ranges::any_of(wanted_->steps, needs_inspection)) {
    inspect();
  } else {
    send(operations_of(*wanted_));
  }
}

void TransactionCall::stop() {
  context_.reset();
  is_sent_ = false;
}

void TransactionCall::send_planned() {
  is_sent_ = true;
  context_->scope().planned_multi(wire::encode_plan_element(wanted_->plan(host().settings().request_bytes_max)),
                                  operations_of(*wanted_), absences_of(*wanted_),
                                  [this](const zk::Result<std::string>& body) { on_planned_reply(body); });
}

void TransactionCall::on_planned_reply(const zk::Result<std::string>& body) {
  const zk::Result<wire::TransactionReply> done = planned_reply_in(body);
  is_sent_ = false;
  if (done && done->is_repeated) {
    subject().operation = {};  // A repeat has changed nothing, so it gets no line in the audit log.
  }
  if (!done) {
    refuse(done.error());
  } else if (done->error) {
    refuse(wanted_->refusal_for(*done->error), done->is_repeated);
  } else {
    succeed(*done);
  }
}

void TransactionCall::inspect() {
  auto look = [caller = request().caller(), session = SessionId{token().value_or(SessionToken()).id}, wanted = wanted_,
               bytes_max = host().settings().request_bytes_max](MainLoop& loop) {
    return inspect_steps(loop.replica().tree(), caller, session, *wanted, bytes_max);
  };
  gate_->ask(ReadLevel::linearizable, std::move(look),
             [this, alive = std::weak_ptr(context_)](const std::expected<Inspected, HttpRefusal>& found) {
               if (alive.expired()) {
                 return;
               }
               if (!found) {
                 give_up();
               } else if (!*found) {
                 refuse(found->error());
               } else if (!refuse_if_abandoned()) {
                 send(**found);
               }
               wake_();
             });
}

void TransactionCall::send(const std::vector<zk::Op>& operations) {
  std::vector<client::Guard> guards;
  std::vector<std::size_t> guarded;
  for (std::size_t at = 0; at < operations.size(); ++at) {
    if (wanted_->steps[at].czxid >= 0 && context_->are_checks_atomic()) {
      guards.push_back({.path = operations[at].path, .czxid = wanted_->steps[at].czxid});
      guarded.push_back(at);
    }
  }
  is_sent_ = true;
  if (guards.empty() && !wanted_->lists_results) {
    send_alone(operations.front());
    return;
  }
  context_->scope().guarded_multi(
      guards, operations, [this, guarded](Results results) { on_results(std::move(results), guarded); },
      absences_of(*wanted_));
}

// A plain request leaves more room for the value than a multi does, and has its own name in the audit log.
void TransactionCall::send_alone(const zk::Op& operation) {
  client::Scope& scope = context_->scope();
  const auto done = [this](const auto& outcome, const zk::OpResult& result) {
    on_results(outcome ? Results(std::vector{result}) : std::unexpected(outcome.error()), {});
  };
  if (operation.kind == zk::Op::Kind::create) {
    scope.create(operation.path, operation.data, operation.options,
                 [done](const zk::Result<zk::Created>& made) { done(made, {.path = made ? made->path : ""}); });
  } else if (operation.kind == zk::Op::Kind::set) {
    scope.set(operation.path, operation.data, operation.version,
              [done](const zk::Result<zk::Stat>& stat) { done(stat, {.stat = stat.value_or(zk::Stat{})}); });
  } else {
    scope.remove(operation.path, operation.version, [done](const zk::Result<void>& removed) { done(removed, {}); });
  }
}

// The guards come first in the multi. `guarded` has the step of each.
void TransactionCall::on_results(Results results, const std::vector<std::size_t>& guarded) {
  is_sent_ = false;
  if (results) {
    wire::TransactionReply done{.zxid = context_->scope().session().last_zxid()};
    for (const zk::OpResult& result : std::span(*results).subspan(guarded.size())) {
      done.results.push_back({.path = result.path, .stat = result.stat.transform(tree_stat_of)});
    }
    succeed(done);
    return;
  }
  zk::Error& error = results.error();
  const std::size_t failed = error.failed_operation.value_or(guarded.size());
  const bool is_guard = failed < guarded.size();
  const std::size_t step = is_guard ? guarded[failed] : failed - guarded.size();
  if (is_guard && error.code == zk::Code::no_auth && !wanted_->lists_results) {
    // The write of one znode also serves a caller who may not read it. A transaction is refused instead.
    context_->note_separate_check("needs the read permission");
    inspect();
  } else if (is_guard && error.code == zk::Code::bad_version) {
    refuse(wanted_->refusal_for({.step = step, .reason = Reason::recreated}));
  } else if (error.code == zk::Code::no_node && wanted_->steps[step].verb == "holds") {
    refuse(wanted_->refusal_for({.step = step, .reason = Reason::not_holder}));
  } else {
    error.failed_operation = error.failed_operation ? std::optional(step) : std::nullopt;
    refuse(error);
  }
}

void TransactionCall::succeed(const wire::TransactionReply& done) {
  if (!wanted_->lists_results && !done.results.front().path.empty()) {
    subject().path = done.results.front().path;
  }
  JsonWriter json;
  wanted_->write_results(json, done);
  if (wanted_->sequence > 0) {
    json.field("repeated", done.is_repeated);
  }
  reply(json.field("atomic", context_->are_checks_atomic()).field("warnings", warnings_));
}

void TransactionCall::refuse(const zk::Error& error) {
  if (error.outcome != zk::Outcome::unknown &&
      (error.code == zk::Code::session_expired || error.code == zk::Code::closed)) {
    fail_for(error);
  } else if (error.code == zk::Code::bad_arguments && error.message.contains("jute.maxbuffer")) {
    // The client library names the limit when it refuses a request for its size.
    fail({413, "TooLarge",
          fmt::format("The request is larger than the {} bytes that jute.maxbuffer allows.",
                      host().settings().request_bytes_max)});
  } else if (error.code == zk::Code::unimplemented && wanted_->needs_plan()) {
    fail(level_is_too_low());
  } else {
    refuse(StepRefusal{.refusal = error.code == zk::Code::unimplemented ? ttls_are_off() : refusal_of(error),
                       .step = error.failed_operation});
  }
}

void TransactionCall::refuse(const StepRefusal& failure, bool is_repeated) {
  JsonWriter json;
  wanted_->write_failure(json, failure);
  if (is_repeated) {
    json.field("repeated", true);
  }
  fail(failure.refusal, std::move(json));
}

}  // namespace quorate::http_api
