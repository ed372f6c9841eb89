#include "simulation/lab/framework/protocol.hpp"

#include <optional>

#include "simulation/lab/primary_backup/replica.hpp"

namespace quorate::lab {
namespace primary_backup {
namespace {

class Replicas final : public Cluster, public Monitor {
 public:
  Replicas(World& world, const Setup& setup)
      : world_(world), options_{setup.text("mode") == "sync", setup.variant}, disks_(setup.servers + 1) {
    disks_[1].is_primary = true;
  }

  [[nodiscard]] std::vector<NodeInfo> nodes() const override { return std::vector<NodeInfo>(disks_.size() - 1); }
  std::unique_ptr<Node> boot(Id id) override {
    return std::make_unique<Replica>(world_, id, options_, *this, disks_[id]);
  }
  // The primary of the newest epoch.
  [[nodiscard]] Id leader() const override {
    return newest_leader(
        static_cast<Id>(disks_.size() - 1), [this](Id id) { return disks_[id].is_primary; },
        [this](Id id) { return disks_[id].epoch; });
  }
  // Asynchronous replication does not claim to survive a failover.
  std::string random_fault(Prng& random) override {
    const auto id = static_cast<Id>(random.between(1, world_.size()));
    return options_.is_synchronous && world_.is_up(id) ? fmt::format("promote {}", id) : "";
  }

  Result<void> command(const Words& words) override {
    const Result<Id> id = world_.parse_node(words[1]);
    if (!id) {
      return std::unexpected(id.error());
    }
    const Id actor = words[0] == "promote" ? *id : leader();
    if (actor == 0 || !world_.is_up(actor)) {
      return invalid(words[0] == "promote" ? "that server is down" : "the primary is down");
    }
    auto& replica = static_cast<Replica&>(world_.node(actor));
    if (words[0] == "promote") {
      replica.promote(++epoch_);
    } else if (*id == actor) {
      return invalid("only a backup can be detached");
    } else {
      replica.detach(*id);
    }
    return {};
  }

  void acknowledged(Id primary, std::size_t position) override {
    const Write& write = writes_.emplace_back(Write{position, disks_[primary].log[position], world_.now()});
    window_.reset();
    for (Id id = 1; options_.is_synchronous && id <= world_.size(); ++id) {
      if (!has(id, write) && !disks_[primary].detached.contains(id)) {
        world_.violate("every-copy",
                       fmt::format("{} is acknowledged, but {} has not stored it", write.entry.value, server_name(id)));
      }
    }
  }
  void read(Id replica, std::size_t length) override {
    if (!writes_.empty() && (length <= writes_.back().position || !has(replica, writes_.back()))) {
      world_.say("That read is stale: {} was acknowledged before it.", writes_.back().entry.value);
      world_.count("stale_reads", 1);
    }
  }

  void check(Id /*id*/) override {
    const Id primary = leader();
    if (disks_[primary].epoch != checked_epoch_) {
      checked_epoch_ = disks_[primary].epoch;
      checked_writes_ = 0;
    }
    for (; checked_writes_ < writes_.size(); ++checked_writes_) {
      if (const Write& write = writes_[checked_writes_]; !has(primary, write)) {
        world_.violate("no-lost-write", fmt::format("{} was acknowledged, but the primary of epoch {} does not have it",
                                                    write.entry.value, checked_epoch_));
      }
    }
    if (!writes_.empty() && !window_ && is_everywhere(writes_.back())) {
      window_ = world_.now() - writes_.back().acknowledged_at;
    }
  }
  void check_liveness() override {
    for (Id id = 1; id <= world_.size(); ++id) {
      if (disks_[id].log != disks_[leader()].log) {
        world_.violate("convergence", fmt::format("the log of {} differs from the primary's", server_name(id)));
      }
    }
  }
  [[nodiscard]] std::vector<Named> inapplicable() const override {
    return options_.is_synchronous ? std::vector<Named>()
                                   : std::vector<Named>{{"every-copy", "the mode is asynchronous"}};
  }
  void describe(Fields& fields) const override {
    if (window_) {
      fields.add("window_us", *window_);
    }
  }

 private:
  struct Write {
    std::size_t position = 0;
    Entry entry;
    Time acknowledged_at = 0;
  };

  [[nodiscard]] bool has(Id id, const Write& write) const {
    return disks_[id].log.size() > write.position && disks_[id].log[write.position] == write.entry;
  }
  [[nodiscard]] bool is_everywhere(const Write& write) const {
    for (Id id = 1; id <= world_.size(); ++id) {
      if (!has(id, write)) {
        return false;
      }
    }
    return true;
  }

  World& world_;
  Options options_;
  std::vector<Disk> disks_;  // Indexed by node id.
  std::uint64_t epoch_ = 1;
  std::vector<Write> writes_;  // The acknowledged writes.
  std::uint64_t checked_epoch_ = 0;
  std::size_t checked_writes_ = 0;
  std::optional<Time> window_;  // The time from the last acknowledgement until every replica had that write.
};

}  // namespace
}  // namespace primary_backup

Protocol primary_backup_protocol() {
  Protocol p;
  p.name = "primary-backup";
  p.summary = "Primary-backup replication, synchronous or asynchronous, with failover by an operator";
  p.promises = {
      "Synchronous: an acknowledged write is on every replica, so any of them can be promoted without loss.",
      "Asynchronous: the primary answers after one local disk write, whatever happens to the backups.",
      "In both modes the replicas become equal once the faults end.",
  };
  p.limits = {
      "Synchronous: one failed replica blocks all writes until it returns or an operator detaches it.",
      "Asynchronous: backups return stale values, and a failover loses acknowledged writes.",
      "Nothing in the protocol chooses the primary. Doing that safely and automatically is consensus.",
  };
  p.message_types = types_of(primary_backup::Message{});
  p.counters = {"stale_reads"};
  p.invariants = {
      {"no-lost-write", "The newest primary has every acknowledged write."},
      {"every-copy",
       "In synchronous mode, an acknowledged write is on the disk of every replica that is not detached."},
      {"convergence", "After the faults end, all logs are equal."},
  };
  p.liveness = "convergence";
  p.variants = {
      {"one-backup-is-enough", "The primary waits for one backup, although any backup may be promoted."},
      {"ack-before-store", "A backup acknowledges an entry before it is durable."},
      {"no-fencing", "A replica keeps acknowledging the primary of an older epoch."},
      {"no-resend", "The primary sends a backup what it lacks only along with a new write."},
  };
  p.parameters = {{"mode", "sync", "sync|async", "Whether the primary waits for its backups before it answers."}};
  p.commands = {{"promote", "NODE", "An operator makes this server the primary of a new epoch."},
                {"detach", "NODE", "The primary stops waiting for this backup, until the next promotion."}};
  p.servers_min = 2;
  p.survives = all_faults;
  p.create = create_cluster<primary_backup::Replicas>;
  return p;
}

}  // namespace quorate::lab
