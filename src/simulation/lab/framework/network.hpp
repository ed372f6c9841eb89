#pragma once

// The messages in flight, and everything that can happen to them: latency, loss, duplication, cut links and holding.
// Every message that is sent is either taken by its receiver or dropped, exactly once; a duplicate has an id of its
// own.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/node.hpp"
#include "simulation/lab/framework/recorder.hpp"
#include "simulation/sim/kernel/scheduler.hpp"
#include "support/base/prng.hpp"

namespace quorate::lab {

struct TimeRange {
  Time low = 0;
  Time high = 0;
};

struct Packet {
  std::uint64_t id = 0;
  Id from = 0;
  Id to = 0;
  Time sent = 0;
  Time due = 0;
  bool is_held = false;
  std::shared_ptr<const Payload> payload;
};

// Selects messages by sender, receiver and type.
struct Route {
  std::vector<bool> from;  // Indexed by node id.
  std::vector<bool> to;
  bool is_both_ways = false;
  std::string type;  // Empty for all types.

  [[nodiscard]] bool joins(Id sender, Id receiver) const {
    return (from[sender] && to[receiver]) || (is_both_ways && from[receiver] && to[sender]);
  }
  [[nodiscard]] bool matches(const Packet& packet) const {
    return joins(packet.from, packet.to) && (type.empty() || type == packet.payload->type());
  }
};

class Network {
 public:
  // Probabilities for each message, in parts per million.
  struct Rates {
    std::int64_t loss = 0;
    std::int64_t duplication = 0;
    std::int64_t delay = 0;
  };
  // Called when a message is due. It stays in flight until take() or drop().
  using Arrival = std::function<void(std::uint64_t id, Id to)>;

  // `names` has the name of each node, starting with id 1.
  Network(sim::Scheduler& scheduler, Recorder& recorder, Prng random, Words names, bool is_fifo, Arrival arrival);

  void send(Id from, Id to, std::shared_ptr<const Payload> payload);
  // Removes a message for delivery. Returns nothing if it is no longer in flight, or is dropped because its link is
  // cut.
  [[nodiscard]] std::optional<Packet> take(std::uint64_t id);
  void drop(std::uint64_t id, std::string_view reason);
  // Puts a copy in flight and returns its id.
  std::uint64_t duplicate(std::uint64_t id);

  void cut(const Route& route);
  // Repairs these links for all message types. Returns false if none was cut.
  bool heal(const Route& route);
  void hold(const Route& route);
  void release();
  void set_latency(const Route& route, TimeRange latency);
  [[nodiscard]] Rates& rates() { return rates_; }
  // Returns whether any link is cut or held, even if only for one message type.
  [[nodiscard]] bool has_broken_links() const;

  [[nodiscard]] const std::map<std::uint64_t, Packet>& in_flight() const { return in_flight_; }
  // Returns whether the link is cut for all message types.
  [[nodiscard]] bool is_cut(Id from, Id to) const { return link(from, to).is_cut; }

 private:
  struct Link {
    TimeRange latency{ms(4), ms(6)};
    Time last_due = 0;
    bool is_cut = false;
  };

  [[nodiscard]] Link& link(Id from, Id to) { return links_[std::size_t{from - 1} * nodes_ + to - 1]; }
  [[nodiscard]] const Link& link(Id from, Id to) const { return links_[std::size_t{from - 1} * nodes_ + to - 1]; }
  [[nodiscard]] bool is_blocked(const Packet& packet) const;
  [[nodiscard]] bool happens(std::int64_t ppm);
  std::uint64_t launch(Packet packet, std::uint64_t original);
  void schedule(Packet& packet);
  // A cut or a hold counts as unmatched until it has stopped a message.
  void await_match(const Route& route);
  void note_stopped(const Packet& packet);
  bool set_cut(const Route& route, bool is_cut);
  void record(const Packet& packet, std::string_view event, Fields fields);
  // Reports a random fault as the command `verb FROM TO TYPE`, which has about the same effect after `delay`.
  void note_fault(std::string_view source, std::string_view verb, const Packet& packet, Time delay) const;

  sim::Scheduler& scheduler_;
  Recorder& recorder_;
  Prng random_;
  Words names_;
  Id nodes_;
  bool is_fifo_;
  Arrival arrival_;
  Rates rates_;
  std::vector<Link> links_;
  std::vector<Route> typed_cuts_;
  std::vector<Route> holds_;
  // The cuts and holds that have stopped no message yet, keyed by their command's step. A partition has several.
  std::multimap<std::uint64_t, Route> unmatched_;
  std::map<std::uint64_t, Packet> in_flight_;
  std::uint64_t last_id_ = 0;
};

}  // namespace quorate::lab
