#include "simulation/lab/framework/protocol.hpp"

#include <limits>

#include "simulation/lab/gossip/checker.hpp"
#include "simulation/lab/gossip/spread.hpp"

namespace quorate::lab {
namespace gossip {
namespace {

class Group final : public Cluster {
 public:
  Group(World& world, const Setup& setup)
      : world_(world),
        options_{.members = setup.servers,
                 .period = setup.number("period"),
                 .relays = static_cast<unsigned>(setup.number("relays")),
                 .lambda = static_cast<unsigned>(setup.number("lambda")),
                 .has_anti_entropy = setup.is_on("anti-entropy"),
                 .variant = setup.variant},
        checker_(world, options_),
        disks_(setup.servers + 1),
        knows_everybody_(setup.text("start") == "formed") {}

  [[nodiscard]] std::vector<NodeInfo> nodes() const override {
    return std::vector<NodeInfo>(options_.members, NodeInfo{.name = "", .kind = "member"});
  }
  std::unique_ptr<Node> boot(Id id) override {
    checker_.booted(id, disks_[id]);
    return std::make_unique<Member>(world_, id, options_, checker_, disks_[id], knows_everybody_);
  }
  void start() override { knows_everybody_ = false; }

  void check_liveness() override {
    if (const std::optional<std::string> divergence = checker_.find_divergence()) {
      world_.violate("convergence", *divergence);
    }
  }
  void describe(Fields& fields) const override { checker_.describe(fields); }

  Result<void> command(const Words& words) override {
    const Result<Id> id = world_.parse_node(words[1]);
    if (!id) {
      return std::unexpected(id.error());
    }
    if (!world_.is_running(*id)) {
      return invalid(fmt::format("{} is not running", server_name(*id)));
    }
    auto& member = static_cast<Member&>(world_.node(*id));
    if (words[0] == "leave") {
      member.leave();
      return {};
    }
    const Result<Id> subject = world_.parse_node(words[2]);
    const Result<std::int64_t> incarnation = parse_in_range(words[3], 0, std::numeric_limits<std::int64_t>::max());
    if (!subject || !incarnation) {
      return std::unexpected(subject ? incarnation.error() : subject.error());
    }
    member.hear({*subject, {static_cast<std::uint64_t>(*incarnation), Status::suspect}});
    return {};
  }

 private:
  World& world_;
  Options options_;
  Checker checker_;
  std::vector<Value> disks_;
  bool knows_everybody_;
};

}  // namespace
}  // namespace gossip

Protocol gossip_protocol() {
  Protocol p;
  p.name = "gossip";
  p.summary = "SWIM membership and a replicated value, spread by rumours and anti-entropy";
  p.promises = {
      "Every running member answers reads and writes, on any side of a partition.",
      "An update reaches all n members in O(log n) protocol periods with high probability.",
      "A member sends about two messages a period, whatever the size of the group.",
      "A member is declared dead only after a suspicion timeout, during which it can refute the suspicion.",
      "Once the faults end, all views and values become equal.",
  };
  p.limits = {
      "There is no agreement, no order of updates and no single view at any moment. Reads may be stale.",
      "Of two concurrent writes, the one with the earlier timestamp is lost, although both were acknowledged.",
      "The two sides of a partition declare each other dead. Never let gossip decide who votes or leads in a "
      "consensus group.",
  };
  p.message_types = types_of(gossip::Message{});
  p.counters = {"indirect_acks", "suspicions", "deaths", "refutations"};
  p.invariants = {
      {"newest-record-wins", "A view never takes a record that is older than one it has held or heard."},
      {"own-incarnation", "Only a member itself raises its incarnation."},
      {"no-self-accusation", "A member never records itself as suspect or dead."},
      {"suspicion-first", "No member is declared dead without a full suspicion timeout."},
      {"bounded-detection", "A member probes each live member at least once in 2n - 1 periods."},
      {"bounded-gossip", "A message carries at most 16 updates, and an update is sent a bounded number of times."},
      {"convergence", "After the faults end, every member has the true view and the newest value."},
  };
  p.liveness = "convergence";
  p.variants = {
      {"others-raise-incarnation",
       "An accuser raises the subject's incarnation, to make sure that its accusation wins."},
      {"no-suspicion", "One failed probe declares a member dead."},
      {"equal-incarnations", "At equal incarnations, the record that was heard last wins."},
      {"unlimited-retransmission", "An update is gossiped for ever."},
      {"random-target", "Each probe picks its target at random, so detection has no worst-case bound."},
      {"drop-unknown-accusations", "Accusations about unknown members are dropped, so stale news revives them."},
      {"believe-accusations", "A member merges an accusation of itself like any other news, and does not refute it."},
      {"forget-the-dead", "Nobody contacts a dead member, so the sides of a partition never meet again."},
  };
  p.parameters = {
      {"period", "200ms", "50ms..200ms", "The protocol period: each member probes one other in it."},
      {"relays", "3", "0..9", "How many members are asked to probe indirectly (SWIM's k)."},
      {"lambda", "8", "1..30", "A member sends an update lambda x ceil(log10(n + 1)) times."},
      {"anti-entropy", "on", "on|off", "Whether members exchange their whole state at long intervals."},
      {"start", "formed", "formed|joining", "Whether members start by knowing each other, or only members 1 and 2."},
  };
  p.commands = {{"leave", "NODE", "The member announces that it leaves the group."},
                {"accuse", "NODE SUBJECT INCARNATION", "NODE hears that SUBJECT is suspected at this incarnation."}};
  p.servers = 8;
  p.servers_min = 2;
  p.servers_max = gossip::members_max;
  p.survives = all_faults;
  p.random_run = {
      .busy = seconds(10), .quiet = seconds(15), .request_interval = seconds(2), .fault_interval = ms(1200)};
  p.create = create_cluster<gossip::Group>;
  return p;
}

}  // namespace quorate::lab
