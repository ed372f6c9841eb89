#pragma once

// Client requests, decoded as views into the frame (protocol 1.4, 2, 3). There is one struct per record type.

#include <cstdint>
#include <forward_list>
#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/access_rule.hpp"
#include "zookeeper/tree/common/operation.hpp"
#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::wire {

struct RequestHeader {
  std::int32_t xid = 0;
  std::int32_t type = 0;
};
inline constexpr std::size_t request_header_bytes = 8;

struct ConnectRequest {
  std::int32_t protocol_version = 0;
  Zxid last_zxid_seen{};
  std::int32_t timeout_ms = 0;
  SessionId session{};
  ByteView password;
  std::optional<bool> read_only;  // Old clients omit this field, and the reply then omits it too (protocol 1.4).
};

struct PathRequest {  // getACL, sync, getAllChildrenNumber, getEphemerals, deleteContainer
  std::string_view path;
};
struct PathWatchRequest {  // exists, getData, getChildren, getChildren2
  std::string_view path;
  bool watch = false;
};
struct WatcherRequest {  // checkWatches, removeWatches
  std::string_view path;
  tree::WatcherType type{};
};
struct AddWatchRequest {
  std::string_view path;
  tree::WatchKind kind{};  // persistent or persistent_recursive
};
struct SetWatchesRequest {  // setWatches and setWatches2
  Zxid relative_zxid{};
  std::span<const std::string_view> data;
  std::span<const std::string_view> exist;
  std::span<const std::string_view> child;
  std::span<const std::string_view> persistent;
  std::span<const std::string_view> persistent_recursive;
};
struct AuthRequest {
  std::int32_t type = 0;
  std::string_view scheme;
  ByteView auth;
};
struct SaslRequest {
  ByteView token;
};
struct MultiRequest {
  std::span<const tree::Operation> operations;
  // The opcode of each operation, which determines the type of its result. Where protocol 3.14 converts an operation
  // (create with flag 4, createTTL without a TTL flag), this is the converted opcode.
  std::span<const Opcode> opcodes;
  // Empty in an ordinary multi. Otherwise it says what the operations stand for; see transaction.hpp.
  ByteView plan{};
};
enum class ListFilter : std::uint8_t { all = 0, not_ephemeral = 1, ephemeral = 2 };  // KE-301.
// An element of a multiRead, or one of Keeper's standalone list requests.
struct ReadOperation {
  Opcode opcode{};  // In ZooKeeper's dialect, get_data or get_children; in Keeper's, see KE-401.
  std::string_view path;
  bool watch = false;  // Always false in ZooKeeper's dialect.
  ListFilter filter = ListFilter::all;
  bool with_stats = false;  // list_with_data
  bool with_data = false;   // list_with_data
  std::uint32_t limit = 0;  // list_recursive: the most paths to return.
};
// The element count has its own limit, because decoding can make an element three times as large as on the wire.
inline constexpr std::size_t multi_read_operations_max = 1U << 20;
struct MultiReadRequest {
  std::span<const ReadOperation> operations;
};
struct ReconfigRequest {
  std::string_view joining;
  std::string_view leaving;
  std::string_view new_members;
  std::int64_t current_config = -1;
};
struct AccessQuery {  // getAccess. It lists the rules if `target` is empty, and otherwise explains a decision there.
  std::string_view target;
  tree::Identity identity;
};
struct EmptyRequest {};  // ping, closeSession, whoAmI

using Request = std::variant<EmptyRequest, tree::Create, tree::Delete, tree::SetData, tree::SetAcl, PathRequest,
                             PathWatchRequest, WatcherRequest, AddWatchRequest, SetWatchesRequest, AuthRequest,
                             SaslRequest, MultiRequest, MultiReadRequest, ReconfigRequest, tree::Check, ReadOperation,
                             tree::RaiseCounter, tree::AccessChange, AccessQuery>;

// Storage for the decoded lists of a request: ACLs, multi operations and paths. The caller owns and reuses it. A
// decoded request is valid until the next decode with the same scratch.
struct DecodeScratch {
  std::vector<tree::AclEntry> acl_entries;
  std::vector<tree::Operation> operations;
  std::vector<Opcode> opcodes;
  std::vector<ReadOperation> read_operations;
  std::vector<std::string_view> paths;
  std::forward_list<tree::Stat> stats;  // Operations point at them, so they must not move.
};

[[nodiscard]] std::optional<RequestHeader> decode_header(ByteView frame);
[[nodiscard]] std::optional<ConnectRequest> decode_connect(ByteView frame);

// Decodes the body of an operation that find_opcode() knows. Trailing bytes are ignored (protocol 1.1). Returns ok, or
// the error to send to the client (protocol 2.5, and the first checks of the tables in 3):
// - marshalling_error for a malformed body, a null path where a read needs one, an unknown addWatch mode or watcher
//   type, a null list or path in setWatches, and any multi that fails as a whole (3.14). For auth and sasl, the caller
//   closes the connection instead (2.5).
// - bad_arguments for create flags outside 0 to 6, createTTL without a TTL flag (Appendix B), addWatch with a null path
//   (3.12), and every deleteContainer (3.17).
// - unimplemented for an operation that clients may not send. The caller filters these by OpcodeInfo::from_client.
//
// Three checks are left to the tree, because other checks of the tree must come first:
// - A write's null path, which follows the session check. It gives -5 for create and delete, -8 for setData and setACL.
// - The TTL's range (-8), which follows the replicated switch for TTLs (-6). A missing TTL is passed as -1.
// - Null ids in ACLs (6.4).
//
// create and create2 with flag 4 make a persistent znode, and createContainer always makes a container (3.1). Keeper's
// dialect only adds operations: a write that is valid in ZooKeeper's dialect decodes the same in both.
[[nodiscard]] tree::Status decode_request(Opcode opcode, ByteView body, DecodeScratch& scratch, Request& into,
                                          Dialect dialect = Dialect::zookeeper);

// The feature level that Quorate's own operations in the request need, or 0 if it has none (H-506, U-205, A-303).
[[nodiscard]] std::uint32_t level_needed_by(const Request& request);

}  // namespace quorate::wire
