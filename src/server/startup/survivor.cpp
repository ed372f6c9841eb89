#include "server/startup/survivor.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ensure.hpp"
#include "base/limits.hpp"
#include "formats/entry/configuration.hpp"
#include "host/threads/true_random.hpp"
#include "net/clock.hpp"
#include "replica/writes/migration_proposer.hpp"
#include "server/config/config.hpp"
#include "server/config/loop_config.hpp"
#include "storage/snapshots.hpp"
#include "wire/disk/snapshot_items.hpp"
#include "wire/migration/step.hpp"

namespace quorate::server {

namespace {

// No cluster gives as many zxids between a member's last word and the end.
constexpr std::int64_t zxids_skipped = std::int64_t{1} << 32;
constexpr std::size_t entries_a_step = 8192;
constexpr std::size_t items_a_step = 64;

// Who leads here was no member of that cluster, nor can it have been: its members' writes, of whichever of their
// incarnations, count exactly as they did there.
constexpr storage::Identity executor{.node = NodeId{UINT64_MAX}, .incarnation_high = 1, .starts = 1};

raft::Member voter_of(const storage::Identity& identity) {
  return {.id = identity.node,
          .incarnation_high = identity.incarnation_high,
          .incarnation_low = identity.incarnation_low,
          .role = raft::MemberRole::voter};
}

raft::Configuration led_by_executor(raft::Configuration configuration) {
  configuration.outgoing.clear();
  configuration.leaves_automatically = false;
  for (raft::Member& member : configuration.members) {
    member.role = raft::MemberRole::learner;
  }
  configuration.members.push_back(voter_of(executor));
  return configuration;
}

replica::Restored led_by_executor(replica::Restored restored) {
  restored.log.configuration = led_by_executor(std::move(restored.log.configuration));
  const raft::ConfigurationCodec codec = formats::configuration_codec();
  for (raft::Entry& entry : restored.log.entries) {
    if (entry.kind == raft::EntryKind::configuration) {
      Result<raft::Configuration> configuration = codec.decode(entry.command.view());
      ensure(configuration.has_value(), "recovery hands out what can be carried out");
      entry.command = codec.encode(led_by_executor(std::move(*configuration)));
    }
  }
  restored.header.pending_change.reset();  // Its members are gone.
  restored.log.may_lack_last = false;      // And nobody is left who could know more.
  return restored;
}

}  // namespace

Survivor::Survivor(replica::Restored restored)
    : replica_(replica_config(Config{}, executor), led_by_executor(std::move(restored)), Prng(host::true_random())) {
  replica_.attach(0, mail_, watches_);
  // Once only: a leader that has time on its hands would go on with changes of members that others asked for. The log's
  // own time holds, not this machine's.
  replica_.node().tick(net::monotonic_now(), WallTime{});
  settle();
  ensure(replica_.node().is_serving(), "who votes alone leads");
  // A copy of ZooKeeper's tree becomes an ordinary one, on which writes can be tried (M-207).
  if (!replica_.service().owns_tree()) {
    is_partial_copy_ = replica_.migration().phase == wire::MigrationPhase::copying;
    replica_.migration_steps().propose({.kind = wire::MigrationStep::Kind::detach});
    settle();
  }
}

Result<void> Survivor::check_complete() const {
  if (is_partial_copy_) {
    return failure(ErrorCode::refused,
                   "the data is an unfinished copy of ZooKeeper's; use data from a time when quorate migrate status "
                   "showed the phase following");
  }
  return {};
}

void Survivor::settle() {
  do {
    replica_.node().take_output(output_);
    if (output_.token) {
      replica_.node().persisted(*output_.token);
    }
    while (replica_.apply(entries_a_step)) {
      mail_.clear();
    }
    mail_.clear();
  } while (replica_.node().has_output());
}

Result<std::size_t> Survivor::end_sessions() {
  if (const Result<void> complete = check_complete(); !complete) {
    return std::unexpected(complete.error());
  }
  std::vector<tree::Session> sessions;
  replica_.tree().sessions().for_each([&](const tree::Session& session) { sessions.push_back(session); });
  for (const tree::Session& session : sessions) {
    const replica::Submission submission{.kind = wire::CommandKind::client_request,
                                         .session = session.id,
                                         .generation = session.generation,
                                         .opcode = wire::Opcode::close_session,
                                         .request = {}};
    if (!replica_.submit(0, submission)) {
      settle();  // As many as may be under way are.
      if (!replica_.submit(0, submission)) {
        return failure(ErrorCode::refused, "cannot close the sessions");
      }
    }
  }
  settle();
  ensure(replica_.tree().sessions().size() == 0, "every session was asked to end");
  return sessions.size();
}

std::vector<tree::SnapshotItem> Survivor::items() {
  std::vector<tree::SnapshotItem> items;
  items.reserve(tree().znode_count() + tree().sessions().size() + tree().acls().size() + 2);
  replica_.tree().begin_snapshot([&items](const tree::SnapshotItem& item) { items.push_back(item); });
  while (!replica_.tree().step_snapshot(entries_a_step)) {
  }
  return items;
}

Result<void> Survivor::write(storage::DataDirectory& directory) {
  formats::SnapshotHeader header = replica_.node().snapshot_header();
  header.cluster_high = directory.identity().cluster_high;
  header.cluster_low = directory.identity().cluster_low;
  header.zxid_base = Zxid{raw(header.zxid_base) + zxids_skipped};
  header.configuration = raft::Configuration{.members = {voter_of(directory.identity())}};
  header.configuration_entry = {};
  header.streams.clear();
  header.pending_change.reset();
  // The new cluster has no history, and no log from which one could be recorded.
  header.extensions = wire::encode_snapshot_extensions({.migration = replica_.migration()});
  storage::SnapshotWriter writer(directory, header);
  replica_.node().begin_snapshot([&writer](ByteView item) { writer.add(item); });
  bool is_written = false;
  while (!is_written) {
    if (replica_.node().application().step_snapshot(items_a_step)) {
      writer.end();
      is_written = true;
    }
    while (is_written || !writer.has_room()) {
      const Result<bool> more = writer.work();
      if (!more) {
        return std::unexpected(more.error());
      }
      if (!*more) {
        break;
      }
    }
  }
  return {};
}

}  // namespace quorate::server
