#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "replicated_log/host/common/line_limit.hpp"
#include "replicated_log/host/peers/peer_link.hpp"
#include "replicated_log/host/peers/peer_types.hpp"
#include "replicated_log/host/peers/round_trip_meter.hpp"
#include "replicated_log/node/members/peer_admission.hpp"

namespace quorate::host {

// Holds every link to another server, and derives from them whether each peer is connected, lost or dead.
//
// A link leads to a member if the other side's incarnation matches the Raft configuration. Any other server of the
// cluster is called a guest (peer_admission.hpp). Links are opened and closed only here, so these invariants hold:
//   - A Neighbour never points to a closed link, and the peer of an outbound or open link has a Neighbour.
//   - For each peer, the events `connected` and `lost` alternate. Closing a link used for sending causes `lost`.
//   - Once `gone` is reported, the inbox holds no message from the dead process.
class PeerTable {
 public:
  enum class Stage : std::uint8_t { connecting, securing, greeting, open };

  // Why an inbound link is believed to come from the server that its hello names (S-309).
  enum class Trust : std::uint8_t {
    none,
    authenticated,   // The peer has shown a secret, a certificate or a login.
    listed_address,  // The link comes from an address that is listed for that server.
    listed_process,  // The same process answers at the listed address, as behind NAT or a proxy.
    unknown_id,      // No address is listed for that id, so the link cannot pass for a member's.
  };

  // One start of one data directory, as its greeting describes it.
  struct Process {
    paxos::Incarnation incarnation = {};
    std::uint64_t start = 0;
    std::uint64_t birth = 0;

    friend bool operator==(const Process&, const Process&) = default;
  };

  // An event that repeats with every attempt to connect.
  class Streak {
   public:
    void note(MonoTime now);
    // Whether the last event was so recent that the attempts seem to go on.
    [[nodiscard]] bool is_recent(MonoTime now) const;
    [[nodiscard]] bool has_lasted(std::int64_t milliseconds, MonoTime now) const {
      return is_recent(now) && after_ms(first_, milliseconds) <= *last_;
    }

   private:
    MonoTime first_{};
    std::optional<MonoTime> last_;
  };

  // What a link's socket is waiting for.
  struct IoState {
    bool awaits_read = false;
    bool awaits_flush = false;
    bool is_blocked = false;  // The socket's buffer is full, and we are waiting for it to become writable.
    bool is_choked = false;   // The send queue was full, and has not emptied since.
    bool hangup = false;      // The other side has closed: read until the end of the stream.
  };

  // One TCP connection.
  struct Link {
    PeerLink pipe;
    std::uint32_t number = 0;  // The link's id in transport events. It is never reused.
    NodeId peer{};             // The other server's id. On an inbound link, it is 0 until the hello is accepted.
    formats::Lane lane = formats::Lane::control;
    bool is_outbound = false;
    Stage stage = Stage::greeting;
    std::unique_ptr<Handshake> handshake = {};  // TLS and SASL, while the stage is `securing`.
    std::optional<HostProof> login = {};        // What the handshake has left to check against the hello.
    std::uint64_t connection = 0;               // The dialing server's sequence number for this connection.
    net::Address address = {};
    Trust trust = Trust::none;  // Only for inbound links.
    MonoTime deadline{};        // The link is closed unless its handshake has finished by this time.
    // What the other side has said about itself.
    paxos::Incarnation incarnation = {};
    std::uint64_t start = 0;
    std::uint64_t announced_address = 0;
    std::uint64_t birth = 0;
    std::uint16_t version = 0;  // The highest protocol version that both sides speak.
    std::uint32_t feature_level = 0;
    std::uint32_t pinned_level = 0;
    formats::ListedServers listed = {};
    std::string our_line = {};  // This server's line in the other side's configuration file, if it has sent that.
    MonoTime opened{};
    MonoTime last_input{};
    MonoTime last_founding_message{};
    bool is_pinged = false;      // The peer has been silent long enough to be pinged. Any input resets this.
    std::uint64_t arrived = 0;   // How many sent bytes TCP had acknowledged at the last liveness check.
    std::uint64_t ping_end = 0;  // The offset in the outgoing stream at which the last ping ends.
    IoState io = {};
    RoundTripMeter round_trip = {};

    [[nodiscard]] Process process() const { return {.incarnation = incarnation, .start = start, .birth = birth}; }
  };

  // When and how to dial one lane next.
  struct Redial {
    MonoTime next{};
    std::int64_t backoff_ms = 0;
    std::size_t way = 0;  // Which kind of handshake to try next, counted up to Transport::handshake_ways().
    // The end of a grace period after the outbound link closed. During it, an open inbound link is not enough to report
    // the peer as connected again.
    MonoTime grace_end{};
    Streak put_off = {};  // The peer's answers that ask us to try again.

    static constexpr std::int64_t backoff_ms_max = 1000;
    // Doubles the backoff, to at least `backoff_ms_min`, and schedules the next attempt.
    void back_off(PeerClock& clock, std::int64_t backoff_ms_min = 0);
  };

  template <class T>
  struct PerLane : std::array<T, 3> {
    T& operator[](formats::Lane lane) { return this->data()[static_cast<std::size_t>(lane) - 1]; }
    const T& operator[](formats::Lane lane) const { return this->data()[static_cast<std::size_t>(lane) - 1]; }
  };

  // The latest warning about a peer.
  struct Warning {
    std::string text;
    // The warning before `text`. It is suppressed too, because a host with two addresses produces two alternating
    // warnings.
    std::string previous;
    MonoTime repeat_at{};
  };

  // Everything that is known about one server id.
  struct Neighbour {
    Peer peer;
    PerLane<Link*> outbound{};  // The links that we dialed, including those still in their handshake.
    PerLane<Link*> inbound{};   // The links that the peer dialed, once they are open.
    PerLane<Redial> redial{};
    std::unique_ptr<Lookup> lookup;           // The DNS lookup in progress.
    std::optional<MonoTime> foreign_at;       // When the peer last said that it belongs to another cluster.
    std::optional<MonoTime> incompatible_at;  // When the peer last greeted without a common protocol version.
    std::string lookup_host;
    MonoTime lookup_started{};
    std::vector<net::Address> addresses;  // From the last successful lookup.
    std::size_t next_address = 0;
    MonoTime resolved{};
    std::optional<net::Address> reached;  // The address at which the peer last accepted our hello.
    std::uint64_t start = 0;              // The highest start counter admitted from this member.
    std::uint64_t announced_address = 0;  // The hash of the address that the member's newest process announced.
    node::RestartCheck restart_check;
    Process answerer;             // Who has last answered at the peer's address, whatever its verdict.
    Streak answers;               // When that was.
    bool is_replacement = false;  // That process belongs to a cluster which has replaced this server's.
    Streak doubts;                // The hellos with this id that could not be trusted.
    MonoTime next_seek{};         // The earliest time at which such a hello makes us dial the peer again.
    paxos::Incarnation stranger;  // Another incarnation that answers at the member's address.
    bool is_connected = false;    // Whether `connected`, rather than `lost`, was reported last.
    bool is_alive = false;        // A link has been open since `gone` was last reported.
    // After a protocol violation, the time until which a connection from the peer does not make us redial at once.
    MonoTime rejected_until{};
    std::vector<paxos::FoundingMessage> waiting;  // To be sent when a bootstrap lane opens.
    PeerTraffic traffic;
    Warning inbound_warning;
    Warning outbound_warning;

    // Returns the open link to use for sending on `lane`, or null.
    [[nodiscard]] Link* route(formats::Lane lane) const;
    // Whether `link`, which may be null, is open and leads to the member itself, not to another incarnation with its
    // id.
    [[nodiscard]] bool is_member(const Link* link) const {
      return link != nullptr && link->stage == Stage::open && link->incarnation == peer.incarnation;
    }
  };

  PeerTable(const PeerPortConfig& config, PeerClock& clock, Transport& transport, PeerInbox& inbox)
      : config_(config), clock_(clock), transport_(transport), inbox_(inbox) {}

  // Replaces the known peers, and closes the links of removed incarnations.
  void set_peers(std::vector<Peer> peers, paxos::Seats removed);
  // Sends the server ids of our configuration file on an open control lane.
  void report_listed(Link& link);
  // Drops the peers that have no address, no incarnation and no link.
  void forget_unlisted();
  // These return null if there is none. A pointer to a link is valid until the link is closed.
  [[nodiscard]] Neighbour* find(NodeId id);
  [[nodiscard]] const Neighbour* find(NodeId id) const;
  [[nodiscard]] Link* find_link(std::uint32_t number);
  [[nodiscard]] Link* member_control_link(NodeId id) const;
  // Returns the servers that answer at a disconnected member's address with that member's id, but with a different
  // incarnation (data directory).
  [[nodiscard]] paxos::Seats strangers() const;
  // Use these only to iterate. Do not insert or erase elements.
  [[nodiscard]] std::map<NodeId, Neighbour>& neighbours() { return neighbours_; }
  [[nodiscard]] const std::map<NodeId, Neighbour>& neighbours() const { return neighbours_; }
  [[nodiscard]] std::map<std::uint32_t, Link>& links() { return links_; }

  // Adds a new connection. Returns null if the transport cannot watch it.
  [[nodiscard]] Link* add_link(std::unique_ptr<Connection> connection, bool is_outbound, bool watches_output);
  // What the admission rules need to know about a server id.
  [[nodiscard]] node::Acquaintance acquaintance(NodeId id) const;
  // Decides whether a process with a higher start counter is the restarted member, or runs on a copy of its data
  // directory (F-706). While that is undecided, the member's existing links are pinged.
  [[nodiscard]] formats::Verdict check_restart(const formats::PeerIdentity& other, formats::Lane lane,
                                               const formats::Origin& origin);
  // Opens a link whose hello both sides have accepted. The other side's greeting took `greeting_bytes`.
  void open(Link& link, std::size_t greeting_bytes, const formats::PeerIdentity& other, std::uint32_t feature_level);
  // Destroys the link, and schedules a redial if it was outbound. `why` is for the log.
  void close(Link& link, std::string_view why);
  void close_if(NodeId peer, std::string_view why, const std::function<bool(const Link&)>& matches);
  // Closes all links with a peer, and does not dial it for a second.
  void reject(NodeId peer, std::string_view why);

  // want_read() and want_flush() queue a link for reading or flushing. take_readable() and take_unflushed() move the
  // queued links' numbers to `into`, which must be empty.
  void want_read(Link& link);
  void want_flush(Link& link);
  void take_readable(std::vector<std::uint32_t>& into) { std::swap(readable_, into); }
  void take_unflushed(std::vector<std::uint32_t>& into) { std::swap(unflushed_, into); }
  [[nodiscard]] bool has_readable() const { return !readable_.empty(); }
  // Queues a ping or a pong.
  void send_empty_frame(Link& link, formats::FrameType type);

  // Queues a `lost` or `connected` event if the peer's state has changed. With `may_have_lost_data`, a peer that is
  // still connected gets both events, `lost` first.
  void update_connected(Neighbour& neighbour, bool may_have_lost_data = false, std::string_view why = {});
  // Call this when the address at which the peer last answered refuses a connection. It reports the peer's process as
  // dead (`gone`), unless a link is still open.
  void on_connection_refused(Neighbour& neighbour);
  // Logs a warning. The same warning about a peer appears at most once a minute, and warnings about unknown servers at
  // most once a second.
  void warn(NodeId peer, bool is_outbound, std::string text);
  void warn_cannot_connect(NodeId peer, const net::Address& address, std::string_view why);
  // Records and logs that `peer` has greeted with `versions`, none of which this server speaks.
  void note_incompatible(NodeId peer, formats::VersionRange versions);

 private:
  void set_peer(Neighbour& neighbour, Peer peer);
  void settle_member(Neighbour& neighbour);
  void report_gone(NodeId peer);
  [[nodiscard]] bool can_send(const Neighbour& neighbour, formats::Lane lane) const;

  const PeerPortConfig& config_;
  PeerClock& clock_;
  Transport& transport_;
  PeerInbox& inbox_;
  std::map<std::uint32_t, Link> links_;  // The links by number. A map keeps the pointers in Neighbour valid.
  std::map<NodeId, Neighbour> neighbours_;
  paxos::Seats removed_;
  std::uint32_t last_link_ = 0;
  std::vector<std::uint32_t> readable_;
  std::vector<std::uint32_t> unflushed_;
  LineLimit stranger_warnings_;
};

}  // namespace quorate::host
