#pragma once

// The clients of the `registers` program. Each waits for a reply or a timeout before it makes its next call. The calls
// and replies are recorded as a history, which is the only input of the consistency checkers (I-203, I-503).

#include <cstddef>
#include <cstdint>
#include <vector>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/registers/register_server.hpp"
#include "simulation/sim/registers/replay.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

// The consistency level at which a group of clients reads. Each group has registers of its own.
enum class ReadLevel : std::uint8_t {
  linearizable,  // Each read waits for a read index.
  sequential,    // A read uses the server's applied state, which must not be older than any state the client has seen.
};

struct Group {
  ReadLevel level = ReadLevel::linearizable;
  unsigned clients = 0;
  std::uint32_t first_key = 0;
  unsigned keys = 0;
  std::int64_t requests_per_second = 0;
  std::uint64_t first_mark = 0;  // The start of this group's range of write ids (RegisterWrite::mark).
};

class Clients {
 public:
  // `servers` must outlive this object. A call to a server that is down is retried at another one.
  Clients(const Surroundings& around, const std::vector<RegisterServer*>& servers, Replay& replay, const Group& group,
          Prng prng);

  void begin();
  // Stops making new calls. Calls in progress still finish.
  void stop() { stopped_ = true; }
  [[nodiscard]] std::size_t waiting() const;
  [[nodiscard]] const History& history() const { return history_; }
  // Returns the history's operations in the order of the Raft log. If the search for a valid order gives up, this order
  // is tried as a candidate.
  [[nodiscard]] std::vector<History::Position> logged_order() const;
  [[nodiscard]] std::uint64_t answered() const { return answered_; }
  [[nodiscard]] std::uint64_t unanswered() const { return unanswered_; }

 private:
  struct Client {
    ClientId id{};
    NodeId target{};
    std::uint32_t attempt = 0;  // The number of the current attempt. Replies to earlier attempts are ignored.
    bool is_waiting = false;
    bool is_open = false;  // A write was sent and may still take effect.
    MonoTime deadline{};
    bool is_watched = false;  // A timer for the deadline is scheduled.
    Operation::Kind kind{};
    RegisterWrite write;
    History::Position position = 0;
    std::vector<std::int64_t> seen;  // The value that this client last read or wrote, by key.
    Index known{};                   // The highest log index of any reply to this client.
    Index floor{};  // The highest log index that any client had observed when the current call began (Replay::floor()).
  };

  // An answered call, and the log index of the state that its reply came from.
  struct Seen {
    Index index{};
    History::Position position = 0;
  };
  // A write that got no reply. `mark` is the unique id of its last attempt.
  struct Lost {
    std::uint64_t mark = 0;
    History::Position position = 0;
  };

  // Identifies one attempt of a client. It is small, so that a Reply can capture it without allocating.
  struct Ticket {
    std::uint32_t client = 0;
    std::uint32_t attempt = 0;
  };
  [[nodiscard]] bool is_awaited(Ticket ticket) const;

  void think(std::size_t number);
  void call(std::size_t number);
  void watch(std::size_t number);
  void attempt(std::size_t number);
  void ask(std::size_t number, const Reply& reply);
  void answered(std::size_t number, const Answer& answer);
  void hold_against_log(const Client& client, const Answer& answer);
  void timed_out(std::size_t number);
  void retry_elsewhere(std::size_t number, NodeId hint);
  [[nodiscard]] NodeId draw_server();
  [[nodiscard]] std::int64_t draw_trip_us() { return prng_.between(50, 300); }
  [[nodiscard]] std::int64_t now() const { return raw(around_.scheduler.now()); }

  Surroundings around_;
  const std::vector<RegisterServer*>& servers_;
  Replay& replay_;
  Group group_;
  Prng prng_;
  std::vector<Client> clients_;
  History history_;
  std::vector<Seen> seen_;
  std::vector<Lost> lost_;
  std::vector<KeyId> keys_;
  std::uint64_t last_mark_ = 0;
  std::uint64_t last_id_ = 0;
  std::uint64_t answered_ = 0;
  std::uint64_t unanswered_ = 0;
  bool stopped_ = false;
};

}  // namespace quorate::sim
