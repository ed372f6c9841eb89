#pragma once

// The network between the servers (F-1xx): delay, loss, repetition, reordering, cuts in one direction or both. A link
// keeps the order of its messages, as a connection does, with a lane of its own for what is urgent;
// only the fault F-104 breaks it.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>

#include "base/ids.hpp"
#include "base/prng.hpp"
#include "formats/peer/peer_message.hpp"
#include "sim/cluster/trace.hpp"
#include "sim/kernel/scheduler.hpp"

namespace quorate::sim {

// How the whole network is; a link may be cut besides.
struct Weather {
  std::int64_t delay_min_us = 100;
  std::int64_t delay_max_us = 500;
  std::uint64_t tail_per_mille = 0;  // Share of messages that take up to `tail_us` instead.
  std::int64_t tail_us = 0;
  std::uint64_t loss_per_mille = 0;
  std::uint64_t vanish_per_mille = 0;  // Of the core's messages: lost, and nobody is told.
  std::uint64_t repeat_per_mille = 0;  // Delivered once more, up to `repeat_us` later.
  std::int64_t repeat_us = 0;
  bool reorders = false;
  std::uint64_t garble_per_mille = 0;  // Arrives damaged (F-109).
  std::uint64_t stray_per_mille = 0;   // Comes once more, as another cluster's would that uses the same ids (F-111).
};

// One way between two servers, beside what the whole network is like.
struct Road {
  std::uint64_t loss_per_mille = 0;  // F-101
  std::int64_t delay_us = 0;         // F-102: on average, and much longer now and then.
  std::int64_t lag_us = 0;           // F-103: all of it arrives so much later.
  std::int64_t detour_us = 0;        // F-104: entries do, and all the rest overtakes them.
};

// Who speaks, and to whom it believes to speak: links check both.
struct Speaker {
  NodeId id{};
  std::uint32_t message_id = 0;  // In the trace; 0 if the message is not traced.
  std::uint64_t incarnation = 0;
  std::uint64_t expects = 0;  // 0: it does not know.
  // Starts: its own, and that of the process which its link was made with; 0: a new link.
  std::uint64_t life = 0;
  std::uint64_t other_life = 0;
  std::uint32_t version = 0;  // The feature level that it knows.
  bool is_of_another_cluster = false;
  bool is_of_successor = false;  // Of the cluster that goes on after an accepted loss.
};

class Network {
 public:
  static constexpr std::size_t servers_max = 16;

  // What arrives, and that something to `to` was lost (the link broke) as `from` notices it.
  struct Ends {
    std::function<void(Speaker from, NodeId to, formats::PeerMessage&& message)> deliver;
    std::function<void(NodeId from, NodeId to)> lost;
    // Nothing gets from one to the other any more, or again.
    std::function<void(NodeId from, NodeId to, bool is_cut)> changed;
  };

  Network(Scheduler& scheduler, Trace& trace, Prng prng, Ends ends);

  void send(Speaker from, NodeId to, formats::PeerMessage&& message);

  [[nodiscard]] Weather& weather() { return weather_; }
  // Cuts count: what was cut twice is whole when it was mended twice.
  void cut(NodeId from, NodeId to);
  void mend(NodeId from, NodeId to);
  void mend_all();
  [[nodiscard]] Road& road(NodeId from, NodeId to) { return roads_[link(from, to)]; }
  // The same for all that is not urgent.
  void cut_bulk(NodeId from, NodeId to) { ++bulk_cuts_[link(from, to)]; }
  void mend_bulk(NodeId from, NodeId to);
  // F-110: for so long `from` does not notice what is lost on its way to `to`, unless the cut is mended before.
  void hush(NodeId from, NodeId to, std::int64_t microseconds);
  [[nodiscard]] bool is_cut(NodeId from, NodeId to) const {
    // Whoever is found by the other speaks over the other's link.
    return cuts_[link(from, to)] > 0 || (cannot_dial(from, to) && (cuts_[link(to, from)] > 0 || cannot_dial(to, from)));
  }
  // Everything to or from this server takes so much longer (F-108).
  void set_lag(NodeId id, std::int64_t microseconds) { lag_[raw(id)] = microseconds; }
  // What is not urgent takes so long on its links, one message after the other, and so many find room there (F-108).
  void set_pace(NodeId id, std::int64_t microseconds, std::int64_t messages_max = 0) {
    pace_[raw(id)] = microseconds;
    room_[raw(id)] = messages_max;
  }
  // F-112: for so long names mean nothing to it: a link of its own that breaks stays broken.
  void set_nameless(NodeId id, bool is_nameless);
  // F-112: whoever looks for another one by its name has to wait so long.
  void set_name_lag(std::int64_t microseconds) { name_lag_us_ = microseconds; }
  // F-112: the link breaks, for who is there has moved, and `from` is told the old address for so long.
  void break_link(NodeId from, NodeId to, std::int64_t microseconds);
  // Whether `from` dials an address at which `to` does not listen. Healing does not change that.
  void set_misdialed(NodeId from, NodeId to, bool is_misdialed);
  // Its process is a new one, and has no links yet.
  void begin_anew(NodeId id);

  // All that was sent so far has arrived by then, or is lost.
  [[nodiscard]] MonoTime empty_at() const { return last_arrival_; }
  [[nodiscard]] std::uint64_t sent() const { return sent_; }
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

 private:
  static std::size_t link(NodeId from, NodeId to);
  [[nodiscard]] bool cannot_dial(NodeId from, NodeId to) const {
    return is_unfound_[link(from, to)] || is_misdialed_[link(from, to)];
  }
  [[nodiscard]] std::int64_t draw_delay(NodeId from, NodeId to);
  void lose(NodeId from, NodeId to);
  void trace_drop(Speaker from, NodeId to, const formats::PeerMessage& message, std::string_view reason);
  void look_up(NodeId from, NodeId to, std::int64_t microseconds);
  void end_hush(NodeId from, NodeId to);
  void tell_changes(NodeId one, NodeId other);
  void stray(Speaker from, NodeId to, const formats::PeerMessage& message, MonoTime arrival);
  void carry(Speaker from, NodeId to, formats::PeerMessage&& message, MonoTime arrival);

  Scheduler& scheduler_;
  Trace& trace_;
  Prng prng_;
  Ends ends_;
  Weather weather_;
  std::array<unsigned, servers_max * servers_max> cuts_{};
  std::array<Road, servers_max * servers_max> roads_{};
  std::array<unsigned, servers_max * servers_max> bulk_cuts_{};
  struct Hush {
    MonoTime until{};
    bool has_lost = false;
  };
  std::array<Hush, servers_max * servers_max> hushes_{};
  std::array<std::int64_t, servers_max> lag_{};
  std::array<std::int64_t, servers_max> pace_{};
  std::array<std::int64_t, servers_max> room_{};
  std::array<bool, servers_max> is_nameless_{};
  std::int64_t name_lag_us_ = 0;
  std::array<bool, servers_max * servers_max> is_unfound_{};
  std::array<bool, servers_max * servers_max> is_misdialed_{};
  std::array<bool, servers_max * servers_max> is_told_cut_{};
  // When the newest message of each link's two lanes arrives.
  std::array<std::array<MonoTime, 2>, servers_max * servers_max> newest_{};
  MonoTime last_arrival_{};
  std::uint64_t sent_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace quorate::sim
