#pragma once

#include <cstdint>

#include "zookeeper/replica/front/auth/authenticator.hpp"
#include "zookeeper/replica/front/common/degradation.hpp"
#include "zookeeper/replica/front/connections/write_window.hpp"
#include "zookeeper/replica/front/requests/history_reads.hpp"
#include "zookeeper/replica/front/requests/read_barriers.hpp"
#include "zookeeper/replica/front/requests/read_executor.hpp"
#include "zookeeper/replica/front/requests/request_reader.hpp"
#include "zookeeper/replica/front/requests/session_handshake.hpp"
#include "zookeeper/replica/front/requests/write_submitter.hpp"

namespace quorate::replica {

// Decides whether a connection's next request may run now, and passes it to the class that handles it. A write goes to
// the log. A read that would have to wait for earlier writes or for a read barrier is instead attached to the next
// write, if there is one.
class RequestDispatcher {
 public:
  struct Parts {
    const FrontConfig& config;
    FrontStats& stats;
    const tree::Tree& tree;
    ConnectionTable& table;
    FlowControl& flow;
    WriteWindow& window;
    ConnectionCloser& closer;
    ReplyWriter& replies;
    RequestReader& reader;
    ReadExecutor& reads;
    WriteSubmitter& writes;
    ReadBarriers& barriers;
    Authenticator& authenticator;
    SessionHandshake& handshake;
    HistoryReads& history;
  };
  explicit RequestDispatcher(const Parts& parts) : parts_(parts) {}

  void set_degradation(Degradation level) { degradation_ = level; }
  // Call this before requests are served. It wakes the waiting connections once a hold on locks has ended.
  void begin_round();
  // These return false if the connection's next request cannot finish now. The request then stays in the input.
  bool may_serve(Connection& connection);
  bool admit_oversized(Connection& connection, std::int32_t length);
  bool handle_frame(Connection& connection, ByteView frame);

 private:
  bool handle_request(Connection& connection, std::int32_t xid, const wire::OpcodeInfo* info, ByteView frame);
  bool submit_with_next_write(Connection& connection);
  bool handle_locally(Connection& connection, std::int32_t xid, const wire::OpcodeInfo* info, ByteView frame);
  [[nodiscard]] bool is_throttled(Connection& connection, ByteView frame) const;
  void answer_status(Connection& connection, std::int32_t xid, tree::Status status);

  Parts parts_;
  Degradation degradation_ = Degradation::normal;
  bool holds_locks_ = false;
};

}  // namespace quorate::replica
