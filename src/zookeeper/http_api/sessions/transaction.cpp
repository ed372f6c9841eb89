#include "zookeeper/http_api/sessions/transaction.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>

#include "support/base/text.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/http_api/sessions/write_checks.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/errors.hpp"

namespace quorate::http_api {

namespace {

wire::StepKind kind_of(const TransactionStep& step) {
  using enum wire::StepKind;
  return step.verb == "put"     ? put
         : step.verb == "get"   ? get
         : step.verb == "stat"  ? stat
         : step.verb == "holds" ? holds
                                : plain;
}

void write_step_keys(JsonWriter& json, const TransactionStep& step, const wire::StepResult& result) {
  if (step.verb == "get" || step.verb == "stat") {
    json.field("exists", result.stat.has_value());
  } else if (step.verb == "put") {
    json.field("created", !result.path.empty());
  }
  if (result.stat && step.verb != "create") {
    write_stat(json, *result.stat);
  }
  if (result.stat && step.verb == "get") {
    write_bytes(json, is_null(result.data) ? std::nullopt : std::optional(result.data));
  }
}

}  // namespace

// `holds` needs no plan. A holder keeps the lock while its key exists, so a check of that key will do (W-113).
bool Transaction::needs_plan() const {
  return sequence > 0 || else_from || std::ranges::any_of(steps, [](const TransactionStep& step) {
           return kind_of(step) != wire::StepKind::plain && kind_of(step) != wire::StepKind::holds;
         });
}

wire::TransactionPlan Transaction::plan(std::size_t request_bytes_max) const {
  wire::TransactionPlan made{
      .result_bytes_max = wire::result_bytes_limit(request_bytes_max), .sequence = sequence, .else_from = else_from};
  made.steps.reserve(steps.size());
  for (const TransactionStep& step : steps) {
    made.steps.push_back({.kind = kind_of(step), .inherits_acl = step.inherits_acl(), .czxid = step.czxid});
  }
  return made;
}

void Transaction::write_results(JsonWriter& json, const wire::TransactionReply& reply) const {
  if (lists_results) {
    json.field("succeeded", !reply.diversion);
    if (reply.diversion) {
      json.field("failed_operation", reply.diversion->step);
      json.field("failure", refusal_for(*reply.diversion).refusal.code);
    }
    json.key("results").begin_array();
    std::size_t at = reply.diversion ? else_from.value_or(0) : 0;
    for (const wire::StepResult& result : reply.results) {
      const TransactionStep& step = steps.at(at++);
      json.begin_object();
      json.field("op", step.verb).field("path", result.path.empty() ? step.operation.path : result.path);
      write_step_keys(json, step, result);
      json.end();
    }
    json.end();
  } else if (steps.front().verb == "create") {
    json.field("path", reply.results.front().path);
  } else if (steps.front().verb == "delete") {
    json.field("deleted", 1).field("done", true);
  } else {
    write_step_keys(json, steps.front(), reply.results.front());
  }
  json.field("zxid", hex_id(raw(reply.zxid)));
}

void Transaction::write_failure(JsonWriter& json, const StepRefusal& failure) const {
  if (!lists_results || !failure.step) {
    return;
  }
  const std::size_t middle = else_from.value_or(steps.size());
  const bool is_in_else = *failure.step >= middle;
  const std::size_t from = is_in_else ? middle : 0;
  if (is_in_else) {
    json.field("in_else", true);
  }
  json.field("failed_operation", *failure.step - from).key("results").begin_array();
  for (std::size_t at = from; at < (is_in_else ? steps.size() : middle); ++at) {
    json.begin_object();
    json.field("op", steps[at].verb).field("path", steps[at].operation.path);
    json.field("error", at == *failure.step ? failure.refusal.code : "RolledBack").end();
  }
  json.end();
}

StepRefusal Transaction::refusal_for(const wire::StepFailure& failure) const {
  using Reason = wire::StepFailure::Reason;
  if (failure.reason == Reason::superseded || failure.reason == Reason::sequence_reused) {
    return {.refusal = out_of_order(failure.reason)};
  }
  const TransactionStep& step = steps.at(failure.step);
  const std::string& path = step.operation.path;
  HttpRefusal refusal;
  if (failure.reason == Reason::recreated) {
    refusal = {409, "Recreated", path + " was deleted and created again since it was read."};
  } else if (failure.reason == Reason::not_holder) {
    refusal = {409, "NotHolder",
               step.verb == "holds" ? path + " is not held by this session."
                                    : path + " only waits in the queue of its lock, and does not hold it."};
  } else if (failure.reason == Reason::too_large) {
    refusal = {413, "TooLarge",
               path + ": the transaction reads too much, or creates too many parents or ACLs. Nothing was changed."};
  } else if (failure.status == tree::Status::node_exists && step.verb == "put") {
    refusal = {409, "NodeExists", path + " exists with another ACL. Change that ACL first, or leave out acl."};
  } else {
    const wire::ErrorInfo* const info = wire::find_error(failure.status);
    const bool lacks_parent = failure.status == tree::Status::no_node && step.verb == "create";
    refusal =
        refusal_of({.code = static_cast<zk::Code>(failure.status),
                    .message = fmt::format("{}: {}", lacks_parent ? tree::parent_of(path) : std::string_view(path),
                                           info == nullptr ? "unknown error" : info->meaning)});
  }
  return {.refusal = failure.status == tree::Status::unimplemented ? ttls_are_off() : refusal, .step = failure.step};
}

}  // namespace quorate::http_api
