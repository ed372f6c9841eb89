#include "zookeeper/replica/front/requests/write_submitter.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "zookeeper/replica/common/acl_inheritance.hpp"
#include "zookeeper/replica/common/read_answers.hpp"
#include "zookeeper/replica/front/common/amplification.hpp"
#include "zookeeper/replica/front/connections/frames.hpp"
#include "zookeeper/replica/front/keeper/keeper_requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/readable.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t small_value_bytes = 8192;

// Returns the size of the largest value in the connection's writes in flight, which a later read might return. Values
// of up to small_value_bytes count as 0.
std::size_t growth_in_flight(const Connection& connection) {
  return connection.writes.first_ordinal < connection.writes.value_bytes_end ? connection.writes.value_bytes_max : 0;
}

std::size_t longest_value_in(const wire::MultiRequest& multi) {
  std::size_t longest = 0;
  for (const tree::Operation& operation : multi.operations) {
    if (const auto* create = std::get_if<tree::Create>(&operation)) {
      longest = std::max(longest, create->data.size());
    } else if (const auto* set = std::get_if<tree::SetData>(&operation)) {
      longest = std::max(longest, set->data.size());
    }
  }
  return longest;
}

// Records a write's value size for growth_in_flight(). The maximum is reset only when all writes with large values are
// answered. A stale maximum cannot block reads forever: a read that is not attached holds back later writes, so the
// writes in flight drain.
void note_value(Connection& connection, std::uint64_t ordinal, std::size_t bytes) {
  if (bytes > small_value_bytes) {
    connection.writes.value_bytes_max = std::max(growth_in_flight(connection), bytes);
    connection.writes.value_bytes_end = ordinal + 1;
  }
}

}  // namespace

std::optional<WriteSubmitter::Carrier> WriteSubmitter::find_carrier(const Connection& connection) {
  if (!may_attach_reads(connection)) {
    return std::nullopt;
  }
  const ByteView input = connection.input.view();
  ByteView rest = input;
  for (std::size_t count = 0; count <= CarriedReads::count_max; ++count) {
    const ByteView reads = input.substr(0, input.size() - rest.size());
    const std::optional<ByteView> frame = next_frame(rest, config_);
    const wire::OpcodeInfo* info = frame ? request_in(*frame, config_) : nullptr;
    if (info == nullptr || !info->from_client) {
      break;
    }
    if (info->op_class != wire::OpClass::write) {
      continue;
    }
    // Do not attach reads to a reconfig, which may be answered without a log entry, or to a closeSession, which may be
    // applied after its connection is gone.
    if (count == 0 || info->opcode == wire::Opcode::reconfig || info->opcode == wire::Opcode::close_session ||
        flow_.is_large(reads.size())) {
      break;
    }
    const std::size_t used = connection.output.size() + connection.writes.reply_bytes;
    const CarriedReads::Budget budget{.bytes = config_.carried_bytes_max - std::min(used, config_.carried_bytes_max),
                                      .reply_bytes_min = growth_in_flight(connection)};
    const auto run = carried_.measure(reads, config_, connection.credentials(), budget);
    return run ? std::optional(Carrier{.reads = *run, .info = info, .frame = *frame}) : std::nullopt;
  }
  return std::nullopt;
}

bool WriteSubmitter::submit(Connection& connection, std::int32_t xid, const wire::OpcodeInfo& info, ByteView frame,
                            const CarriedReads::Run& before) {
  const ByteView received = frame.substr(wire::request_header_bytes);
  const wire::Request& request = decoder_.request();
  if (decoder_.decode(connection, info.opcode, received) != tree::Status::ok ||
      (config_.checks_acls_early && decoder_.check_acls(connection) != tree::Status::ok) ||
      (config_.keeper_extensions && !is_admissible(view_, request))) {
    return false;
  }
  const auto* multi = info.opcode == wire::Opcode::multi ? std::get_if<wire::MultiRequest>(&request) : nullptr;
  const ByteView body = with_final_acls(connection, received);
  if (before.count > 0) {
    push_reads(connection, before);
  }
  const std::uint64_t ordinal = connection.writes.first_ordinal + connection.writes.unanswered.size();
  submissions_.push_back({.kind = wire::CommandKind::client_request,
                          .connection = connection.self,
                          .session = connection.session.id,
                          .generation = connection.session.generation,
                          .credentials = connection.credentials(),
                          .credentials_bytes = connection.auth.credentials_bytes,
                          .xid = xid,
                          .opcode = info.opcode,
                          .request = body,
                          .reads = before.frames,
                          .read_count = static_cast<std::uint32_t>(before.count),
                          .read_dialect = connection.read_dialect(config_.keeper_extensions),
                          .ordinal = ordinal,
                          .level_needed = wire::level_needed_by(request)});
  const Unanswered write{
      .received = connection.receiving.received,
      .xid = xid,
      .bytes = static_cast<std::uint32_t>(body.size() + connection.auth.credentials_bytes + before.bytes),
      .large_bytes = static_cast<std::uint32_t>(flow_.is_large(frame.size()) ? frame.size() : 0),
      .multi_operations = static_cast<std::uint32_t>(multi ? multi->operations.size() : 0),
      .ephemeral_bytes = static_cast<std::uint32_t>(ephemeral_bytes_of(request)),
      .reply_bytes = static_cast<std::uint32_t>(before.bytes),
      .is_reconfig = info.opcode == wire::Opcode::reconfig};
  flow_.push_unanswered(connection, write);
  connection.stats.last_operation = info.short_name;
  connection.stats.last_xid = xid;
  connection.receiving.is_closed = info.opcode == wire::Opcode::close_session;
  if (frame.size() > small_value_bytes) {
    note_value(connection, ordinal, multi != nullptr ? longest_value_in(*multi) : frame.size());
  }
  return true;
}

bool WriteSubmitter::creates_ephemeral(const Connection& connection, const wire::OpcodeInfo& info, ByteView frame) {
  return decoder_.decode(connection, info.opcode, frame.substr(wire::request_header_bytes)) == tree::Status::ok &&
         ephemeral_bytes_of(decoder_.request()) > 0;
}

// Replaces invalid UTF-8 in the ACLs of the decoded body, or else fills in the inherited ones. It does neither if the
// result would be too large for a log entry.
ByteView WriteSubmitter::with_final_acls(const Connection& connection, ByteView body) {
  std::string storage;
  const ByteView rewritten = wire::with_readable_acls(body, decoder_.scratch(), storage);
  if (rewritten.data() != body.data()) {
    return rewritten.size() > limits::frame_bytes_ceiling ? body : rewritten_bodies_.emplace_back(std::move(storage));
  }
  auto inherited = with_inherited_acls(view_.stored(), connection.credentials(), decoder_.request(), body);
  return inherited ? ByteView(rewritten_bodies_.emplace_back(std::move(*inherited))) : body;
}

// Reads are not attached in three cases: per-request checks are enabled, which attached reads would bypass; the input
// holds a ping that has already been answered; or the write is likely to be refused, which could fail the reads too.
bool WriteSubmitter::may_attach_reads(const Connection& connection) const {
  constexpr std::int64_t refusals_last_us = 1'000'000;
  const bool checks_each_request = config_.throttled_op_wait_ms > 0 || config_.drops_late_requests ||
                                   config_.request_throttle_max > 0 || !connection.writes.attaches_reads;
  const std::size_t limit = config_.tree_bytes_max;
  const tree::Tree& tree = view_.stored();
  const bool is_nearly_full = limit != 0 && tree.live_bytes() + tree.idle_bytes() > limit / 10 * 9;
  return !checks_each_request && !is_nearly_full &&
         connection.receiving.pings_answered <= connection.receiving.consumed &&
         !(last_refusal_ && elapsed_us(*last_refusal_, clock_.now()) < refusals_last_us);
}

void WriteSubmitter::push_reads(Connection& connection, const CarriedReads::Run& reads) {
  bool needs_barrier = reads.has_sync || connection.barrier.level != ReadLevel::session;
  for (ByteView rest = reads.frames; !rest.empty(); ++connection.writes.reads_attached) {
    wire::Reader reader(rest);
    const std::int32_t length = reader.read_int();
    const std::int32_t xid = reader.read_int();
    connection.stats.last_xid = xid;
    connection.stats.last_operation = wire::find_opcode(reader.read_int(), dialect_of(config_))->short_name;
    flow_.push_unanswered(connection, {.received = connection.receiving.received,
                                       .xid = xid,
                                       .is_read = true,
                                       .needs_barrier = std::exchange(needs_barrier, false)});
    rest.remove_prefix(length_bytes + static_cast<std::size_t>(length));
  }
}

}  // namespace quorate::replica
