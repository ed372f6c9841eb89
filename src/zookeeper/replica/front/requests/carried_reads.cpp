#include "zookeeper/replica/front/requests/carried_reads.hpp"

#include <algorithm>
#include <variant>

#include "support/base/ensure.hpp"
#include "zookeeper/replica/common/prefetch.hpp"
#include "zookeeper/replica/front/connections/frames.hpp"
#include "zookeeper/replica/front/keeper/read_batch.hpp"
#include "zookeeper/replica/front/keeper/read_cost.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t stat_reply_bytes = 100;

bool is_ever_carried(wire::Opcode opcode, bool has_keeper_extensions) {
  switch (opcode) {
    case wire::Opcode::get_data:
    case wire::Opcode::exists:
    case wire::Opcode::get_children:
    case wire::Opcode::get_children2:
    case wire::Opcode::multi_read:
    case wire::Opcode::get_acl:
    case wire::Opcode::get_all_children_number:
    case wire::Opcode::add_watch:
    case wire::Opcode::check_watches:
    case wire::Opcode::remove_watches:
    case wire::Opcode::sync:
    case wire::Opcode::ping:
      return true;
    case wire::Opcode::filtered_list:
    case wire::Opcode::list_with_data:
    case wire::Opcode::list_recursive:
    case wire::Opcode::check:
    case wire::Opcode::check_not_exists:
    case wire::Opcode::check_stat:
      return has_keeper_extensions;
    default:
      return false;
  }
}

// Whether the answer for `path` may include znodes that a server computes for itself (KE-201, U-201).
bool depends_on_server(std::string_view path, const FrontConfig& config) {
  return path == wire::extensions_path ||
         (config.keeper_extensions && (path.starts_with(keeper_path) || named(path) == "/"));
}

}  // namespace

std::optional<wire::RequestHeader> CarriedReads::decode(ByteView frame, bool has_keeper_extensions) {
  const auto header = wire::decode_header(frame);
  const wire::Dialect dialect = has_keeper_extensions ? wire::Dialect::keeper : wire::Dialect::zookeeper;
  const bool is_decoded = header && is_ever_carried(wire::Opcode{header->type}, has_keeper_extensions) &&
                          wire::decode_request(wire::Opcode{header->type}, frame.substr(wire::request_header_bytes),
                                               scratch_, request_, dialect) == tree::Status::ok;
  return is_decoded ? header : std::nullopt;
}

std::optional<CarriedReads::Run> CarriedReads::measure(ByteView frames, const FrontConfig& config,
                                                       tree::CredentialsView credentials, Budget budget) {
  Run run{.frames = frames, .bytes = frames.size()};
  prefetch_reads(view_.stored(), frames);
  for (ByteView rest = frames; !rest.empty() && run.bytes <= budget.bytes; ++run.count) {
    const std::optional<ByteView> frame = next_frame(rest, config);
    const auto header = frame ? decode(*frame, config.keeper_extensions) : std::nullopt;
    if (header && wire::Opcode{header->type} == wire::Opcode::sync) {
      run.has_sync = true;
      run.bytes += stat_reply_bytes + frame->size();
      continue;
    }
    const auto reply =
        header ? reply_bytes(wire::Opcode{header->type}, config, credentials, budget.bytes - run.bytes) : std::nullopt;
    if (!reply) {
      return std::nullopt;
    }
    run.bytes += std::max(*reply, budget.reply_bytes_min);
    run.cost += *reply > small_reply_bytes ? *reply : 0;
  }
  return run.bytes <= budget.bytes ? std::optional(run) : std::nullopt;
}

std::span<const wire::ReadOperation> CarriedReads::batch(wire::Opcode opcode) {
  if (const auto* multi = std::get_if<wire::MultiReadRequest>(&request_)) {
    return multi->operations;
  }
  if (opcode == wire::Opcode::get_children || opcode == wire::Opcode::get_children2) {
    const auto& wanted = std::get<wire::PathWatchRequest>(request_);
    list_ = {.opcode = opcode, .path = wanted.path, .watch = wanted.watch};
    return {&list_, 1};
  }
  const auto* operation = std::get_if<wire::ReadOperation>(&request_);
  return {operation, operation == nullptr ? 0U : 1U};
}

std::optional<std::size_t> CarriedReads::reply_bytes(wire::Opcode opcode, const FrontConfig& config,
                                                     tree::CredentialsView credentials, std::size_t limit) {
  const auto is_local = [&config](const auto& request) {
    if constexpr (requires { request.path; }) {
      return depends_on_server(request.path, config);
    } else {
      return false;
    }
  };
  const std::span<const wire::ReadOperation> operations = batch(opcode);
  if (std::visit(is_local, request_) || std::ranges::any_of(operations, is_local)) {
    return std::nullopt;
  }
  const SizeLimits& sizes = config.sizes;
  limit = std::min({limit, sizes.list_bytes_max, sizes.multi_read_bytes_max, sizes.keeper_reply_bytes_max});
  std::size_t bytes = operations.empty() ? stat_reply_bytes : cost_of_reads(view_, credentials, operations, limit);
  if (opcode == wire::Opcode::get_data) {
    const auto znode = view_.stored().find(named(std::get<wire::PathWatchRequest>(request_).path));
    bytes += znode ? znode->data.size() : 0;
  }
  return bytes <= limit ? std::optional(bytes) : std::nullopt;
}

void CarriedReads::answer_next(const ReadingClient& client, ReadDialect dialect, Zxid zxid, ByteView& frames,
                               tree::Status refusal, std::size_t bytes_max) {
  const auto length = static_cast<std::size_t>(wire::Reader(frames).read_int());
  const auto request = decode(frames.substr(length_bytes, length), dialect != ReadDialect::zookeeper);
  ensure(request.has_value(), "a read that is attached to a write has been validated");
  frames.remove_prefix(length_bytes + length);
  const wire::Opcode opcode{request->type};
  wire::ReplyHeader header{.xid = request->xid, .zxid = zxid};
  const bool is_refused = refusal != tree::Status::ok && opcode != wire::Opcode::ping;
  header.status = is_refused ? refusal : answer(client, header, opcode, dialect, bytes_max);
  if (header.status != tree::Status::ok) {
    wire::encode_header_only(client.out, header);
  }
}

tree::Status CarriedReads::answer(const ReadingClient& client, const wire::ReplyHeader& header, wire::Opcode opcode,
                                  ReadDialect dialect, std::size_t bytes_max) {
  if (const auto* check = std::get_if<tree::Check>(&request_)) {
    const tree::Status status = view_.stored().check(client.credentials, *check);
    if (status == tree::Status::ok) {
      wire::encode_header_only(client.out, header);
    }
    return status;
  }
  const std::span<const wire::ReadOperation> operations = batch(opcode);
  const bool is_multi = opcode == wire::Opcode::multi_read;
  if (operations.empty() && !is_multi) {
    return answer_simple_read(client, view_.stored(), header, opcode, request_);
  }
  const std::size_t cost = cost_of_reads(view_, client.credentials, operations, bytes_max);
  if (cost > bytes_max) {
    return status_of(Refusal::busy);
  }
  const ReadBatch::Form form =
      is_multi ? ReadBatch::form_of(operations, dialect == ReadDialect::keeper_client) : ReadBatch::Form::single;
  ReadBatch(view_, client).answer(header, operations, form, cost);
  return tree::Status::ok;
}

}  // namespace quorate::replica
