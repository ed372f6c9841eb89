#pragma once

#include <map>
#include <string_view>

#include "replicated_log/raft/common/entry.hpp"
#include "simulation/sim/cluster/trace.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class Server;

// Writes a server's `state` line to the trace whenever that state has changed.
class StateTrace {
 public:
  explicit StateTrace(Trace& trace) : trace_(trace) {}

  // Call it for each server after each step.
  void observe(Server& server, MonoTime now);

 private:
  // The traced state of a server. It is built and compared after every step, so it allocates no strings.
  struct Summary {
    std::string_view status;
    std::string_view role;
    Term term{};
    NodeId vote{};
    raft::LogId last;
    Index commit{};
    Index durable{};
    MonoTime due{};  // The next heartbeat or election deadline, on the server's own clock.

    friend bool operator==(const Summary&, const Summary&) = default;
  };
  struct Traced {
    Summary summary;
    MonoTime timer_set{};
    MonoTime timer_deadline{};
  };

  [[nodiscard]] static Summary summarize(const Server& server);

  Trace& trace_;
  std::map<NodeId, Traced> traced_;
};

}  // namespace quorate::sim
