// Zab as a protocol of the lab.

#include "simulation/lab/framework/protocol.hpp"

#include <algorithm>
#include <iterator>

#include "simulation/lab/consensus/reply_checker.hpp"
#include "simulation/lab/zab/checker.hpp"
#include "simulation/lab/zab/server.hpp"

namespace quorate::lab {
namespace zab {
namespace {

// A server whose inputs the checker sees too.
class CheckedServer final : public Server {
 public:
  CheckedServer(World& world, Id id, const Options& settings, Disk& durable, const Parts& parts, Checker& checker)
      : Server(world, id, settings, durable, parts), checker_(checker) {}

  void on_request(const Request& request) override {
    checker_.requested(request);
    Server::on_request(request);
  }
  void on_payload(Id from, const Payload& payload) override {
    if (const auto* notification = std::get_if<Notification>(&static_cast<const Packet&>(payload).message)) {
      checker_.notified(*this, from, *notification);
    }
    Server::on_payload(from, payload);
  }

 private:
  Checker& checker_;
};

class Ensemble final : public Cluster {
 public:
  Ensemble(World& world, const Setup& setup)
      : world_(world),
        parts_(parts_of(setup.variant)),
        options_{.servers = setup.servers,
                 .voters = setup.servers - static_cast<Id>(setup.number("observers")),
                 .heartbeat = setup.number("heartbeat"),
                 .sync_limit = setup.number("election"),
                 .init_limit = 2 * setup.number("election"),
                 .finalize = setup.number("finalize"),
                 .batch = static_cast<std::size_t>(setup.number("batch")),
                 .diff_limit = static_cast<std::size_t>(setup.number("diff-limit")),
                 .counter_max = static_cast<std::uint32_t>(setup.number("counter-max")),
                 .is_detailed = setup.is_on("detail")},
        disks_(setup.servers),
        checker_(world, options_, disks_),
        replies_(world, ReplyChecker::Reads::ordered, ""),
        has_reads_(setup.is_on("reads") || setup.variant == "read-uncommitted") {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override { return std::vector<NodeInfo>(disks_.size()); }

  [[nodiscard]] std::unique_ptr<Node> boot(Id id) override {
    checker_.booted(id);
    return std::make_unique<CheckedServer>(world_, id, options_, disks_[id - 1], parts_, checker_);
  }

  void check(Id id) override {
    checker_.check(server(id));
    while (replies_.committed_count() < checker_.committed().size()) {
      replies_.committed(checker_.committed()[replies_.committed_count()].value);
    }
    replies_.check();
  }

  [[nodiscard]] std::string workload(std::uint64_t number) override {
    return has_reads_ ? read_or_nothing(number, options_.servers) : "";
  }
  void requested(Id id, const Request& request) override { replies_.requested(id, request); }
  void replied(std::uint64_t request, bool is_ok, std::string_view result) override {
    replies_.replied(request, is_ok, result);
  }

  void check_liveness() override {
    for (Id id = 1; id <= options_.servers; ++id) {
      const Server& each = server(id);
      if (world_.is_up(id) && (each.phase() != Phase::broadcast || each.history != checker_.committed() ||
                               each.delivered != each.history.size())) {
        world_.violate("progress",
                       fmt::format("{} is {} and has delivered {} of {} committed transactions", server_name(id),
                                   state_name(each.state()), each.delivered, checker_.committed().size()));
      }
    }
  }

  [[nodiscard]] Id leader() const override {
    return newest_leader(
        options_.voters, [this](Id id) { return server(id).state() == State::leading; },
        [this](Id id) { return server(id).current_epoch; });
  }

  void describe(Fields& fields) const override {
    fields.add("epochs", checker_.established_epochs()).add("transactions", checker_.committed().size());
  }

 private:
  [[nodiscard]] const Server& server(Id id) const { return static_cast<const Server&>(world_.node(id)); }

  World& world_;
  Parts parts_;
  Options options_;
  std::vector<Disk> disks_;
  Checker checker_;
  ReplyChecker replies_;
  bool has_reads_;
};

Result<std::unique_ptr<Cluster>> create_ensemble(World& world, const Setup& setup) {
  if (setup.number("observers") >= setup.servers) {
    return invalid(fmt::format("{} observers leave no voter among {} servers", setup.text("observers"), setup.servers));
  }
  return std::make_unique<Ensemble>(world, setup);
}

std::vector<LegendEntry> zab_legend() {
  return {
      {"vote", "",
       "A notification of ZooKeeper's FastLeaderElection, with the best candidate that the sender knows. The paper "
       "leaves the election open."},
      {"followerinfo", "", "CEPOCH in the paper: a follower reports the last epoch that it has accepted."},
      {"newepoch", "", "NEWEPOCH in the paper: the leader proposes a later epoch."},
      {"ackepoch", "", "ACK-E in the paper: the follower accepts that epoch, and says how recent its history is."},
      {"trunc", "", "ZooKeeper's TRUNC deletes proposals that the leader lacks."},
      {"diff", "", "ZooKeeper's DIFF carries proposals that the follower lacks."},
      {"snap", "", "ZooKeeper's SNAP carries the whole state."},
      {"newleader", "",
       "NEWLEADER ends the synchronisation. In the paper it carries the whole history, in place of TRUNC, DIFF and "
       "SNAP."},
      {"acknewleader", "", "ACK-LD in the paper: the follower has stored the leader's history."},
      {"uptodate", "", "COMMIT-LD in the paper: that history is committed."},
      {"request", "", "Forwards a client's write to the leader. The paper has no such message."},
      {"proposal", "", "PROPOSE in the paper: the leader sends a transaction."},
      {"ack", "", "ACK in the paper: the follower has stored the transaction."},
      {"commit", "", "COMMIT in the paper: a quorum has stored the transaction."},
      {"inform", "", "A proposal and its commit in one, for observers, which the paper does not have."},
      {"ping", "", "The heartbeat between the leader and a follower."},
      {"close", "", "Stands for the end of a TCP connection."},
  };
}

}  // namespace
}  // namespace zab

Protocol zab_protocol() {
  Protocol protocol;
  protocol.name = "zab";
  protocol.summary = "Zab, ZooKeeper's atomic broadcast: election, discovery, synchronisation and broadcast.";
  protocol.promises = {
      "All servers deliver the same transactions in the same order, and an acknowledged write is never lost.",
      "Primary order: a leader's transaction is delivered only after all that this leader proposed before it.",
      "A new leader commits its whole history before it proposes anything. What only others hold is truncated.",
      "This holds under loss, delay, partitions and crashes. A lost message closes the channel that it was on."};
  protocol.limits = {"Nothing commits without a majority of the voters, or during election and synchronisation.",
                     "Reads are answered locally, so a follower, an observer or a deposed leader can return old data.",
                     "A write that fails at a change of leader may still commit.",
                     "Channels here do not retransmit as TCP does, so steady loss causes frequent resynchronisation.",
                     "This implementation has a fixed membership and no weights."};
  protocol.message_types = {zab::Packet::types.begin(), zab::Packet::types.end()};
  protocol.legend = zab::zab_legend();
  protocol.invariants = zab::Checker::invariants();
  std::ranges::copy(ReplyChecker::invariants(ReplyChecker::Reads::ordered), std::back_inserter(protocol.invariants));
  protocol.invariants.push_back(
      {"progress", "After the faults have ended, every server serves clients and delivers all that is committed."});
  protocol.liveness = "progress";
  protocol.variants = zab::variants();
  protocol.parameters = {
      {"observers", "0", "0..8", "How many of the servers, counted from the last, are observers."},
      {"heartbeat", "50ms", "1ms..10s", "The interval between a leader's pings."},
      {"election", "300ms", "1ms..60s", "The silence that closes a channel (syncLimit); initLimit is twice this."},
      {"finalize", "20ms", "1ms..10s",
       "How long a server with a quorum of votes waits for a better one; 200ms in ZooKeeper."},
      {"batch", "64", "1..10000", "The most transactions in one DIFF message."},
      {"diff-limit", "20", "0..1000000", "A follower that lacks more committed transactions than this gets a SNAP."},
      {"counter-max", "4294967295", "1..4294967295", "The highest counter of a zxid."},
      reads_parameter(),
      {"detail", "off", "on|off", "Whether the story tells each vote, proposal and acknowledgement."}};
  protocol.survives = all_faults;
  protocol.has_fifo_links = true;
  protocol.random_run = {
      .busy = seconds(6), .quiet = seconds(4), .request_interval = ms(60), .fault_interval = ms(500)};
  protocol.create = zab::create_ensemble;
  return protocol;
}

}  // namespace quorate::lab
