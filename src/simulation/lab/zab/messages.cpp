#include "simulation/lab/zab/messages.hpp"

#include <array>
#include <span>

namespace quorate::lab::zab {
namespace {

std::span<const Transaction> transactions_in(const Message& message) {
  if (const auto* diff = std::get_if<Diff>(&message)) {
    return diff->transactions;
  }
  if (const auto* snap = std::get_if<Snap>(&message)) {
    return snap->state;
  }
  if (const auto* proposal = std::get_if<Proposal>(&message)) {
    return {&proposal->transaction, 1};
  }
  if (const auto* inform = std::get_if<Inform>(&message)) {
    return {&inform->transaction, 1};
  }
  return {};
}

struct Describer {
  void operator()(const Notification& m) const {
    fields.add("round", m.round).add("state", state_name(m.state)).add_servers("leader", m.vote.leader);
    fields.add("epoch", m.vote.epoch).add("zxid", m.vote.zxid.text());
  }
  void operator()(const FollowerInfo& m) const { fields.add("accepted-epoch", m.accepted_epoch); }
  void operator()(const NewEpoch& m) const { fields.add("epoch", m.epoch); }
  void operator()(const AckEpoch& m) const { fields.add("current-epoch", m.current_epoch).add("zxid", m.last.text()); }
  void operator()(const Trunc& m) const { fields.add("zxid", m.last.text()); }
  void operator()(const Diff& m) const { add(m.transactions); }
  void operator()(const Snap& m) const { add(m.state); }
  void operator()(const NewLeader& m) const { fields.add("epoch", m.epoch); }
  void operator()(const AckNewLeader& m) const { fields.add("zxid", m.last.text()); }
  void operator()(const UpToDate& m) const { fields.add("zxid", m.committed.text()); }
  void operator()(const Forward& m) const { fields.add("value", m.request.value); }
  void operator()(const Proposal& m) const { add(m.transaction); }
  void operator()(const Ack& m) const { fields.add("zxid", m.zxid.text()); }
  void operator()(const Commit& m) const { fields.add("zxid", m.zxid.text()); }
  void operator()(const Inform& m) const { add(m.transaction); }
  void operator()(const Ping& /*m*/) const {}
  void operator()(const Close& /*m*/) const {}

  void add(const Transaction& one) const { fields.add("zxid", one.zxid.text()).add("value", one.value); }
  void add(const History& many) const { fields.add("count", many.size()).add("zxid", last_zxid(many).text()); }

  Fields& fields;
};

}  // namespace

std::string_view state_name(State state) {
  static constexpr std::array<std::string_view, 4> names{"LOOKING", "FOLLOWING", "LEADING", "OBSERVING"};
  return names[static_cast<std::size_t>(state)];
}

std::string_view Packet::type() const {
  return types[message.index()];
}

// Sizes are estimated as for Raft: 32 bytes per message, plus 16 bytes and the value for each transaction.
std::size_t Packet::bytes() const {
  const auto* forward = std::get_if<Forward>(&message);
  std::size_t size = 32 + (forward == nullptr ? 0 : forward->request.value.size());
  for (const Transaction& transaction : transactions_in(message)) {
    size += 16 + transaction.value.size();
  }
  return size;
}

void Packet::describe(Fields& fields) const {
  std::visit(Describer{fields}, message);
}

}  // namespace quorate::lab::zab
