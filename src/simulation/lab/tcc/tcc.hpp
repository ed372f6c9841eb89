#pragma once

// Try-Confirm-Cancel. An order takes one unit from each of three services. Try reserves the unit in a local transaction
// that commits at once, so no lock outlives a call. Confirm spends the reservation, and cancel gives it back.

#include <map>
#include <set>
#include <variant>
#include <vector>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::tcc {

inline constexpr Id coordinator_id = 1;
inline constexpr std::int64_t initial_units = 100;

struct About {
  std::uint64_t order = 0;
  void describe(Fields& fields) const { fields.add("order", order); }
};
using Try = Tagged<"try", About>;
using Reserved = Tagged<"reserved", About>;
using Confirm = Tagged<"confirm", About>;
using Confirmed = Tagged<"confirmed", About>;
using Cancel = Tagged<"cancel", About>;
using Cancelled = Tagged<"cancelled", About>;
using Failed = Tagged<"failed", About>;
using Message = std::variant<Try, Reserved, Confirm, Confirmed, Cancel, Cancelled, Failed>;

struct Options {
  Time timeout = 0;
  std::string variant;
};

enum class Phase : std::uint8_t { trying, confirming, cancelling };
// The coordinator's durable state: the orders that are not finished.
using Journal = std::map<std::uint64_t, Phase>;

class Coordinator final : public TypedNode<Message> {
 public:
  Coordinator(World& world, const Options& options, Journal& journal)
      : TypedNode(world, coordinator_id), options_(options), journal_(journal) {}

  void start() override;
  void on_request(const Request& request) override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t order) override;
  void describe(NodeState& state) const override;

 private:
  struct Round {
    Phase phase = Phase::trying;
    std::set<Id> waiting;
  };

  void enter(std::uint64_t order, Phase phase);
  void call(std::uint64_t order);

  const Options& options_;
  Journal& journal_;
  std::map<std::uint64_t, Round> rounds_;  // An order has no round while its next phase is being written.
};

enum class Branch : std::uint8_t { none, tried, confirmed, cancelled };
// A service's durable state. The branch records change in the same local transaction as the units.
struct Ledger {
  std::int64_t available = initial_units;
  std::int64_t reserved = 0;
  std::int64_t spent = 0;
  std::map<std::uint64_t, Branch> branches;
  std::vector<std::uint64_t> touched;  // The orders whose branches the invariant checker has yet to look at.

  // Every change of a branch goes through this.
  Branch& branch_of(std::uint64_t order) {
    touched.push_back(order);
    return branches[order];
  }
};

class Service final : public TypedNode<Message> {
 public:
  Service(World& world, Id id, const Options& options, Ledger& ledger)
      : TypedNode(world, id), options_(options), ledger_(ledger) {}

  void on_message(Id from, const Message& message) override;
  void describe(NodeState& state) const override;

  // How many of the next calls fail.
  std::int64_t failing_tries = 0;
  std::int64_t failing_confirms = 0;

 private:
  Message reserve(std::uint64_t order);
  Message confirm(std::uint64_t order);
  Message cancel(std::uint64_t order);

  const Options& options_;
  Ledger& ledger_;
};

}  // namespace quorate::lab::tcc
