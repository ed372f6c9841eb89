#pragma once

// A machine that serves ZooKeeper's clients: connections with their delays, and the client loops, each of which takes
// its turns when it likes (design chapter 9).

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/prng.hpp"
#include "replica/members/joiners.hpp"
#include "replica/members/listings.hpp"
#include "sim/cluster/server.hpp"
#include "sim/zookeeper/replica_program.hpp"

namespace quorate::sim {

enum class ConnectionId : std::uint64_t {};  // Never used twice in a run; 0: none.

// The client's end of connections.
class ClientEnd {
 public:
  virtual ~ClientEnd() = default;
  virtual void receive(ConnectionId connection, ByteView bytes) = 0;
  virtual void hung_up(ConnectionId connection) = 0;
};

class ReplicaServer final : public Server {
 public:
  ReplicaServer(NodeId id, const Surroundings& around, const raft::Configuration& founding, bool is_founder,
                std::uint64_t seed, const std::vector<ReplicaServer*>& all, const Chronicle& chronicle);

  // ---- What clients do. What they send arrives later and in order, or never.
  // 0: refused, no process listens. `client` outlives the run.
  ConnectionId connect(ClientEnd& client);
  void send(ConnectionId connection, std::string bytes);
  void hang_up(ConnectionId connection);

  // Steps by which it, as a leader, has let others in or made room for them.
  [[nodiscard]] std::uint64_t admissions() const { return admissions_; }
  // Members that it has retired because no file listed them.
  [[nodiscard]] std::uint64_t retirements() const { return retirements_; }

 private:
  struct Arrival {
    std::string bytes;
    bool is_end = false;
  };
  struct Connection {
    ConnectionId id{};
    ClientEnd* client = nullptr;
    std::size_t loop = 0;
    replica::ConnectionRef ref;
    bool is_accepted = false;
    MonoTime newest_in{};  // When the newest bytes arrive on each side.
    MonoTime newest_out{};
    std::deque<Arrival> under_way = {};  // To the server.
  };
  // A write on its way from another loop; it views its own copies.
  struct Handed {
    explicit Handed(const replica::Submission& original);

    replica::Submission submission;
    std::string request;
    std::string reads;
    std::vector<std::string> words;
    std::vector<tree::Identity> credentials;
    replica::Refusal refusal = replica::Refusal::busy;  // On its way back.
  };
  struct Loop {
    bool is_due = false;
    bool is_handing = false;
    std::deque<std::unique_ptr<Handed>> handed;   // To the replica.
    std::deque<std::unique_ptr<Handed>> refused;  // And back.
  };

  std::unique_ptr<Program> boot(Counters& counters) override;
  void ended(bool power) override;

  void wake(std::size_t loop);
  void serve(std::size_t loop);
  void gather(std::size_t loop);
  void submit_handed(std::size_t loop);
  void answer(std::size_t loop);
  void look_after_time();
  void hear_strangers();
  void hear_twin(NodeId id, std::uint64_t incarnation);
  void judge_admission(const std::vector<raft::Member>& target) const;
  void admit();
  bool manage_by_files();
  void check_retirement(const std::vector<raft::Member>& target) const;
  [[nodiscard]] bool is_linked(NodeId member) const;
  void send(Connection& connection, Arrival&& arrival);
  void schedule_arrival(MonoTime when, ConnectionId id);
  void arrive(ConnectionId id);
  void hang_up_on(const Connection& connection);
  [[nodiscard]] Connection* find(ConnectionId id);
  [[nodiscard]] Connection* find(std::size_t loop, replica::ConnectionRef ref);
  [[nodiscard]] std::int64_t draw_trip_us() { return chance_.between(50, 300); }

  const std::vector<ReplicaServer*>& all_;  // This one, too; by id.
  const Chronicle& chronicle_;
  Prng chance_;
  ReplicaProgram* program_ = nullptr;  // Of the process that is up.
  std::vector<wire::ServerLine> listed_;
  std::optional<replica::Joiners> joiners_;  // Of that process, too.
  std::optional<replica::Listings> listings_;
  std::vector<NodeId> listed_ids_;
  bool reports_files_ = true;  // False for the old release.
  Term led_term_{};
  std::uint64_t admissions_ = 0;
  std::uint64_t retirements_ = 0;
  std::vector<Loop> loops_;
  std::vector<Connection> connections_;
  std::uint64_t last_connection_ = 0;
  std::vector<replica::Front::Action> actions_;
  std::vector<replica::Front::Touch> touches_;
};

}  // namespace quorate::sim
