#pragma once

// A simulated machine that serves ZooKeeper clients. It models the clients' connections, including network delays. Each
// event loop that serves clients is scheduled independently, like a thread (design chapter 9).

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/zookeeper/membership_checker.hpp"
#include "simulation/sim/zookeeper/read_floor.hpp"
#include "simulation/sim/zookeeper/replica_process.hpp"
#include "simulation/sim/zookeeper/time_checker.hpp"
#include "support/base/bytes.hpp"
#include "support/base/prng.hpp"
#include "zookeeper/replica/members/full_disk_eviction.hpp"

namespace quorate::sim {

enum class ConnectionId : std::uint64_t {};  // Unique within a run. 0 means no connection.

// The interface through which a simulated client is told of incoming data and of closed connections.
class ClientEnd {
 public:
  virtual ~ClientEnd() = default;
  virtual void receive(ConnectionId connection, ByteView bytes) = 0;
  virtual void hung_up(ConnectionId connection) = 0;
  // Tells why the server closes the connection after its last reply. Only a client in the same process can learn that.
  virtual void closing(ConnectionId /*connection*/, replica::CloseReason /*reason*/) {}
  // Returns whether this client may still connect during a LossTrial, which replaces the cluster after data loss. Most
  // clients may not, because they check their replies against the old cluster's log.
  [[nodiscard]] virtual bool outlives_loss() const { return false; }
};

class ReplicaServer final : public Server {
 public:
  ReplicaServer(NodeId id, const Surroundings& around, raft::Configuration& founding, bool is_founder,
                std::uint64_t seed, const std::vector<ReplicaServer*>& all, const Chronicle& chronicle);

  // Makes the server record its change history. Must be called before the first start. `history` must outlive the run.
  void keep_history(HistoryHost& history) { history_ = &history; }
  [[nodiscard]] bool keeps_history() const { return history_ != nullptr; }
  [[nodiscard]] HistoryHost& history() const { return *history_; }  // Requires keeps_history().

  // ---- The clients' interface. Data arrives after a delay and in order, or not at all.
  // Returns 0 if the connection is refused. `client` must outlive the run. It begins with `identities`.
  ConnectionId connect(ClientEnd& client, std::vector<replica::VerifiedIdentity> identities = {});
  void send(ConnectionId connection, std::string bytes);
  void hang_up(ConnectionId connection);

  // ---- For other code in the server's process, such as the HTTP API.
  [[nodiscard]] ReplicaProcess& process() { return *zookeeper_; }  // Requires is_serving().
  [[nodiscard]] MonoTime local_time() const { return now(); }
  // Runs `call` after the delay and after any pause, unless the process has ended by then.
  void run_later(std::int64_t microseconds, const std::function<void()>& call) { later(microseconds, call); }
  void tell_of_ends(std::function<void()> on_end) { on_end_ = std::move(on_end); }

  // The number of requests, and of new sessions, that a rate limit has delayed. Both are summed over all restarts.
  [[nodiscard]] std::uint64_t delayed_requests() const { return delayed_requests_; }
  [[nodiscard]] std::uint64_t delayed_sessions() const { return delayed_sessions_; }
  // Counts the syncs and linearizable reads that needed no read index, because they were ordered behind a write of the
  // same client. The count is summed over all restarts.
  [[nodiscard]] std::uint64_t barriers_saved() const { return barriers_saved_; }

  // Returns the lowest zxid that the running process may show to a client.
  [[nodiscard]] Zxid read_floor() const { return read_floor_.zxid(); }
  [[nodiscard]] std::string unfinished_membership_work() const override { return membership_->unfinished_work(); }
  // Lets `checker` verify this server's timestamps. Must be called before the first start.
  void check_time(TimeChecker& checker) { time_checker_ = &checker; }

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
    std::vector<replica::VerifiedIdentity> identities = {};
    bool is_accepted = false;
    MonoTime newest_in{};  // When the latest bytes will reach the server. `newest_out` is the same for the client.
    MonoTime newest_out{};
    std::deque<Arrival> under_way = {};  // Data in flight to the server.
  };
  struct Loop {
    bool is_due = false;
    bool is_handing = false;
    MonoTime alarm{};                         // When the loop next wakes up to serve a rate-limited client.
    std::deque<replica::FrontOutput> handed;  // Outputs that are on their way to the replica.
  };

  [[nodiscard]] const formats::ContentFormat& format() const override;
  void boot(host::StartOptions& options, Counters& counters) override;
  formats::SnapshotSink sink() override { return zookeeper_->sink(); }
  node::Node& begin(Restart restart, Counters& counters) override;
  Result<void> rescue(node::StoredLog&& stored, const node::NewCluster& cluster,
                      const node::WriteFirstSnapshot& write) override {
    return zookeeper_->rescue(std::move(stored), cluster, write);
  }
  void observe_output(const node::Output& output) override;
  void apply_all() override { zookeeper_->apply(); }
  void answer_reads(const node::Output& output) override { zookeeper_->answer_reads(output); }
  [[nodiscard]] MonoTime deadline(MonoTime now) const override;
  void on_peers(const node::PeerList& list) override { membership_->on_peers(list); }
  void before_round() override { membership_->before_round(); }
  void after_round(const node::MembershipManager::Round& round) override { membership_->after_round(round); }
  void before_snapshot() override;
  void before_snapshot_is_written() override;
  void after_installation() override;
  void ended(bool power) override;

  void wake(std::size_t loop);
  void serve(std::size_t loop);
  void set_alarm(std::size_t loop);
  void hand_over(std::size_t loop, const replica::FrontOutput& output);
  void take_handed(std::size_t loop);
  void answer(std::size_t loop);
  void look_after_time(Counters& counters);
  void send(Connection& connection, Arrival&& arrival);
  void schedule_arrival(MonoTime when, ConnectionId id);
  void arrive(ConnectionId id);
  void hang_up_on(const Connection& connection);
  [[nodiscard]] Connection* find(ConnectionId id);
  [[nodiscard]] Connection* find(std::size_t loop, replica::ConnectionRef ref);
  [[nodiscard]] std::int64_t draw_trip_us() { return chance_.between(50, 300); }

  const std::vector<ReplicaServer*>& all_;  // All servers including this one, in the order of their ids.
  const Chronicle& chronicle_;
  Prng chance_;
  HistoryHost* history_ = nullptr;
  TimeChecker* time_checker_ = nullptr;
  std::function<void()> on_end_;
  std::optional<ReplicaProcess> zookeeper_;      // Exists while the process is running.
  std::optional<MembershipChecker> membership_;  // Exists once the process has started successfully.
  ReadFloor read_floor_;
  replica::FullDiskEviction eviction_;
  bool is_evicting_ = false;
  MonoTime contact_{};  // The last contact with a leader, as reported to the client loops.
  std::vector<Loop> loops_;
  std::vector<Connection> connections_;
  std::uint64_t last_connection_ = 0;
  std::uint64_t barriers_saved_ = 0;
  std::uint64_t delayed_requests_ = 0;
  std::uint64_t delayed_sessions_ = 0;
  replica::FrontOutput output_;
};

}  // namespace quorate::sim
