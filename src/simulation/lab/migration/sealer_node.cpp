#include "simulation/lab/migration/sealer_node.hpp"

#include <algorithm>

#include "simulation/lab/migration/zab_link.hpp"
#include "support/base/ensure.hpp"

namespace quorate::lab::migration {
namespace {

class SimulatedHost final : public migrate::VoterHost {
 public:
  SimulatedHost(Stage& stage, Id voter) : stage_(stage), voter_(voter), machine_(stage.machines[voter - 1]) {}

  MonoTime now() override { return MonoTime{stage_.world.now()}; }
  Result<migrate::Ensemble> read_ensemble() override { return migrate::parse_ensemble(stage_.ensemble_text()); }
  Result<bool> find_process() override {
    process_ = machine_.process;
    has_killed_look_alike_ = false;
    return is_alive();
  }
  Result<void> check_absence() override { return {}; }
  // The rehearsal always passes, which models a bad deployment that the real checks fail to detect.
  Result<void> rehearse() override { return {}; }
  bool is_alive() override { return stage_.world.is_up(voter_) && machine_.process == process_; }
  Result<void> stop() override {
    has_killed_look_alike_ = machine_.stop_effect == StopEffect::look_alike;
    if (is_alive()) {
      stage_.kill_zookeeper(voter_);
    }
    return stepped("the kill");
  }
  bool is_stopping() override { return machine_.is_stop_running; }
  Result<bool> has_ended() override { return has_killed_look_alike_ || !is_alive(); }
  Result<void> start() override {
    stage_.start_zookeeper(voter_);
    return stepped("the start command");
  }

  Result<SealState> read_seal() override { return machine_.seal; }
  Result<void> seal(const migrate::Seal& seal) override {
    machine_.seal = {.is_sealed = true, .has_trace = true, .seal = seal};
    machine_.sealed_epoch = machine_.disk.accepted_epoch;
    return stepped("the seal");
  }
  Result<void> unseal() override {
    machine_.seal = {.has_trace = true};
    return stepped("the removal of the seal");
  }
  Result<void> forget_seal() override {
    machine_.seal = {};
    return {};
  }

  Result<LogMatch> follow_log(wire::Stamp anchor) override {
    const auto is_anchor = [anchor](const zab::Transaction& each) { return stamp_of(each) == anchor; };
    const zab::History& log = machine_.disk.history;
    return std::any_of(log.rbegin(), log.rend(), is_anchor) ? LogMatch::same : LogMatch::unknown;
  }
  Result<migrate::LogPosition> measure_log(std::int64_t zxid) override {
    const zab::History& log = machine_.disk.history;
    migrate::LogPosition position{.epoch = machine_.disk.current_epoch,
                                  .zxid = log.empty() ? 0 : stamp_of(log.back()).zxid};
    for (auto each = log.rbegin(); each != log.rend() && stamp_of(*each).zxid > zxid; ++each) {
      ++position.transactions_ahead;
      position.bytes_ahead += encode(*each).size();
    }
    return position;
  }
  Result<migrate::Remains> read_remains(std::int64_t zxid) override {
    migrate::Remains remains{.current_epoch = machine_.disk.current_epoch,
                             .accepted_epoch = machine_.disk.accepted_epoch};
    for (const zab::Transaction& transaction : machine_.disk.history) {
      if (stamp_of(transaction).zxid > zxid) {
        wire::Writer(remains.tail).write_buffer(encode(transaction));
      }
    }
    stage_.on_step("the report", voter_);
    return remains;
  }

 private:
  Result<void> stepped(std::string_view step) {
    stage_.on_step(step, voter_);
    return {};
  }

  Stage& stage_;
  const Id voter_;
  Machine& machine_;
  std::uint64_t process_ = 0;
  bool has_killed_look_alike_ = false;
};

}  // namespace

SealerNode::SealerNode(Stage& stage, Id voter, std::uint64_t instance)
    : Node(stage.world, stage.sealer(voter)),
      stage_(stage),
      host_(std::make_unique<SimulatedHost>(stage, voter)),
      sealer_(*host_, voter, instance) {}

// A late reply to an earlier report is accepted too, although it would be lost over real HTTP.
void SealerNode::on_payload(Id /*from*/, const Payload& payload) {
  const std::string& bytes = static_cast<const OrderMessage&>(payload).content;
  if (bytes.empty()) {
    set_timer("answer", ms(10));
    return;
  }
  const std::optional<migrate::SealerOrder> order = migrate::decode_order(bytes);
  ensure(order.has_value(), "an order decodes");
  sealer_.receive(*order);
  cancel_timer("answer");
  set_timer("step", ms(1));
}

void SealerNode::on_timer(std::string_view name, std::uint64_t /*key*/) {
  using Next = migrate::Sealer::Next;
  if (name == "answer") {
    asked_ = asked_ % stage_.servers + 1;
  }
  const Next next = sealer_.step();
  if (next == Next::report) {
    world().send(id(), stage_.server(asked_),
                 std::make_shared<const ReportMessage>(migrate::encode_report(sealer_.report())));
    set_timer("answer", ms(200));
  } else if (next == Next::step || next == Next::wait) {
    set_timer("step", ms(1));
  }
}

}  // namespace quorate::lab::migration
