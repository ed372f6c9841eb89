#pragma once

// A multi with a plan, which carries the transactions of the HTTP API (W-110). The plan is its first element, and says
// what each of the other elements stands for. docs/internals/formats/entry.md has the encodings.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/operation.hpp"

namespace quorate::wire {

// From this feature level on, a log entry may hold a plan, and a snapshot may hold the receipts of sessions.
inline constexpr std::uint32_t transactions_level = 14;

// The values are stored in the log. The comments name the element that stands for the step.
enum class StepKind : std::uint8_t {
  plain = 0,    // A create, delete, setData, check or checkNotExists, with its usual meaning.
  put = 1,      // A create that is not sequential.
  get = 2,      // A check.
  stat = 3,     // A check.
  holds = 4,    // A check of a lock's path.
  release = 5,  // A delete of a lock's key.
};

struct PlannedStep {
  StepKind kind = StepKind::plain;
  bool inherits_acl = false;  // A new znode gets the ACL of its parent, in place of the element's.
  std::int64_t czxid = -1;    // Unless it is negative, the znode must have it before the first step of its list.
};

struct TransactionPlan {
  std::int32_t result_bytes_max = 0;
  std::int64_t sequence = 0;  // 0 if the write has no number.
  // The steps from this index on run if one of the earlier ones has failed.
  std::optional<std::size_t> else_from{};
  std::vector<PlannedStep> steps{};
};

// The highest TransactionPlan::result_bytes_max that a server with this jute.maxbuffer takes.
[[nodiscard]] std::int32_t result_bytes_limit(std::size_t request_bytes_max);

// Returns the element that goes before those of the steps.
[[nodiscard]] std::string encode_plan_element(const TransactionPlan& plan);
// Decodes MultiRequest::plan. Returns nullopt if it is malformed, or does not fit the operations.
[[nodiscard]] std::optional<TransactionPlan> decode_plan(ByteView bytes, std::span<const tree::Operation> operations);
// A hash of a multi's body that is equal for a write and its repeats, at whichever server they arrive.
[[nodiscard]] std::int64_t fingerprint_of(ByteView body);

struct StepFailure {
  // What the protocol's error codes cannot say. The values are stored in snapshots.
  enum class Reason : std::uint8_t { status, recreated, not_holder, too_large, superseded, sequence_reused };

  std::size_t step = 0;
  tree::Status status = tree::Status::bad_version;
  Reason reason = Reason::status;
};

struct StepResult {
  std::string_view path{};           // That of a created znode, and otherwise empty.
  std::optional<tree::Stat> stat{};  // A get, stat or release has none if there is no such znode.
  ByteView data{};
};

// The views point into the decoded bytes.
struct TransactionReply {
  bool is_repeated = false;
  Zxid zxid{};
  std::optional<StepFailure> diversion{};  // Why the steps from else_from on have run.
  std::optional<StepFailure> error{};      // Why nothing has changed.
  std::vector<StepResult> results{};
};

void append_step_result(std::string& out, const StepResult& result);
// The reply's body is this, followed by the result of each step that has run. It ignores `reply.results`.
[[nodiscard]] std::string encode_reply_start(const TransactionReply& reply);
// Sets TransactionReply::is_repeated in an encoded body.
void mark_as_repeated(std::string& body);
// Returns nullopt for any other body, such as that of a multi that the server has refused before it entered the log.
[[nodiscard]] std::optional<TransactionReply> decode_transaction_reply(ByteView body);

}  // namespace quorate::wire
