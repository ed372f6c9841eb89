#pragma once

// The state of the network between the machines (F-1xx): cuts, delays, losses and addresses. This class carries no
// traffic itself. TcpConnection applies these conditions to bytes, and MessageFaults applies them to whole messages.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "simulation/sim/cluster/trace.hpp"
#include "simulation/sim/kernel/scheduler.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "support/net/address.hpp"

namespace quorate::sim {

class TcpConnection;

// The conditions of the whole network.
struct Weather {
  std::int64_t delay_min_us = 100;
  std::int64_t delay_max_us = 500;
  std::uint64_t tail_per_mille = 0;  // This share of the segments takes up to `tail_us` instead.
  std::int64_t tail_us = 0;
  std::uint64_t loss_per_mille = 0;    // A lost segment is retransmitted, or breaks its connection.
  std::uint64_t vanish_per_mille = 0;  // A Raft message is lost silently.
  std::uint64_t repeat_per_mille = 0;  // A message is delivered once more, up to `repeat_us` later.
  std::int64_t repeat_us = 0;
  bool reorders = false;
  std::uint64_t garble_per_mille = 0;  // A segment arrives damaged (F-109).
};

// The additional conditions of one direction between two machines.
struct Road {
  std::uint64_t loss_per_mille = 0;  // F-101
  std::int64_t delay_us = 0;         // F-102: the mean of an exponential delay.
  std::int64_t lag_us = 0;           // F-103: everything arrives this much later.
  std::int64_t detour_us = 0;        // F-104: entries arrive this much later, and other messages overtake them.
};

class Network {
 public:
  static constexpr std::size_t servers_max = 16;
  // This machine is outside the cluster, and is never cut off.
  static constexpr NodeId outsider{servers_max - 1};

  // A segment is delivered (`open`), dropped (`silent`), or dropped with an immediate error for the sender.
  enum class Path : std::uint8_t { open, silent, rejected };
  using Listener = std::function<void(std::shared_ptr<TcpConnection>)>;
  // The machine that an address refers to, and which of the machine's two host names was used (place.hpp).
  struct Destination {
    NodeId machine{};
    bool is_second_host = false;
    unsigned generation = 0;
  };

  Network(Scheduler& scheduler, Trace& trace, Prng prng);

  // ---- Faults.
  [[nodiscard]] Weather& weather() { return weather_; }
  [[nodiscard]] Road& road(NodeId from, NodeId to) { return roads_[link(from, to)]; }
  // Cuts are counted, so a link that was cut twice needs two calls of mend().
  void cut(NodeId from, NodeId to);
  void mend(NodeId from, NodeId to);
  void mend_all();
  // Makes the bulk lane, the connection for large messages, drop everything that is larger than a ping.
  void cut_bulk(NodeId from, NodeId to) { ++bulk_cuts_[link(from, to)]; }
  void mend_bulk(NodeId from, NodeId to);
  // F-110: for this long, a cut drops segments without telling the sender.
  void silence(NodeId from, NodeId to, std::int64_t microseconds);
  // F-108: everything to or from this machine takes this much longer.
  void set_lag(NodeId id, std::int64_t microseconds) { host(id).lag_us = microseconds; }
  // F-108: each segment on this machine's bulk lanes takes this long, and a socket holds only `segments_max` of them.
  void set_pace(NodeId id, std::int64_t microseconds, std::size_t segments_max = 0);
  // F-112: this machine's name lookups fail, or all lookups are slow.
  void set_nameless(NodeId id, bool is_nameless) { host(id).is_nameless = is_nameless; }
  void set_name_lag(std::int64_t microseconds) { name_lag_us_ = microseconds; }
  // F-112: the machine gets another address, and the name service gives out the old one for `stale_us`.
  void change_address(NodeId id, std::int64_t stale_us);
  // A machine without power answers nothing, and forgets its connections.
  void set_power(NodeId id, bool is_on);

  // ---- The conditions that apply to connections and messages.
  [[nodiscard]] bool is_cut(NodeId from, NodeId to) const { return cuts_[link(from, to)] > 0; }
  [[nodiscard]] Path path(NodeId from, NodeId to) const;
  // Returns whether a one-way cut drops only Raft messages, and leaves the TCP connections intact. Some runs use this
  // mode because a real one-way cut soon breaks TCP in both directions, so Raft would never face a lasting one.
  [[nodiscard]] bool drops_messages(NodeId from, NodeId to) const {
    return cuts_messages_only_ && is_cut(from, to) && !is_cut(to, from);
  }
  [[nodiscard]] bool is_bulk_cut(NodeId from, NodeId to) const { return bulk_cuts_[link(from, to)] > 0; }
  [[nodiscard]] std::int64_t pace_us(NodeId one, NodeId other) const;
  // Returns 0 if there is no limit.
  [[nodiscard]] std::size_t segments_max(NodeId one, NodeId other) const;
  [[nodiscard]] std::int64_t draw_delay(NodeId from, NodeId to);
  [[nodiscard]] bool draw_loss(NodeId from, NodeId to);
  [[nodiscard]] bool draw(std::uint64_t per_mille) { return per_mille > 0 && prng_.chance(per_mille, 1000); }
  [[nodiscard]] Prng& prng() { return prng_; }

  // ---- Addresses.
  // Returns nothing if the lookup fails.
  [[nodiscard]] std::optional<net::Address> resolve(NodeId asker, const std::string& name, std::uint16_t port);
  [[nodiscard]] std::int64_t name_lag_us() const { return name_lag_us_; }
  // Returns the address that a new connection from this machine appears to come from (S-309).
  [[nodiscard]] net::Address draw_source(NodeId id, bool is_behind_nat);
  // Returns nothing if no machine answers at that address now.
  [[nodiscard]] std::optional<Destination> find(const net::Address& address) const;
  // An empty `listener` closes the port.
  void listen(NodeId id, bool is_second_host, Listener listener);
  [[nodiscard]] const Listener* listener(const Destination& destination) const;
  // This number changes whenever the machine loses its connections.
  [[nodiscard]] unsigned epoch(NodeId id) const { return host(id).epoch; }

  // Everything that has been sent so far arrives or is lost by this time.
  [[nodiscard]] MonoTime empty_at() const { return last_arrival_; }
  void note_arrival(MonoTime arrival) { last_arrival_ = std::max(last_arrival_, arrival); }
  // Ends the run. Connections that are closed afterwards do not notify their other end.
  void shut_down() { is_shut_down_ = true; }
  [[nodiscard]] bool is_shut_down() const { return is_shut_down_; }

 private:
  struct Host {
    Listener listener;
    bool is_second_host = false;
    unsigned generation = 0;  // Counts the changes of the machine's address.
    unsigned published = 0;   // The generation that the name service gives out.
    unsigned epoch = 0;
    bool has_power = true;
    bool is_nameless = false;
    std::int64_t lag_us = 0;
    std::int64_t pace_us = 0;
    std::size_t segments_max = 0;
  };

  static std::size_t link(NodeId from, NodeId to);
  [[nodiscard]] Host& host(NodeId id) { return hosts_[raw(id)]; }
  [[nodiscard]] const Host& host(NodeId id) const { return hosts_[raw(id)]; }
  void set_cuts(NodeId from, NodeId to, unsigned cuts);

  Scheduler& scheduler_;
  Trace& trace_;
  Prng prng_;
  const bool are_cuts_silent_;
  const bool cuts_messages_only_;
  Weather weather_;
  std::array<unsigned, servers_max * servers_max> cuts_{};
  std::array<unsigned, servers_max * servers_max> bulk_cuts_{};
  std::array<Road, servers_max * servers_max> roads_{};
  std::array<MonoTime, servers_max * servers_max> silent_until_{};
  std::array<Host, servers_max> hosts_{};
  std::map<std::string, Destination> destinations_;  // Keyed by IP address, for each address ever resolved.
  std::int64_t name_lag_us_ = 0;
  MonoTime last_arrival_{};
  bool is_shut_down_ = false;
};

}  // namespace quorate::sim
