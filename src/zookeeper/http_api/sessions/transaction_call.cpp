#include "zookeeper/http_api/sessions/transaction_call.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {

namespace {

using TransactionSteps = std::vector<TransactionCall::Step>;

bool inherits_acl(const TransactionCall::Step& step) {
  return step.operation.kind == zk::Op::Kind::create && step.operation.options.acl.empty();
}

// Runs on the main loop. Fails with bad_version if a znode's czxid is not the expected one.
zk::Result<TransactionSteps> inspect_steps(const tree::Tree& tree, const Caller& caller, TransactionSteps steps,
                                           std::size_t bytes_max) {
  std::map<std::string, zk::Acl> created;
  std::size_t acl_bytes = 0;
  for (std::size_t at = 0; at < steps.size(); ++at) {
    zk::Op& operation = steps[at].operation;
    if (steps[at].czxid >= 0 && is_recreated(tree, caller, {.path = operation.path, .czxid = steps[at].czxid})) {
      return std::unexpected(zk::Error{.code = zk::Code::bad_version, .failed_operation = at});
    }
    if (inherits_acl(steps[at])) {
      const std::string parent(tree::parent_of(operation.path));
      zk::Result<zk::Acl> acl = created.contains(parent) ? created[parent] : read_whole_acl(tree, caller, parent);
      if (!acl) {
        acl.error().failed_operation = at;
        return std::unexpected(acl.error());
      }
      operation.options.acl = std::move(*acl);
    }
    for (const zk::AclEntry& entry : operation.options.acl) {
      acl_bytes += entry.scheme.size() + entry.id.size();
    }
    if (acl_bytes > bytes_max) {
      return zk::error(zk::Code::bad_arguments, "the inherited ACLs do not fit into one request");
    }
    if (operation.kind == zk::Op::Kind::create) {
      created[operation.path] = operation.options.acl;
    }
  }
  return steps;
}

}  // namespace

TransactionCall::TransactionCall(http_api::Host& host, const ApiCall& request, std::optional<SessionToken> token,
                                 std::string_view name, std::vector<Step> steps)
    : GatewayCall(host, request, std::move(token), {.operation = name, .path = steps.front().operation.path}),
      lists_results_(name == "txn"),
      steps_(std::move(steps)) {}

void TransactionCall::start(client::Session& session, const std::function<void()>& wake) {
  subtree::Host& listener = *this;
  context_ = std::make_shared<subtree::Context>(session, listener);
  wake_ = wake;
  if (std::ranges::any_of(steps_, inherits_acl)) {
    inspect(&TransactionCall::send);
  } else {
    send();
  }
}

void TransactionCall::stop() {
  context_.reset();
  is_sent_ = false;
}

void TransactionCall::inspect(Next next) {
  const auto go_on = [this, next, alive = std::weak_ptr(context_)](zk::Result<TransactionSteps> found) {
    if (alive.expired()) {
      return;
    }
    if (found) {
      steps_ = std::move(*found);
      (this->*next)();
    } else if (found.error().code == zk::Code::connection_loss) {
      give_up();
    } else if (found.error().code == zk::Code::bad_version) {
      refuse_recreated(found.error().failed_operation.value_or(0));
    } else {
      refuse(found.error());
    }
    wake_();
  };
  auto look = [&host = host(), go_on, caller = request().caller(), steps = steps_](MainLoop& loop,
                                                                                   bool is_fresh) mutable {
    zk::Result<TransactionSteps> found =
        is_fresh && loop.replica().is_complete()
            ? inspect_steps(loop.replica().tree(), caller, std::move(steps), host.settings().request_bytes_max)
            : zk::error(zk::Code::connection_loss, "");
    host.post([go_on, found = std::move(found)]() mutable { go_on(std::move(found)); });
  };
  const bool is_posted = host().post_to_loop(
      [look = std::move(look)](MainLoop& loop) mutable { loop.await_fresh(/*by_lease=*/false, std::move(look)); });
  if (!is_posted) {
    give_up();
  }
}

std::vector<zk::Op> TransactionCall::operations() const {
  std::vector<zk::Op> all(steps_.size());
  std::ranges::transform(steps_, all.begin(), &Step::operation);
  return all;
}

void TransactionCall::send() {
  std::vector<client::Guard> guards;
  std::vector<std::size_t> guarded;
  std::vector<bool> absent(steps_.size());
  for (std::size_t at = 0; at < steps_.size(); ++at) {
    absent[at] = steps_[at].wants_absent();
    if (steps_[at].czxid >= 0 && context_->are_checks_atomic()) {
      guards.push_back({.path = steps_[at].operation.path, .czxid = steps_[at].czxid});
      guarded.push_back(at);
    }
  }
  is_sent_ = true;
  if (guards.empty() && !lists_results_) {
    send_alone(steps_.front().operation);
    return;
  }
  context_->scope().guarded_multi(
      guards, operations(), [this, guarded](Results results) { on_results(std::move(results), guarded); }, absent);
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
    results->erase(results->begin(), results->begin() + std::ssize(guarded));
    succeed(*results);
    return;
  }
  zk::Error& error = results.error();
  const std::size_t failed = error.failed_operation.value_or(guarded.size());
  const bool is_guard = failed < guarded.size();
  const std::size_t step = is_guard ? guarded[failed] : failed - guarded.size();
  if (is_guard && error.code == zk::Code::no_auth && !lists_results_) {
    // The write of one znode also serves a caller who may not read it. A transaction is refused instead.
    context_->note_separate_check("needs the read permission");
    inspect(&TransactionCall::send);
  } else if (is_guard && error.code == zk::Code::bad_version) {
    refuse_recreated(step);
  } else {
    error.failed_operation = error.failed_operation ? std::optional(step) : std::nullopt;
    refuse(error);
  }
}

void TransactionCall::succeed(const std::vector<zk::OpResult>& results) {
  JsonWriter json;
  const zk::OpResult& first = results.front();
  if (lists_results_) {
    json.key("results").begin_array();
    for (std::size_t at = 0; at < results.size(); ++at) {
      const auto& [path, stat] = results[at];
      json.begin_object();
      json.field("op", steps_[at].verb).field("path", path.empty() ? steps_[at].operation.path : path);
      if (stat) {
        write_stat(json, *stat);
      }
      json.end();
    }
    json.end();
  } else if (!first.path.empty()) {
    subject().path = first.path;
    json.field("path", first.path);
  } else if (first.stat) {
    write_stat(json, *first.stat);
  } else {
    json.field("deleted", 1).field("done", true);
  }
  json.field("zxid", hex_id(raw(context_->scope().session().last_zxid())));
  reply(json.field("atomic", context_->are_checks_atomic()).field("warnings", warnings_));
}

void TransactionCall::refuse_recreated(std::size_t step) {
  zk::Error error = context_->refuse_recreated(steps_[step].operation.path).error();
  error.failed_operation = step;
  refuse(error);
}

void TransactionCall::refuse(const zk::Error& error) {
  if (error.outcome != zk::Outcome::unknown &&
      (error.code == zk::Code::session_expired || error.code == zk::Code::closed)) {
    fail_for(error);
    return;
  }
  // The client library names the limit when it refuses a request for its size.
  if (error.code == zk::Code::bad_arguments && error.message.contains("jute.maxbuffer")) {
    fail({413, "TooLarge",
          fmt::format("The request is larger than the {} bytes that jute.maxbuffer allows.",
                      host().settings().request_bytes_max)});
    return;
  }
  const HttpRefusal answer = refusal_of(error, context_->cause());
  JsonWriter json;
  if (lists_results_ && error.failed_operation) {
    json.field("failed_operation", error.failed_operation).key("results").begin_array();
    for (std::size_t at = 0; at < steps_.size(); ++at) {
      json.begin_object();
      json.field("op", steps_[at].verb).field("path", steps_[at].operation.path);
      json.field("error", at == error.failed_operation ? answer.code : "RolledBack").end();
    }
    json.end();
  }
  fail(answer, std::move(json));
}

}  // namespace quorate::http_api
