#pragma once

// What a Server is made of; private to this room.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "net/listener.hpp"
#include "net/poller.hpp"
#include "replica/common/mailbox.hpp"
#include "replica/front/front.hpp"
#include "replica/replica.hpp"
#include "server/clients/client_door.hpp"
#include "server/clients/client_loops.hpp"
#include "server/clients/client_port.hpp"
#include "server/clients/sasl_verifier.hpp"
#include "server/clients/tls_acceptor.hpp"
#include "server/cluster/cluster_desk.hpp"
#include "server/config/config.hpp"
#include "server/disk/catch_up_desk.hpp"
#include "server/disk/log_writer.hpp"
#include "server/disk/snapshot_order.hpp"
#include "server/disk/snapshotter.hpp"
#include "server/http/loop_link.hpp"
#include "server/peers/peer_desk.hpp"
#include "server/process/event_lines.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/signals.hpp"
#include "server/process/worker.hpp"
#include "server/startup/start.hpp"
#include "server/status/admin_desk.hpp"

namespace quorate::server {

// The main loop of a server: it owns replica, log and peers, and is the only one that touches them; and the clients,
// where there are no further loops for them.
class Loop {
 public:
  // `peers`: where the other servers connect; empty for a server that runs alone.
  Loop(const Config& config, OpenedData data, std::vector<net::Listener> clients, SecurePort secure,
       std::vector<net::Listener> peers, Signals* signals, std::size_t descriptors_max);

  // Ends the threads first: their tasks use what goes afterwards.
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // `link` is attached while it serves.
  ExitCode run(LoopLink& link);
  void ask_to_stop();
  [[nodiscard]] const std::vector<net::Listener>& listeners() const { return door_.listeners(); }
  [[nodiscard]] Index applied() const { return replica_.applied(); }
  // See Server.
  [[nodiscard]] Sequel sequel() const;

 private:
  // loop.cpp: a turn.
  void turn();
  void wait();
  void dispatch();
  void let_in(NewClient&& client);
  void submit();
  void pump();
  [[nodiscard]] bool ask_barrier();
  void read_index(std::uint32_t front, const replica::ReadBarrier& barrier);
  void end_barrier(std::uint64_t id, bool has_passed);
  [[nodiscard]] bool take_durable();
  void apply();
  bool apply_rows();
  bool apply_some();
  void take(std::uint32_t front, Handover& handover);
  void answer_words();
  void obey_wish(std::optional<NodeId> leader);
  void look_after_snapshot();
  [[nodiscard]] Index release_before() const;
  void pass_on_touches();
  void publish_contact();
  void keep_time();
  void tick();
  [[nodiscard]] bool is_better_elsewhere();
  void tell_changes();
  [[nodiscard]] MonoTime deadline() const;

  // loop_life.cpp: how service begins and ends.
  bool begin_service();
  bool replay_alone();
  void forget_mail();
  [[nodiscard]] LoopView view();
  void report_vitals();
  void announce_service();
  void follow_client_port();
  [[nodiscard]] bool is_over();
  [[nodiscard]] bool hands_over();
  void finish();
  [[nodiscard]] const std::optional<Error>& disk_failure() const;
  [[nodiscard]] ExitCode exit_code() const;

  const Config config_;
  net::Poller poller_;
  Inbox inbox_;
  Signals* signals_;
  std::atomic<bool> stop_asked_{false};

  std::unique_ptr<storage::DataDirectory> directory_;
  std::unique_ptr<storage::Wal> wal_;
  replica::Replica replica_;
  LastWords last_words_{replica_.core()};
  replica::Front front_;
  replica::Mailbox mail_;
  ClientLimits limits_;
  ClientPort port_;
  SaslVerifier sasl_;
  ClientLoops client_loops_;
  ClientDoor door_;
  std::unique_ptr<TlsAcceptor> tls_;  // Null without TLS for clients.

  struct Threads {
    Worker flusher{"flush", Worker::Priority::normal};
    Worker housekeeper{"segments", Worker::Priority::background};
    Worker snapshots{"snapshot", Worker::Priority::background};
    std::optional<Worker> catch_up;  // Of a cluster's servers.
  };
  std::unique_ptr<Threads> threads_ = std::make_unique<Threads>();
  LogWriter log_;
  Snapshotter snapshotter_;
  SnapshotOrder snapshot_order_;
  std::unique_ptr<PeerDesk> peers_;  // Both null for a server that runs alone.
  std::unique_ptr<CatchUpDesk> catch_up_;
  DegradationControl degradation_;
  AdminDesk admin_;
  ClusterDesk cluster_;
  ChangeLines changes_;
  StartFigures figures_;
  LoopLink* link_ = nullptr;
  MonoTime next_vitals_{};

  MonoTime now_{};
  MonoTime next_second_{};
  MonoTime idle_from_{};                  // Unless something other than a peer's link wakes the loop before.
  bool work_left_ = false;                // The next turn must not wait.
  bool stirred_ = false;                  // The last wait was ended by something other than a peer's link.
  bool barriers_passed_ = false;          // The front has not heard of it yet.
  bool has_served_ = false;               // Since this start.
  bool was_forming_ = false;              // At this start.
  bool has_trimmed_ = false;              // The start's memory was given back.
  MonoTime contact_{};                    // With a leader, as the clients are to know it.
  MonoTime has_room_{};                   // When the log had room for clients' writes last.
  MonoTime others_began_{};               // Since then, when writes of others were seen first, without a long pause,
  std::optional<MonoTime> others_wrote_;  // and last.
  Index foreign_write_{};                 // The newest of them.
  std::uint16_t taken_port_ = 0;          // Clients should find this server there, but somebody else listens.
  Index release_{};                       // Entries before it are in two snapshots.
  MonoTime began_{};
  std::optional<MonoTime> hand_over_ends_;  // A stop was asked for while this server led.
  NodeId successor_{};                      // Whom it asked last to lead instead.
  std::optional<std::string> divergence_;
  replica::Output output_;
  std::vector<net::Ready> ready_;
  std::vector<Task> tasks_;
  std::vector<replica::Front::Touch> touches_;
  std::vector<replica::Front::AdminRequest> admin_requests_;  // Of the own front.
  struct Word {
    std::uint32_t front = 0;
    replica::Front::AdminRequest request;
  };
  Index seen_idle_{};  // The last entry when there was nothing to do.
  std::deque<Word> words_;
  MonoTime next_words_{};  // When the next ones are answered, at the soonest.
};

}  // namespace quorate::server
