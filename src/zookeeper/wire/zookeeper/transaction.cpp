#include "zookeeper/wire/zookeeper/transaction.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "support/base/checksum.hpp"
#include "support/base/limits.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::wire {
namespace {

constexpr std::int32_t plan_type = std::to_underlying(Opcode::transaction_plan);

bool fits(StepKind kind, const tree::Operation& operation) {
  const auto* const create = std::get_if<tree::Create>(&operation);
  const auto* const remove = std::get_if<tree::Delete>(&operation);
  if ((create != nullptr && (create->if_absent || create->imported != nullptr)) ||
      (remove != nullptr && remove->mode != tree::DeleteMode::plain) ||
      std::holds_alternative<tree::RaiseCounter>(operation)) {
    return false;
  }
  switch (kind) {
    case StepKind::plain:
      return true;
    case StepKind::put:
      return create != nullptr && !tree::is_sequential(create->mode);
    case StepKind::get:
    case StepKind::stat:
    case StepKind::holds:
      return std::holds_alternative<tree::Check>(operation);
    case StepKind::release:
      return remove != nullptr;
  }
  return false;
}

void append_failure(std::string& out, const std::optional<StepFailure>& failure) {
  Writer writer(out);
  writer.write_bool(failure.has_value());
  if (failure) {
    writer.write_int(static_cast<std::int32_t>(failure->step));
    writer.write_int(std::to_underlying(failure->status));
    out.push_back(static_cast<char>(failure->reason));
  }
}

std::optional<StepFailure> read_failure(Reader& reader) {
  if (!reader.read_bool()) {
    return std::nullopt;
  }
  return StepFailure{.step = static_cast<std::uint32_t>(reader.read_int()),
                     .status = tree::Status{reader.read_int()},
                     .reason = StepFailure::Reason{reader.read_byte()}};
}

}  // namespace

// The margin holds the stats and paths of 5,000 steps beside the largest value.
std::int32_t result_bytes_limit(std::size_t request_bytes_max) {
  constexpr std::size_t margin_bytes = 1U << 20;
  return static_cast<std::int32_t>(std::min(request_bytes_max + margin_bytes, limits::frame_bytes_ceiling));
}

std::string encode_plan_element(const TransactionPlan& plan) {
  std::string out;
  Writer writer(out);
  writer.write_int(plan_type);
  writer.write_bool(false);
  writer.write_int(-1);
  const std::size_t frame = writer.begin_frame();
  writer.write_int(plan.result_bytes_max);
  writer.write_long(plan.sequence);
  writer.write_int(plan.else_from ? static_cast<std::int32_t>(*plan.else_from) : -1);
  for (const PlannedStep& step : plan.steps) {
    out.push_back(static_cast<char>(step.kind));
    writer.write_bool(step.inherits_acl);
    writer.write_long(step.czxid);
  }
  writer.end_frame(frame);
  return out;
}

std::optional<TransactionPlan> decode_plan(ByteView bytes, std::span<const tree::Operation> operations) {
  Reader reader(bytes);
  TransactionPlan plan{.result_bytes_max = reader.read_int(), .sequence = reader.read_long()};
  if (const std::int32_t else_from = reader.read_int(); else_from != -1) {
    plan.else_from = static_cast<std::uint32_t>(else_from);
  }
  plan.steps.reserve(operations.size());
  for (const tree::Operation& operation : operations) {
    plan.steps.push_back(
        {.kind = StepKind{reader.read_byte()}, .inherits_acl = reader.read_bool(), .czxid = reader.read_long()});
    if (!fits(plan.steps.back().kind, operation)) {
      return std::nullopt;
    }
  }
  if (!reader.ok() || reader.remaining() > 0 || plan.result_bytes_max < 0 || plan.sequence < 0 ||
      plan.else_from.value_or(0) > operations.size()) {
    return std::nullopt;
  }
  return plan;
}

// The hash leaves out result_bytes_max, because that depends on the server that has taken the request.
std::int64_t fingerprint_of(ByteView body) {
  constexpr std::size_t sequence_offset = 17;
  return static_cast<std::int64_t>(checksum(body.substr(std::min(sequence_offset, body.size()))));
}

void append_step_result(std::string& out, const StepResult& result) {
  Writer writer(out);
  writer.write_string(result.path);
  writer.write_bool(result.stat.has_value());
  if (result.stat) {
    write_stat(writer, *result.stat);
    writer.write_buffer(result.data);
  }
}

std::string encode_reply_start(const TransactionReply& reply) {
  std::string out;
  Writer writer(out);
  writer.write_int(plan_type);
  writer.write_bool(reply.is_repeated);
  writer.write_long(raw(reply.zxid));
  append_failure(out, reply.diversion);
  append_failure(out, reply.error);
  return out;
}

void mark_as_repeated(std::string& body) {
  body.at(sizeof(plan_type)) = 1;
}

std::optional<TransactionReply> decode_transaction_reply(ByteView body) {
  Reader reader(body);
  if (reader.read_int() != plan_type) {
    return std::nullopt;
  }
  TransactionReply reply{.is_repeated = reader.read_bool(),
                         .zxid = Zxid{reader.read_long()},
                         .diversion = read_failure(reader),
                         .error = read_failure(reader)};
  while (reader.remaining() > 0) {
    StepResult& result = reply.results.emplace_back(StepResult{.path = reader.read_string()});
    if (reader.read_bool()) {
      result.stat = read_stat(reader);
      result.data = reader.read_buffer();
    }
  }
  return reader.ok() ? std::optional(std::move(reply)) : std::nullopt;
}

}  // namespace quorate::wire
