#pragma once

// The data that a Front exchanges with the I/O code that drives it (its shell), apart from socket bytes and the
// mailbox.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "zookeeper/replica/common/credentials.hpp"
#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"
#include "zookeeper/replica/front/common/front_output.hpp"
#include "zookeeper/replica/front/common/history_request.hpp"
#include "zookeeper/replica/front/requests/barriers.hpp"

namespace quorate::replica {

// The work that a Front passes to the code that drives it.
class FrontOutput {
 public:
  // Selects the optional parts of the output. A part that is not selected stays in the front until a later call.
  struct Wanted {
    bool barrier = true;
    bool touches = true;
    bool socket_work = true;  // SASL tokens and actions.
  };

  // These fields are handled by the replica's event loop.
  std::vector<Submission> writes;  // In submission order.
  std::vector<SessionTouch> touches;
  std::vector<SessionLogin> logins;
  // A request to call node::Node::read_index(), once for all the reads that are waiting.
  std::optional<ReadBarrier> barrier;
  std::vector<FourLetterWord> words;
  std::vector<HistoryRequest> history_requests;
  std::optional<NodeId> wanted_leader;  // The server to which an authorized client wants the leadership transferred.
  // These fields are handled by the front's own event loop.
  std::vector<SaslToken> sasl_tokens;
  std::vector<ConnectionAction> actions;  // At most one per connection.

  [[nodiscard]] bool concerns_replica() const {
    return !writes.empty() || !touches.empty() || !logins.empty() || barrier || !words.empty() ||
           !history_requests.empty() || wanted_leader;
  }
  // Moves the fields for the replica's loop into a new output. That output owns copies of the writes' bytes, so the
  // front can reuse its buffers.
  [[nodiscard]] FrontOutput detach();

 private:
  // The storage for detached writes. Vectors keep their elements' addresses when the output is moved.
  std::vector<char> bytes_;
  std::vector<tree::Identity> identities_;
};

// The replica's answers that bypass the log: refused writes and finished read barriers.
struct FrontNews {
  struct RefusedWrite {
    Submission write;  // The refused write. Do not use its views: `reads` below is a copy of the attached reads.
    std::string reads;
    Refusal refusal = Refusal::busy;
  };
  struct EndedBarrier {
    std::uint64_t id = 0;
    bool has_passed = false;
  };

  // Records a refused write. Its client will get status_of(refusal).
  void refuse(const Submission& write, Refusal refusal);
  // Moves the contents to the end of `other`.
  void move_to(FrontNews& other);
  [[nodiscard]] bool empty() const { return refused.empty() && barriers.empty(); }

  std::vector<RefusedWrite> refused = {};
  std::vector<EndedBarrier> barriers = {};
};

}  // namespace quorate::replica
