#pragma once

// The state of one client connection, and the queues that it is made of.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "replica/common/mailbox.hpp"
#include "replica/common/read_answers.hpp"
#include "replica/common/submission.hpp"
#include "replica/front/common/close_reason.hpp"
#include "replica/front/common/front_stats.hpp"
#include "replica/front/common/history_request.hpp"
#include "replica/front/common/read_level.hpp"
#include "replica/front/connections/wide_xids.hpp"
#include "tree/common/types.hpp"
#include "tree/watches/watch_table.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::replica {

// A connection's (scheme, id) pairs. They are never removed, and duplicates are stored once (protocol 6.5).
class Credentials {
 public:
  Credentials() = default;
  // The views point into this object's strings, so a copy must rebuild them.
  Credentials(const Credentials& other) : owned_(other.owned_) { view_again(); }
  Credentials& operator=(Credentials other) noexcept {
    owned_.swap(other.owned_);
    views_.swap(other.views_);
    return *this;
  }

  // Returns false if the pair was already present.
  bool add(std::string_view scheme, std::string_view id);
  [[nodiscard]] tree::CredentialsView view() const { return views_; }
  [[nodiscard]] bool has_scheme(std::string_view scheme) const;

 private:
  struct Owned {
    std::string scheme;
    std::string id;
  };
  void view_again();

  std::vector<Owned> owned_;
  std::vector<tree::Identity> views_;
};

// A queue of bytes in one string: appended at the end, taken from the front.
class ByteQueue {
 public:
  [[nodiscard]] ByteView view() const { return ByteView(bytes_).substr(begin_); }
  [[nodiscard]] std::size_t size() const { return bytes_.size() - begin_; }
  [[nodiscard]] bool empty() const { return begin_ == bytes_.size(); }
  // Removes bytes from the front. The remaining bytes keep their address until tidy().
  void consume(std::size_t count) { begin_ += count; }
  // Reclaims the consumed space, which invalidates views. Frees a large buffer if the queue is empty.
  void tidy();
  void clear();
  // Empties the queue and frees its memory, which assigning an empty string might not do.
  void release();
  // Calls release() if the queue is empty and its buffer is not tiny. Returns the number of bytes freed.
  std::size_t give_up();
  // The underlying string, to which encoders append.
  std::string& bytes() { return bytes_; }

 private:
  static constexpr std::size_t kept_bytes_max = 64U << 10;
  static constexpr std::size_t moved_from_bytes = 4096;
  static constexpr std::size_t given_up_bytes_min = 512;

  std::string bytes_;
  std::size_t begin_ = 0;
};

// The unsent replies and events. They are stored in chunks, so that a long queue is not copied as it grows.
class OutputQueue {
 public:
  // The newest chunk, to which encoders append.
  std::string& bytes() { return newest_.bytes(); }
  // Call between replies. Starts a new chunk if the current one is large.
  void end_reply();
  // The oldest chunk.
  [[nodiscard]] ByteView view() const { return older_.empty() ? newest_.view() : older_[0].view(); }
  [[nodiscard]] std::size_t size() const { return older_bytes_ + newest_.size(); }
  [[nodiscard]] bool empty() const { return size() == 0; }
  void consume(std::size_t count);  // Removes the first `count` bytes of view().
  void release();
  std::size_t give_up() { return older_.empty() ? newest_.give_up() : 0; }

 private:
  Ring<ByteQueue> older_;
  std::size_t older_bytes_ = 0;
  ByteQueue newest_;
};

// A request in flight: a write, a read that was submitted with it, or a refused write whose error is not sent yet.
struct Unanswered {
  MonoTime received{};
  std::int32_t xid = 0;
  std::uint32_t bytes = 0;             // The size of its body, its credentials and its attached reads.
  std::uint32_t large_bytes = 0;       // Counted against largeRequestMaxBytes (protocol 14.4); 0 unless it is large.
  std::uint32_t multi_operations = 0;  // 0 unless it is a multi.
  std::uint32_t ephemeral_bytes = 0;   // The total path length of the ephemerals that it creates.
  std::uint32_t reply_bytes = 0;       // The expected size of the replies to its attached reads.
  bool is_refused = false;             // Set on a refused write, and on the first read attached to it.
  Refusal refusal = Refusal::busy;
  bool is_reconfig = false;
  bool is_read = false;
  bool needs_barrier = false;  // Set on the first attached read if the reads would need a barrier without their write.
};

// The reads that were attached to a refused write.
struct RefusedReads {
  std::string frames;
  std::uint64_t arrived_by = 0;  // An input offset at or after the start of these reads.
};

enum class Phase : std::uint8_t {
  free,        // The slot is unused.
  handshake,   // Only a ConnectRequest or a four-letter word is understood.
  connecting,  // A session is being created or resumed; requests wait (protocol 1.5 step 7).
  serving,
  admin,    // A four-letter word waits for its answer.
  closing,  // What is queued is sent, then the connection closes.
  dead,     // The socket is gone; the slot becomes free when no event for it can be on its way.
};

// A setWatches that is executed in slices. It has a copy of its bytes, because the connection's input moves.
struct WatchesBeingSet {
  std::string body;
  wire::DecodeScratch scratch;
  wire::Request request;
  std::size_t done = 0;  // The number of paths processed, across all of the request's lists.
};

class SlicedListing;

struct ConnectionDeadline {
  ConnectionRef connection;
  MonoTime at{};
};

// Each nested struct belongs to the part of the front that its comment names. An input offset counts bytes from the
// start of the connection.
struct Connection {
  struct Queued {  // ConnectionTable: the queues that hold the connection.
    bool is_ready = false;
    bool has_action = false;
    bool has_events = false;
    bool is_touched = false;
    MonoTime touched{};  // When the session was last active.
  };
  struct Flow {                // FlowControl
    bool is_paused = false;    // It waits for writes in flight to be answered.
    bool awaits_room = false;  // It waits for other clients to read their replies.
    // It has already waited for other clients' output to drain, so it may submit one slice of writes.
    bool has_waited = false;
    bool is_reading = true;  // The value of wants_input() that the shell was last told.
    bool is_listed_unread = false;
    std::size_t counted_input = 0;  // Its share of the front's totals.
    std::size_t counted_output = 0;
    std::size_t large_read_bytes = 0;   // Reserved for an oversized first frame.
    std::uint64_t packets_checked = 0;  // Packets sent as of the last check for idle buffers.
  };
  struct Share {                 // WriteWindow and LoopShares
    std::uint64_t tag = 0;       // The cost of its writes, in virtual time.
    MonoTime ordinary_from{};    // Until then, its writes do not delay other connections' expensive work.
    bool awaits_window = false;  // Its first request is a write that waits for its turn.
    bool is_costly = false;      // Its last slice of requests was expensive.
    bool is_in_line = false;
  };
  struct Closing {  // ConnectionCloser
    CloseReason reason = CloseReason::none;
    std::int32_t refused_length = 0;  // The length of the frame that was too large.
  };
  struct Sending {                 // ReplyWriter
    MonoTime progressed{};         // When the client last read some output, or had none pending.
    MonoTime behind_since{};       // When the output was last empty.
    std::uint64_t sent_since = 0;  // The bytes sent since `behind_since`.
    // The largest reply since `behind_since` that was allowed to exceed the output limit.
    std::size_t large_reply_bytes = 0;
  };
  struct Arrival {
    std::uint64_t end = 0;  // An input offset.
    MonoTime at{};
  };
  struct Receiving {                   // RequestReader
    bool is_closed = false;            // A closeSession was submitted; further input is dropped.
    bool is_half_closed = false;       // The client has shut down its sending side, and may still read.
    MonoTime received{};               // When the newest bytes arrived.
    Ring<Arrival> arrivals;            // Kept only if the waiting time of requests is limited (protocol 14.2, 14.3).
    std::uint64_t consumed = 0;        // The input offset of the first request that has not been executed.
    std::uint64_t pings_answered = 0;  // Pings before this input offset were answered out of turn.
  };
  struct Session {  // SessionHandshake
    SessionId id{};
    std::uint32_t generation = 0;
    std::int32_t timeout_ms = 0;
    bool with_read_only_flag = true;  // The ConnectResponse includes the readOnly flag.
    bool is_read_only = false;        // The session is local to this server (protocol 8.7).
    std::string request;              // The encoded create or resume request that is in flight.
  };
  struct Auth {  // Authenticator
    Credentials credentials;
    std::size_t credentials_bytes = 0;  // Their size in each log entry.
    bool is_authenticated = true;       // False while it lacks an enforced scheme (protocol 2.5 step 4).
    bool awaits_login = false;          // Its login is delayed; only pings are answered meanwhile.
    bool awaits_sasl = false;           // Its SASL token is being verified; nothing is answered meanwhile.
    std::uint32_t sasl_requests = 0;
    std::int32_t sasl_xid = 0;              // The xid of the newest SASL request.
    std::optional<MonoTime> sasl_deadline;  // Set during an exchange.
  };
  struct Barrier {  // ReadBarriers
    ReadLevel level = ReadLevel::session;
    bool is_waiting = false;
    MonoTime waiting_since{};
    std::uint64_t covered_until = 0;        // A passed barrier covers requests that begin before this input offset.
    std::uint64_t requested_until = 0;      // The value of `covered_until` once the pending barrier passes.
    std::optional<MonoTime> refused_since;  // Since when all its writes have been refused for lack of disk space.
  };
  struct Writes {  // WriteSubmitter appends, ReplyDelivery removes.
    Ring<Unanswered> unanswered;
    std::uint64_t first_ordinal = 0;  // The sequence number of unanswered[0].
    std::size_t ephemeral_bytes = 0;  // The sum over `unanswered`.
    std::size_t reply_bytes = 0;      // The sum over `unanswered`.
    // How many further frames were submitted together with the first frame of the input.
    std::size_t reads_attached = 0;
    bool attaches_reads = true;       // False while a cap may apply to the frames that would be attached (RequestCaps).
    std::size_t value_bytes_max = 0;  // No unanswered write has a longer value.
    std::uint64_t value_bytes_end = 0;        // The ordinal after the newest write with a long value.
    std::vector<RefusedReads> refused_reads;  // In request order.
  };
  struct Reads {                         // ReadExecutor
    bool has_discovered_keeper = false;  // The client has read which of Keeper's extensions it may use (KE-402).
    // The client has listed Quorate's own extensions, and so may use checkStat (U-203).
    bool has_discovered_quorate = false;
    std::unique_ptr<WatchesBeingSet> watches_being_set;
    std::shared_ptr<SlicedListing> listing;

    // Whether the first request is partly executed, and needs further slices.
    [[nodiscard]] bool is_sliced() const { return watches_being_set || listing; }
  };
  struct History {            // HistoryReads
    bool is_waiting = false;  // Its getChanges is being processed; only pings are answered meanwhile.
    std::unique_ptr<HistoryAnswer> answer;
  };
  struct SampledRequest {
    std::uint64_t number = 0;  // The number of the request's sample in TrafficSample.
    std::int32_t xid = 0;
  };
  struct Sampled {  // TrafficSample
    Ring<SampledRequest> unanswered;
    std::uint64_t handshake = 0;  // The number of the handshake's sample, or 0 if it was not sampled.
  };
  struct Stats {  // For `cons`.
    Traffic traffic;
    std::string_view last_operation = "NA";
    std::int32_t last_xid = 0;
    MonoTime last_reply{};
    std::int64_t last_latency_us = 0;
    LatencySpan latency;
  };

  [[nodiscard]] bool is_open() const { return phase != Phase::free && phase != Phase::dead; }
  [[nodiscard]] bool is_serving() const { return phase == Phase::serving; }
  // Whether it has a session, or has asked the cluster for one.
  [[nodiscard]] bool is_client() const { return phase == Phase::serving || phase == Phase::connecting; }
  // Whether the client has shown that it speaks ClickHouse Keeper's dialect (KE-402).
  [[nodiscard]] bool is_keeper_client() const { return reads.has_discovered_keeper || wide_xids != nullptr; }
  [[nodiscard]] ReadDialect read_dialect(bool has_keeper_extensions) const {
    const ReadDialect of_keeper = is_keeper_client() ? ReadDialect::keeper_client : ReadDialect::keeper_server;
    return has_keeper_extensions ? of_keeper : ReadDialect::zookeeper;
  }
  [[nodiscard]] tree::WatcherId watcher() const { return tree::WatcherId{self.slot}; }
  [[nodiscard]] tree::CredentialsView credentials() const { return auth.credentials.view(); }
  [[nodiscard]] ReadingClient reader(tree::WatchTable& watches) {
    return {.out = output.bytes(), .credentials = credentials(), .watches = watches, .watcher = watcher()};
  }

  ConnectionRef self;
  Phase phase = Phase::free;
  std::uint16_t port = 0;
  std::string ip;
  MonoTime opened{};
  Zxid last_zxid{};                     // The newest zxid sent to the client. It never decreases (I-201).
  std::unique_ptr<WideXids> wide_xids;  // Null unless its handshake asked for 64-bit xids.
  ByteQueue input;                      // Always in ZooKeeper's framing.
  OutputQueue output;

  Queued queued;
  Flow flow;
  Share share;
  Closing closing;
  Sending sending;
  Receiving receiving;
  Session session;
  Auth auth;
  Barrier barrier;
  Writes writes;
  Reads reads;
  History history;
  Sampled sampled;
  Stats stats;
};

}  // namespace quorate::replica
