// The wrong variants of Multi-Paxos (L-211). Each replaces one rule of the correct server.

#include <algorithm>
#include <array>
#include <deque>

#include "simulation/lab/multi_paxos/server.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::lab::multi_paxos {
namespace {

// The correct server, which also tells the checker what clients ask for.
class Checked : public Server {
 public:
  Checked(World& world, Id id, const Options& options, Disk& disk, Ledger& ledger)
      : Server(world, id, options, disk), ledger_(ledger) {}

  void on_request(const Request& request) override {
    if (!request.is_read) {
      ledger_.requested(request.value);
    }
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

class EmptyFiller final : public Checked {
  using Checked::Checked;

  void complete(Instance instance) override {
    if (reported_.contains(instance)) {
      Checked::complete(instance);
    } else {
      propose(instance, "null");
    }
  }
};

class ResumeBallot final : public Checked {
  using Checked::Checked;

  void start() override {
    Checked::start();
    if (!votes_.empty() && votes_.rbegin()->second.ballot == promised_ && promised_.proposer == NodeId{id()}) {
      ballot_ = promised_;
      role_ = Role::leader;
      next_ = votes_.rbegin()->first + 1;
      cancel_timer("election");
      send_heartbeats();
    }
  }
};

class AcceptAnyBallot final : public Checked {
  using Checked::Checked;

  void on(Id from, const Accept& accept) override {
    promised_ = std::min(promised_, accept.vote.ballot);
    Checked::on(from, accept);
  }
};

class NoCatchUp final : public Checked {
  using Checked::Checked;

  void answer(Id /*from*/, const Question& /*question*/) override {}
};

class ReplyEarly final : public Checked {
  using Checked::Checked;

  void on_request(const Request& request) override {
    Checked::on_request(request);
    if (!request.is_read) {
      reply(request.id, true);  // This has no effect if the request was already refused.
    }
  }
};

class LocalReads final : public Checked {
  using Checked::Checked;

  void on_request(const Request& request) override {
    if (request.is_read && is_leader()) {
      reply(request.id, true, last_write(applied_));
    } else {
      Checked::on_request(request);
    }
  }
};

template <class Kind>
std::unique_ptr<Server> make_variant(World& world, Id id, const Options& options, Disk& disk, Ledger& ledger) {
  return std::make_unique<Kind>(world, id, options, disk, ledger);
}

struct WrongServer {
  std::string_view name;
  std::string_view summary;
  decltype(&make_variant<Checked>) make;
};

constexpr auto wrong_servers = std::to_array<WrongServer>({
    {"skip-prepare", "A new leader skips phase 1 and continues from its own log.", make_variant<SkipPrepare>},
    {"fill-gaps-early", "A new leader puts clients' values into the gaps of its own log, whatever others hold.",
     make_variant<FillGapsWithClientValues>},
    {"apply-past-hole", "A server applies a chosen value although an earlier instance is still open.",
     make_variant<ApplyPastHole>},
    {"accepted-is-chosen", "An acceptor applies a value as soon as it accepts it.", make_variant<AcceptedIsChosen>},
    {"null-filler", "A new leader fills a hole with a null value, which the servers apply as a write.",
     make_variant<EmptyFiller>},
    {"resume-ballot", "A leader that restarts goes on with its old ballot.", make_variant<ResumeBallot>},
    {"accept-below-promise", "An acceptor accepts a ballot below the one that it has promised.",
     make_variant<AcceptAnyBallot>},
    {"no-catch-up", "A server that has missed a chosen value is never sent it.", make_variant<NoCatchUp>},
    {"reply-early", "The leader acknowledges a write as soon as it has proposed it.", make_variant<ReplyEarly>},
    {"local-reads", "A leader answers reads from its own state, although it may be deposed.", make_variant<LocalReads>},
});

}  // namespace

std::vector<Named> variants() {
  return vector_of(wrong_servers,
                   [](const WrongServer& wrong) { return Named{std::string(wrong.name), std::string(wrong.summary)}; });
}

std::unique_ptr<Server> make_server(std::string_view variant, World& world, Id id, const Options& options, Disk& disk,
                                    Ledger& ledger) {
  const auto wrong = std::ranges::find(wrong_servers, variant, &WrongServer::name);
  return wrong != wrong_servers.end() ? wrong->make(world, id, options, disk, ledger)
                                      : make_variant<Checked>(world, id, options, disk, ledger);
}

}  // namespace quorate::lab::multi_paxos
