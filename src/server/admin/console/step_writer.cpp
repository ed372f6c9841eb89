#include "server/admin/console/step_writer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "server/admin/console/znode_json.hpp"
#include "wire/zookeeper/client/replies.hpp"
#include "wire/zookeeper/client/requests.hpp"

namespace quorate::server {
namespace {

constexpr std::size_t acls_in_flight_max = 64;

struct EncodedRequest {
  wire::Opcode opcode{};
  std::string body;
};

EncodedRequest encode_operation(const zk::Op& each) {
  const ByteView data = each.options.null_data ? null_bytes : ByteView(each.data);
  if (each.kind == zk::Op::Kind::create) {
    const std::vector<tree::AclEntry> acl = acl_views(each.options.acl);
    const tree::Create create{.path = each.path,
                              .data = data,
                              .acl = acl,
                              .mode = static_cast<tree::CreateMode>(each.options.mode),
                              .ttl = each.options.ttl.count()};
    return {wire::create_opcode(create), wire::encode_create(create)};
  }
  if (each.kind == zk::Op::Kind::set) {
    return {wire::Opcode::set_data, wire::encode_set_data(each.path, data, each.version)};
  }
  return each.kind == zk::Op::Kind::remove
             ? EncodedRequest{wire::Opcode::remove, wire::encode_delete(each.path, each.version)}
             : EncodedRequest{wire::Opcode::raise_counter, wire::encode_delete(each.path, each.counter)};
}

EncodedRequest encode_step(const history::UndoStep& step) {
  if (step.operations.empty()) {
    return {wire::Opcode::set_acl, wire::encode_set_acl(step.path, acl_views(step.acl), step.aversion)};
  }
  if (step.operations.size() == 1) {
    return encode_operation(step.operations.front());  // A znode of the largest size does not fit into a multi.
  }
  wire::MultiEncoder multi;
  for (const zk::Op& each : step.operations) {
    const EncodedRequest request = encode_operation(each);
    multi.add(request.opcode, request.body);
  }
  return {wire::Opcode::multi, multi.finish()};
}

std::string_view first_path_of(const history::UndoStep& step) {
  return step.operations.empty() ? step.path : step.operations.front().path;
}

StepOutcome step_outcome(const history::UndoStep& step, const LocalSession::Reply& reply) {
  const auto results =
      step.operations.size() > 1 ? wire::decode_multi_reply(reply.body, step.operations.size()) : std::nullopt;
  for (std::size_t at = 0; results && at < results->size(); ++at) {
    if (const tree::Status status{(*results)[at].fields.number}; status != tree::Status::ok) {
      return {status, step.operations[at].path};
    }
  }
  return {reply.status, first_path_of(step)};
}

}  // namespace

std::vector<tree::AclEntry> acl_views(const zk::Acl& acl) {
  std::vector<tree::AclEntry> views;
  views.reserve(acl.size());
  for (const zk::AclEntry& entry : acl) {
    views.push_back({.permissions = entry.permissions, .identity = {.scheme = entry.scheme, .id = entry.id}});
  }
  return views;
}

bool fits_into_frame(const history::UndoStep& step, std::size_t frame_bytes_max) {
  constexpr std::size_t header_bytes = 8;
  return header_bytes + encode_step(step).body.size() <= frame_bytes_max;
}

bool can_raise_counters(LocalSession& session) {
  const auto trial = session.request(wire::Opcode::raise_counter, wire::encode_delete("/", 0));
  return !trial || trial->status != tree::Status::unimplemented;
}

std::optional<StepOutcome> write_step(LocalSession& session, const history::UndoStep& step) {
  const EncodedRequest request = encode_step(step);
  const std::optional<LocalSession::Reply> reply = session.request(request.opcode, request.body);
  return reply ? std::optional(step_outcome(step, *reply)) : std::nullopt;
}

bool write_steps(LocalSession& session, const ApiCall& call, std::span<const history::UndoStep> steps,
                 const StepOptions& options) {
  for (const history::UndoStep& step : steps) {
    if (!fits_into_frame(step, options.frame_bytes_max)) {
      call.fail(413, "TooLarge",
                fmt::format("{} needs a larger request than jute.maxbuffer allows.", first_path_of(step)));
      return false;
    }
  }
  for (bool has_written = false; !steps.empty();) {
    // A multi waits for the one before it, on which it may depend. The setACL requests in a row do not.
    const auto ahead = steps.first(std::min(steps.size(), acls_in_flight_max));
    const auto multi =
        std::ranges::find_if(ahead, [](const history::UndoStep& step) { return !step.operations.empty(); });
    const auto round = steps.first(std::max<std::size_t>(static_cast<std::size_t>(multi - ahead.begin()), 1));
    steps = steps.subspan(round.size());
    for (const history::UndoStep& step : round) {
      const EncodedRequest request = encode_step(step);
      session.send(request.opcode, request.body);
    }
    std::optional<StepOutcome> refusal;
    for (const history::UndoStep& step : round) {
      const std::optional<LocalSession::Reply> reply = session.next_reply();
      if (!reply) {
        call.fail(503, "ConnectionLoss", options.unconfirmed);
        return false;
      }
      const auto outcome = step_outcome(step, *reply);
      has_written = has_written || outcome.first == tree::Status::ok;
      refusal = refusal || outcome.first == tree::Status::ok ? refusal : std::optional(outcome);
    }
    if (refusal) {
      fail_with(call, refusal->first, refusal->second, has_written ? options.partly_done : "");
      return false;
    }
  }
  return true;
}

}  // namespace quorate::server
