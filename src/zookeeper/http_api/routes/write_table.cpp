#include <cstdint>
#include <string_view>

#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api::tables {

namespace {

Param sequence_parameter() {
  return Param::integer("sequence", 1, INT64_MAX,
                        "A number that is higher for each write of the session. A repeat of the latest write gets its "
                        "answer again and changes nothing, and an earlier write is refused with Superseded.")
      .only_with("session");
}

}  // namespace

ApiRoutes znode_write_rows() {
  constexpr std::int64_t ttl_ms_max = (std::int64_t{1} << 40) - 1;
  const Param data = Param::text("data", "The value as text.");
  const Param data_hex = Param::text("data_hex", "The value in hexadecimal, in place of data.");
  const Param version = version_parameter("The version that the znode must have; -1 matches any.");
  const Param any_version = Param::integer("version", INT32_MIN, INT32_MAX, version.about);
  const Param mode = Param::choice("mode", "persistent sequential container ephemeral ephemeral_sequential",
                                   "The kind of znode. An ephemeral one needs a session.");
  const Param acl = new_acl_parameter();
  const Param ttl =
      Param::integer("ttl_ms", 1, ttl_ms_max,
                     "Delete the znode once it is childless and unchanged for this long. The servers need "
                     "extendedTypesEnabled=true.");
  const Param session = session_token_parameter();
  const Param sequence = sequence_parameter();
  // mode and acl have no default here, so that the handler can refuse them in an operation that does not use them.
  static const ApiParameters operation{
      Param::choice("op", "check create set delete absent put get stat holds",
                    "A check fails unless the znode exists, and absent fails if it does. A put creates the znode with "
                    "its missing parents, or replaces it. Get and stat read it if it exists. Holds fails unless the "
                    "session holds the lock at that path.")
          .required(),
      path_parameter(),
      data,
      data_hex,
      any_version.not_with("op=create"),
      czxid_parameter().not_with("op=create"),
      mode.by_default({}),
      acl.by_default({}),
      ttl};
  return {
      for_data(post_route("znode/create", "Create a znode", "Created",
                          {path_parameter(), data, data_hex, mode, ttl, acl, session, sequence})),
      for_data(post_route(
          "znode/set", "Replace the value of a znode, or create it", "Changed",
          {path_parameter(), data, data_hex, any_version.not_with("create"), czxid_parameter().not_with("create"),
           Param::flag("create", "Make it a put, which creates the znode and its parents if they are missing."),
           mode.by_default({}).only_with("create"), ttl.only_with("create"), acl.by_default({}).only_with("create"),
           session, sequence},
          "Give either data or data_hex, and either version or create. A put that asks for another kind of znode than "
          "the present one deletes it, and creates it again with its ACL.")),
      for_data(post_route(
          "znode/delete", "Delete a znode or a subtree", "Deleted",
          {path_parameter(), version, czxid_parameter(), unchanged_since_parameter(),
           Param::integer("descendants", 0, UINT32_MAX, "The most descendants that may be deleted with it.")
               .by_default("0"),
           session, sequence},
          "One request deletes for about a second. While done is false, repeat it with descendants reduced by "
          "deleted.")),
      for_data(
          post_route("txn", "Check and change several znodes atomically", "Committed",
                     {Param::list("operations", operation, "They run in order. If one fails, none has any effect."),
                      Param::list("else", operation,
                                  "They run in place of the operations if one of those fails with NoNode, NodeExists, "
                                  "BadVersion, Recreated, NotEmpty or NotHolder.")
                          .optional(),
                      session, sequence},
                     "Each czxid is compared before the first operation of its list runs.")),
  };
}

ApiRoutes lock_rows() {
  const Param session = session_token_parameter().required();
  return {
      for_data(post_route(
          "session/open", "Open a session, which can own ephemeral znodes and locks", "SessionOpened",
          {Param::integer("timeout_ms", 1, INT32_MAX,
                          "It expires after this long without a request. The server may grant another timeout.")
               .by_default("10000")})),
      for_data(post_route("session/keepalive", "Renew the lease of a session and of its locks", "Lease", {session},
                          "Any server takes it. The error is NoSession once the session has ended.")),
      for_data(post_route("session/close", "Close a session, which deletes its ephemeral znodes and releases its locks",
                          "SessionEnded", {session})),
      for_data(post_route(
          "lock/acquire", "Acquire a lock, or campaign in an election", "Acquired",
          {path_parameter("The path of the lock or election. Missing znodes are created."), session,
           Param::text("identifier", "The name that others see, such as the address of a candidate."),
           Param::integer("wait_ms", 0, 30'000, "How long to wait. With 0, the session does not join the queue.")
               .by_default("30000"),
           new_acl_parameter(), sequence_parameter()},
          "After the error Locked, the session keeps its place in the queue. A session has one place in each queue, so "
          "the request can be repeated after any error, at any server. GET locks names the holder or leader.")),
      for_data(post_route(
          "lock/release", "Release a lock, resign as the leader, or leave the queue", "Released",
          {session, Param::text("key", "The key in the answer of lock/acquire.").required(), sequence_parameter()},
          "It can be repeated, and never affects a later acquisition.")),
  };
}

constexpr std::string_view write_schemas = R"(
FailedOperation
  op                  string
  path                string
  error               string         RolledBack for all but the operation that has failed.
Error
  error               string         For programs, such as NoNode.
  message             string         For people.
  tag?                string         With NoNode and NoAuth of GET znode and children, so that you can wait for a change.
  zxid?               hex            It comes with tag.
  stale?              boolean        It comes with tag.
  failed_operation?   integer        The index of the operation that has made a transaction fail.
  results?            FailedOperation[]
  in_else?            boolean        True if failed_operation and results refer to the list else.
  repeated?           boolean        True if this is the error of an earlier request with the same sequence.
  key?                string         With Locked, the place that the session keeps in the queue.
Applied
  zxid                hex
  atomic              boolean        False if a czxid was compared before the write, and not as a part of it.
  warnings            string[]
  repeated?           boolean        True if this is the answer of an earlier request with the same sequence.
Created +Applied
  path                string         With its sequence number, if it has one.
Changed +Applied
  stat                Stat
  created?            boolean        Whether a put has created the znode.
OperationResult
  op                  string
  path                string         With its sequence number, if it has one.
  exists?             boolean        Whether a get or stat has found the znode.
  created?            boolean        Whether a put has created the znode.
  stat?               Stat           The stat after a set or put, or the one that was read.
  data?               string?        The value that a get has read, if it is UTF-8.
  data_hex?           string?        Any other value.
Committed +Applied
  succeeded           boolean        False if the list else has run in place of the operations.
  failed_operation?   integer        If so, the index of the operation that has failed.
  failure?            string         The error of that operation, such as BadVersion.
  results             OperationResult[]
Lease
  id                  hex            The id of the session, which is no secret.
  timeout_ms          integer
  lease_ms            integer        How long you may rely on the session, counted from when you sent this request.
SessionOpened +Lease
  session             string         The secret token. Only the same login can use it.
Acquired +Lease
  key                 string         The znode that exists for as long as the lock is held.
  fence               hex            The fencing token, which is higher for each later holder.
Released
  released            boolean        False if the session did not have this key, for example after a repeat.
Deleted +Applied
  deleted             integer
  done                boolean
)";

std::string_view write_answers() {
  return write_schemas;
}

}  // namespace quorate::http_api::tables
