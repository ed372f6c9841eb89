#pragma once

// Each server imports its own copy of ZooKeeper's data, and the servers must agree on the copy that the cluster starts
// from (docs/internals/import.md). This class is one server's side of that agreement.
//
// Any copy that compare() selects is safe, but servers that hear from different majorities may select different copies.
// So ZooKeeper's former voters run single-decree Paxos to pick one. The class is pure: time and messages are passed in,
// and it returns what to store and to send.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/paxos/decree.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "zookeeper/migrate/copy.hpp"
#include "zookeeper/migrate/record.hpp"

namespace quorate::migrate {

class Agreement {
 public:
  struct Output {
    bool must_persist = false;  // record() has changed, and must be durable before anything is sent.
    std::vector<paxos::FoundingEnvelope> send;
  };

  // `record` is the persisted state, which must have no decision yet. `peers` are all other configured servers.
  Agreement(ImportRecord record, std::vector<NodeId> peers, Prng prng);

  void receive(NodeId from, const paxos::FoundingMessage& message, MonoTime now);
  // The caller must persist and send the output before the next call. If that fails, it must stop using this object.
  [[nodiscard]] Output turn(MonoTime now);

  // The agreement is complete once the record's origin() is set and durable.
  [[nodiscard]] const ImportRecord& record() const { return record_; }
  // If the other servers have chosen a copy that must not replace this server's data, returns the reason. Once set, the
  // reason is never cleared.
  [[nodiscard]] const std::optional<std::string>& objection() const { return objection_; }
  // The current result of comparing the copies, for status messages. Verdict::origin is not filled in.
  [[nodiscard]] const Verdict& verdict() const { return verdict_; }

 private:
  struct Offer {
    Copy copy;
    MonoTime heard{};
  };

  void receive_note(NodeId from, ByteView bytes, MonoTime now);
  void deliberate(NodeId from, const paxos::Message& message);
  [[nodiscard]] bool accepts(const Blob& value);
  void decide(const Blob& value);
  void compare_offers(MonoTime now);
  void drain_decree();
  void send_note(NodeId to);

  ImportRecord record_;
  std::vector<NodeId> peers_;
  // The Paxos instance. It exists only if this server's copy counts towards a majority (see counts()).
  std::optional<paxos::Decree> decree_;
  std::optional<paxos::PersistToken> written_;      // The token of the newest write in output_.
  std::optional<paxos::PersistToken> unconfirmed_;  // The token of the newest write in the previous output.
  std::map<NodeId, Offer> offers_;
  // The peers that say that they are in a cluster that did not start from an import, and when each last said so.
  std::map<NodeId, MonoTime> members_;
  MonoTime next_offer_{};
  std::optional<MonoTime> propose_at_;
  Verdict verdict_;
  std::optional<std::string> objection_;
  Output output_;
};

}  // namespace quorate::migrate
