#include "replicated_log/node/writes/write_forwarder.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "replicated_log/formats/entry/configuration.hpp"
#include "support/base/ensure.hpp"
#include "support/base/limits.hpp"

namespace quorate::node {
namespace {

constexpr std::size_t command_overhead_bytes = 64;       // An upper bound for a command's header.
constexpr std::size_t forward_message_bytes = 1U << 20;  // A message ends with the write that reaches this size.
constexpr std::int64_t resend_timeout_us_max = 30'000'000;
constexpr std::int64_t slow_link_bytes_per_us = 10;  // A working link is assumed to be at least this fast.

}  // namespace

bool WriteForwarder::has_room(std::size_t bytes) const {
  const raft::Limits& limits = core_.config().limits;
  return own_.waiting() == 0 || (own_.waiting() < limits.uncommitted_entries_max &&
                                 own_.waiting_bytes() + bytes + command_overhead_bytes <= limits.uncommitted_bytes_max);
}

std::uint64_t WriteForwarder::enqueue(Caller caller, std::uint8_t kind, ByteView body) {
  return own_.add(caller, [kind, body](std::string& out, const formats::StreamId& stream, std::uint64_t number) {
    formats::encode_command(out, {.kind = kind, .stream = stream, .number = number}, body);
  });
}

std::uint64_t WriteForwarder::raise_level(std::uint32_t level) {
  std::string body;
  formats::encode_feature_level(body, level);
  queued_level_ = std::max(queued_level_, level);
  return enqueue(Caller{.thread = Caller::any_term}, formats::raise_level_kind, body);
}

// Replaces each refused raise of the feature level by a command with the same number. That is a raise to the base level
// if this is allowed, so that a new cluster never serves below it, and otherwise a no-op. A write that needed more then
// fails on every server alike.
void WriteForwarder::abandon_refused_raises(std::vector<Blob>& commands) {
  formats::EntryFacts facts;
  for (Blob& bytes : commands) {
    if (!state_.format().check_command(bytes.view(), facts) || facts.command.kind != formats::raise_level_kind ||
        !may_raise_ || may_raise_(facts.feature_level)) {
      continue;
    }
    formats::CommandHeader header{
        .kind = formats::abandoned_kind, .stream = facts.command.stream, .number = facts.command.number};
    std::string body;
    if (state_.feature_level() < formats::base_feature_level && may_raise_(formats::base_feature_level)) {
      header.kind = formats::raise_level_kind;
      formats::encode_feature_level(body, formats::base_feature_level);
    }
    std::string command;
    formats::encode_command(command, header, body);
    bytes = Blob::adopt(std::move(command));
  }
  if (own_.unresolved() == 0 && intake_.waiting() == 0) {
    queued_level_ = 0;
  }
}

// Writes that the snapshot does not include stay queued, even though their clients have been disconnected. Dropping
// them would leave a gap in the write numbers.
void WriteForwarder::on_installed() {
  const std::uint64_t first_missing = state_.streams().next(own_.id());
  while (own_.first_unresolved() < first_missing) {
    resolve();
  }
}

void WriteForwarder::on_new_leader(bool was_leader) {
  if (was_leader) {
    own_.give_up_decisions();
  }
  intake_ = StreamIntake();
  gatherer_ = BatchGatherer();
  syncs_ = SyncCounter();
  if (core_.leader() != core_.self()) {
    resend_all();
    return;
  }
  // An earlier leader may have appended some of the unapplied writes already.
  const std::uint64_t first = own_.has_unresolved() ? streams_in_log().next(own_.id()) : own_.first_unresolved();
  ensure(own_.expect(first), "the log holds no write that this server never made");
}

// Returns the StreamTable as it will be once the whole log is applied. This must match AppliedState::advance().
StreamTable WriteForwarder::streams_in_log() {
  StreamTable table = state_.streams();
  raft::Configuration members = state_.configuration();
  bool has_members = raw(state_.configuration_entry().index) > 0;
  std::vector<raft::Entries> rows;
  core_.log().rows(next(state_.applied()), core_.log().last().index, rows);
  for (const raft::Entries& row : rows) {
    for (const raft::Entry& entry : row) {
      if (entry.kind == raft::EntryKind::configuration) {
        members = *formats::decode_configuration(entry.command.view());
        has_members = true;
        table.keep_members(members);
      } else if (entry.kind == raft::EntryKind::command) {
        formats::CommandHeader command;
        ensure(formats::decode_command(entry.command.view(), command).has_value(),
               "a command in the log has been checked (R-121)");
        if (!has_members || is_of_member(members, command.stream)) {
          table.judge(command.stream, command.number);
        }
      }
    }
  }
  return table;
}

void WriteForwarder::propose(bool must_wait) {
  own_.close_batch();
  const bool is_held =
      core_.leader() == core_.self() &&
      gatherer_.holds(clock_.now(), own_.waiting() + intake_.waiting(), core_.commit_index(), core_.log().last().index);
  if (!must_wait && !is_held) {
    intake_.gather(own_, core_.room(), proposal_);
  }
  if (queued_level_ > state_.feature_level()) [[unlikely]] {
    abandon_refused_raises(proposal_);
  }
  if (!proposal_.empty()) {
    ensure(core_.propose(proposal_, clock_.log_time()).has_value(),
           "the core accepts a proposal that fits its reported capacity (R-317)");
    gatherer_.on_proposed(clock_.now(), core_.log().last().index);
    for (const NodeId server : intake_.gathered_from()) {
      core_.await_commit(server);
    }
    stats_.proposals += proposal_.size();
    for (const Blob& command : proposal_) {
      const auto bytes = static_cast<std::int64_t>(command.view().size());
      stats_.proposal_bytes_last = bytes;
      stats_.proposal_bytes_min = stats_.proposal_bytes_min < 0 ? bytes : std::min(stats_.proposal_bytes_min, bytes);
      stats_.proposal_bytes_max = std::max(stats_.proposal_bytes_max, bytes);
    }
    proposal_.clear();
  }
  for (const raft::Progress& follower : core_.peers()) {
    stats_.log_syncs += syncs_.observe(follower) ? 1U : 0U;
  }
}

Result<void> WriteForwarder::check(NodeId from, const formats::StreamWrites& writes) {
  if (writes.stream.server != from || writes.first == 0 || writes.first + writes.commands.size() < writes.first) {
    return failure(ErrorCode::invalid, "a peer forwarded writes from another server's stream");
  }
  std::uint64_t number = writes.first;
  formats::EntryFacts facts;
  for (const Blob& bytes : writes.commands) {
    if (Result<void> checked = state_.format().check_command(bytes.view(), facts); !checked) {
      return checked;
    }
    if (facts.command.stream != writes.stream || facts.command.number != number || !facts.may_be_forwarded) {
      return failure(ErrorCode::invalid, "a peer forwarded an invalid write");
    }
    queued_level_ = std::max(queued_level_, facts.feature_level);
    ++stats_.forwarded[facts.command.kind];
    ++number;
  }
  return {};
}

void WriteForwarder::accept(formats::StreamWrites&& writes, std::vector<formats::PeerEnvelope>& out) {
  if (!intake_.knows_log()) {
    intake_.learn_log(streams_in_log());
  }
  const formats::StreamId stream = writes.stream;
  if (const std::optional<std::uint64_t> missing = intake_.offer(std::move(writes))) {
    out.emplace_back(stream.server,
                     formats::StreamExpected{.term = core_.term(), .stream = stream, .number = *missing});
  }
}

void WriteForwarder::forward(NodeId leader, Term term, std::vector<formats::PeerEnvelope>& out) {
  own_.close_batch();  // A server that has just begun to serve may have queued a raise since propose().
  while (own_.waiting() > 0 && own_.under_way_bytes() < stream_window_bytes) {
    formats::StreamWrites writes{.term = term, .stream = own_.id(), .first = own_.next(), .commands = {}};
    std::size_t bytes = 0;
    const auto admit = [&writes, &bytes](std::size_t command_bytes) {
      const bool is_admitted = bytes < forward_message_bytes && writes.commands.size() < limits::batch_entries_max;
      bytes += command_bytes;
      return is_admitted;
    };
    own_.take(writes.commands, admit);
    ensure(!writes.commands.empty(), "the waiting writes are in closed batches");
    // The leader may have been downgraded since a raise of the feature level was queued. It would then close the link
    // each time that it receives the raise.
    if (queued_level_ > state_.feature_level()) [[unlikely]] {
      abandon_refused_raises(writes.commands);
    }
    out.emplace_back(leader, std::move(writes));
  }
}

void WriteForwarder::resend_all() {
  own_.rewind();
  oldest_unapplied_ = own_.first_unresolved();
  progress_at_ = clock_.now();
  resend_timeout_us_ = core_.config().timing.election_us;
  last_expected_ = 0;
}

Result<void> WriteForwarder::resend_from(const formats::StreamExpected& expected) {
  // Ignore repeats. The leader reports the same gap for every message that follows the gap.
  if (expected.stream != own_.id() || expected.number == last_expected_) {
    return {};
  }
  if (!own_.expect(expected.number)) {
    return failure(ErrorCode::invalid, "the leader expects a write that this server never sent");
  }
  last_expected_ = expected.number;
  return {};
}

// Writes are normally resent on a reconnect, so this timeout only covers losses that no connection event reports. The
// timeout adapts to the observed delay and doubles after each resend, because duplicates would burden a slow link.
void WriteForwarder::resend_if_stalled() {
  const std::int64_t waited_us = elapsed_us(progress_at_, clock_.now());
  const std::int64_t transfer_us = static_cast<std::int64_t>(own_.under_way_bytes()) / slow_link_bytes_per_us;
  if (own_.first_unresolved() != oldest_unapplied_ || own_.next() == own_.first_unresolved()) {
    oldest_unapplied_ = own_.first_unresolved();
    progress_at_ = clock_.now();
    resend_timeout_us_ = std::clamp(2 * waited_us, core_.config().timing.election_us, resend_timeout_us_max);
  } else if (waited_us >= resend_timeout_us_ + transfer_us) {
    const std::int64_t doubled_us = std::min(2 * resend_timeout_us_, resend_timeout_us_max);
    resend_all();
    resend_timeout_us_ = doubled_us;
  }
}

}  // namespace quorate::node
