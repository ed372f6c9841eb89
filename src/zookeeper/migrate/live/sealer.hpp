#pragma once

// Sealer is the logic of `quorate migrate seal`, which runs beside one ZooKeeper server (M-301 to M-307). On orders
// from Quorate's leader, it seals the server so that the server cannot restart, stops it, and reports the end of its
// log.
//
// A seal is removed only after the leader has confirmed that the switch attempt which created it was aborted. The seal
// is the sealer's only persistent state, so the sealer may be killed between any two steps. A restarted sealer takes no
// further part in the current attempt.

#include <cstdint>
#include <optional>
#include <string>

#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/migrate/live/ensemble.hpp"
#include "zookeeper/migrate/live/sealer_messages.hpp"

namespace quorate::migrate {

struct Seal {
  std::string cluster_id = {};
  std::uint64_t attempt = 0;
};

// The sealer's interface to one ZooKeeper server's process and files. Changes are durable when a call returns.
class VoterHost {
 public:
  struct SealState {
    bool is_sealed = false;
    // Whether seal() has left a file behind that forget_seal() has not removed yet. This stays true if a ZooKeeper
    // election overwrites the seal, whereas `seal` is then empty.
    bool has_trace = false;
    std::optional<Seal> seal = {};
  };
  enum class LogMatch : std::uint8_t { unknown, same, differs };

  virtual ~VoterHost() = default;

  [[nodiscard]] virtual MonoTime now() = 0;
  virtual Result<Ensemble> read_ensemble() = 0;
  // Finds the server that writes this host's ZooKeeper files (M-310). The calls below refer to that server. Returns
  // false if none was found, which does not prove that none is running.
  virtual Result<bool> find_process() = 0;
  // Call it if find_process() found nothing. Fails if there are still signs of a running server.
  virtual Result<void> check_absence() = 0;
  // Checks in advance that the server can be sealed and stopped. It also fails if stopping the server would kill the
  // sealer, as when both run in the same container (M-311).
  virtual Result<void> rehearse() = 0;
  [[nodiscard]] virtual bool is_alive() = 0;
  // Sends SIGKILL, or starts the stop command. Success does not prove that the server stops.
  virtual Result<void> stop() = 0;
  // The stop command is still running.
  [[nodiscard]] virtual bool is_stopping() = 0;
  // After stop(), returns whether there is evidence that the server has exited. An error means that the stop has
  // failed.
  virtual Result<bool> has_ended() = 0;
  // Runs the start command, if there is one.
  virtual Result<void> start() = 0;

  virtual Result<SealState> read_seal() = 0;
  virtual Result<void> seal(const Seal& seal) = 0;
  virtual Result<void> unseal() = 0;
  virtual Result<void> forget_seal() = 0;

  // Checks that this server belongs to the ensemble that Quorate is copying, by looking in its log for `anchor`, a
  // transaction that Quorate has copied. If the log has not got that far, the anchor of an earlier call is checked.
  virtual Result<LogMatch> follow_log(wire::Stamp anchor) = 0;
  // Measures how far a running server's log is ahead of `zxid`. `zxid` must not be older than any transaction that was
  // passed to follow_log().
  virtual Result<LogPosition> measure_log(std::int64_t zxid) = 0;
  // Reads a sealed, stopped server's epochs, and its transactions after `zxid`. `zxid` must not be older than any
  // transaction that was passed to follow_log().
  virtual Result<Remains> read_remains(std::int64_t zxid) = 0;
};

class Sealer {
 public:
  enum class Next : std::uint8_t {
    step,      // Call step() again.
    wait,      // Call step() again when the process has exited, or after a short time.
    report,    // Send report(), and pass the answer to receive(). Without an answer, send it again.
    finished,  // Quorate has taken over, and this server is sealed and stopped.
    gave_up,   // Quorate has taken over, but sealing or stopping this server failed. See trouble().
  };

  Sealer(VoterHost& host, std::uint64_t server, std::uint64_t instance)
      : host_(host), report_{.server = server, .instance = instance, .trouble = "it has just started"} {}

  // Takes at most one action on the ZooKeeper server, such as sealing or stopping it, and returns what to do next.
  Next step();
  [[nodiscard]] SealerReport report() const;
  void receive(const SealerOrder& order);

  [[nodiscard]] SealerReport::Stage stage() const { return report_.stage; }
  [[nodiscard]] const std::string& trouble() const { return report_.trouble; }

 private:
  Result<Next> obey(const SealerOrder& order);
  Result<void> watch(const SealerOrder& order);
  Result<Next> seal(const SealerOrder& order);
  Result<Next> measure(const SealerOrder& order);
  Result<Next> begin_stop();
  Result<Next> await_end(const SealerOrder& order);
  Result<Next> collect(const SealerOrder& order);
  Result<Next> restore(const VoterHost::SealState& files);
  Result<Next> await_start();
  Result<Next> retire(const SealerOrder& order, const VoterHost::SealState& files);

  VoterHost& host_;
  SealerReport report_;
  std::optional<SealerOrder> order_;  // The latest order, until it has been carried out.
  std::string cluster_id_;
  // The server's log has a transaction that the Quorate cluster has copied, so it belongs to the right ensemble.
  bool has_matched_ = false;
  std::optional<MonoTime> stop_began_;  // When the sealer began to stop the server, if it has.
  MonoTime report_due_{};               // The time of the last report while waiting for the stop.
  bool has_looked_for_stop_ = false;
  bool has_seen_end_ = false;        // The most recently found server has been seen to exit.
  std::optional<MonoTime> started_;  // When the start command ran, if it has run since the last unsealing.
  std::string tail_;
};

}  // namespace quorate::migrate
