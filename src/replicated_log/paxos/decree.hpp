#pragma once

// Single-decree Basic Paxos (Lamport 1998, 2001; L-1xx) over a fixed set of voters. One pure state machine acts as a
// server's proposer, acceptor and learner. The bootstrap uses it to agree on the cluster's id and initial members
// (design chapter 5, R-119), and the protocol lab uses it for demonstrations.
//
// Promises and acceptances go to Output::send_after_sync, so they are durable before they are sent (L-102, L-104,
// L-106). Each attempt has a unique ballot, because the counter is durable before it is used (L-101).

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "support/base/quorum_system.hpp"

namespace quorate::paxos {

// A proposal number. Ballots are totally ordered and never reused (L-101). The zero value is the lowest.
struct Ballot {
  std::uint64_t counter = 0;
  NodeId proposer{};

  [[nodiscard]] std::string text() const { return std::to_string(counter) + "." + std::to_string(raw(proposer)); }
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};

struct Proposal {
  Ballot ballot;
  Blob value;

  friend bool operator==(const Proposal&, const Proposal&) = default;
};

struct Prepare {
  Ballot ballot;

  friend bool operator==(const Prepare&, const Prepare&) = default;
};
struct Promise {
  Ballot ballot;
  std::optional<Proposal> accepted;  // The highest-numbered proposal that the sender has accepted (L-103).

  friend bool operator==(const Promise&, const Promise&) = default;
};
struct Accept {
  Proposal proposal;

  friend bool operator==(const Accept&, const Accept&) = default;
};
struct Accepted {
  Ballot ballot;

  friend bool operator==(const Accepted&, const Accepted&) = default;
};
// Rejects a Prepare or an Accept, and names the higher ballot that the acceptor has promised.
struct Refusal {
  Ballot ballot;
  Ballot promised;

  friend bool operator==(const Refusal&, const Refusal&) = default;
};
// Asks for the chosen value. Only a server that knows it replies.
struct Question {
  friend bool operator==(const Question&, const Question&) = default;
};
struct Chosen {
  Blob value;

  friend bool operator==(const Chosen&, const Chosen&) = default;
};

using Message = std::variant<Prepare, Promise, Accept, Accepted, Refusal, Question, Chosen>;

struct Envelope {
  NodeId to{};
  Message message;
};

// The state that must survive a crash (L-106).
struct Durable {
  std::uint64_t counter = 0;  // The counter of the newest ballot that this server has started.
  Ballot promised;
  std::optional<Proposal> accepted;
  std::optional<Blob> chosen;

  friend bool operator==(const Durable&, const Durable&) = default;
};

enum class PersistToken : std::uint64_t {};

// The work that the caller has to carry out, in the order of the fields.
template <class State, class Outgoing>
struct Effects {
  std::optional<State> persist;
  std::optional<PersistToken> token;      // Identifies the write of `persist`. Both are set or neither is.
  std::vector<Outgoing> send;             // Send these now.
  std::vector<Outgoing> send_after_sync;  // Send these only when the write of `token` is durable.

  void clear() {
    persist.reset();
    token.reset();
    send.clear();
    send_after_sync.clear();
  }
};
using Output = Effects<Durable, Envelope>;

struct Config {
  NodeId self{};
  std::vector<NodeId> voters;  // All voters, including this server.
  // The base of an attempt's timeout, which is randomized and doubles with each attempt (L-107).
  std::int64_t retry_us = 100'000;
  std::int64_t retry_us_max = 5'000'000;
  QuorumGroups groups = {};  // If set, their quorums take the place of majorities. All voters must agree on them.
};

class Decree {
 public:
  Decree(Config config, Durable recovered, Prng prng);

  // Proposes `value`, and retries until a value is chosen. That may be another proposer's value (L-104).
  void propose(Blob value);
  void tick(MonoTime now);  // The time must not go back.
  void step(NodeId from, const Message& message);
  // Reports that the write with this token, and every earlier write, is on disk.
  void persisted(PersistToken token);
  void take_output(Output& into);
  [[nodiscard]] bool has_output() const;

  // Returns the chosen value once this server has learned it. It never changes afterwards (L-109).
  [[nodiscard]] const std::optional<Blob>& chosen() const { return durable_.chosen; }
  [[nodiscard]] const Durable& durable() const { return durable_; }
  // Returns the state as text, without the clock and the random generator. Two states are equal if their texts are.
  [[nodiscard]] std::string describe() const;

 private:
  // One ballot of this proposer. Phase 1 collects promises, and phase 2 collects acceptances.
  struct Attempt {
    Ballot ballot;
    bool is_accepting = false;
    Blob value;                       // The value that phase 2 proposes.
    std::vector<NodeId> answers;      // The voters that have answered in the current phase.
    std::optional<Proposal> highest;  // The highest-numbered proposal that any promise has reported.
  };

  void begin_attempt();
  void begin_phase_two();
  void learn(const Blob& value);
  void tell(NodeId to, Message message);
  void answer(NodeId to, Message message);
  void broadcast(const Message& message, bool waits);
  bool add_answer(NodeId from);
  void draw_deadline();

  void on(NodeId from, const Prepare& prepare);
  void on(NodeId from, const Promise& promise);
  void on(NodeId from, const Accept& accept);
  void on(NodeId from, const Accepted& accepted);
  void on(NodeId from, const Refusal& refusal);
  void on(NodeId from, const Question& question);
  void on(NodeId from, const Chosen& chosen);

  Config config_;
  Durable durable_;
  bool is_changed_ = false;
  Prng prng_;
  std::optional<Blob> wish_;
  std::optional<Attempt> attempt_;
  unsigned attempts_ = 0;
  MonoTime now_{};
  std::optional<MonoTime> deadline_;
  std::uint64_t last_token_ = 0;
  std::uint64_t durable_token_ = 0;
  std::vector<Envelope> outbox_;
  std::vector<Envelope> promises_;
  // Messages from this server to itself, each with the token of the write that it waits for. The local acceptor's
  // answers must be durable first, just like its answers to other servers.
  std::vector<std::pair<std::uint64_t, Message>> to_self_;
};

}  // namespace quorate::paxos
