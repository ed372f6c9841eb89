// The wrong variants of Multi-Paxos (L-211). Each replaces one rule of the correct server.

#include <deque>

#include "lab/multi_paxos/server.hpp"

namespace quorate::lab::multi_paxos {
namespace {

// The correct server, which also tells the checker what clients ask for.
class Checked : public Server {
 public:
  Checked(World& world, Id id, const Options& options, Disk& disk, Ledger& ledger)
      : Server(world, id, options, disk), ledger_(ledger) {}

  void on_request(const Request& request) override {
    ledger_.requested(request.value);
    Server::on_request(request);
  }

 private:
  Ledger& ledger_;
};

class SkipPrepare final : public Checked {
  using Checked::Checked;

  void run_phase_one() override {
    reported_ = votes_;
    lead();
  }
};

class FillGapsWithClientValues final : public Checked {
  using Checked::Checked;

  void run_phase_one() override {
    gaps_.clear();
    Checked::run_phase_one();
  }
  void complete(Instance instance) override {
    if (votes_.contains(instance)) {
      Checked::complete(instance);
    } else {
      gaps_.push_back(instance);
    }
  }
  Instance take_instance() override {
    if (gaps_.empty()) {
      return Checked::take_instance();
    }
    const Instance gap = gaps_.front();
    gaps_.pop_front();
    return gap;
  }

  std::deque<Instance> gaps_;
};

class ApplyPastHole final : public Checked {
  using Checked::Checked;

  void learn(Instance instance, const std::string& value) override {
    while (first_unapplied() < instance) {
      Checked::learn(first_unapplied(), std::string(no_op));
    }
    Checked::learn(instance, value);
  }
};

class AcceptedIsChosen final : public Checked {
  using Checked::Checked;

  void on(Id from, const Accept& accept) override {
    Checked::on(from, accept);
    if (accept.vote.ballot == promised_) {
      learn(accept.vote.instance, accept.vote.value);
    }
  }
};

}  // namespace

std::vector<Named> variants() {
  return {{"skip-prepare", "A new leader skips phase 1 and continues from its own log."},
          {"fill-gaps-early", "A new leader puts clients' values into the gaps of its own log, whatever others hold."},
          {"apply-past-hole", "A server applies a chosen value although an earlier instance is still open."},
          {"accepted-is-chosen", "An acceptor applies a value as soon as it accepts it."}};
}

std::unique_ptr<Server> make_server(std::string_view variant, World& world, Id id, const Options& options, Disk& disk,
                                    Ledger& ledger) {
  if (variant == "skip-prepare") {
    return std::make_unique<SkipPrepare>(world, id, options, disk, ledger);
  }
  if (variant == "fill-gaps-early") {
    return std::make_unique<FillGapsWithClientValues>(world, id, options, disk, ledger);
  }
  if (variant == "apply-past-hole") {
    return std::make_unique<ApplyPastHole>(world, id, options, disk, ledger);
  }
  if (variant == "accepted-is-chosen") {
    return std::make_unique<AcceptedIsChosen>(world, id, options, disk, ledger);
  }
  return std::make_unique<Checked>(world, id, options, disk, ledger);
}

}  // namespace quorate::lab::multi_paxos
