#include "zookeeper/http_api/routes/route_table.hpp"

#include <cstdint>
#include <utility>
#include <vector>

namespace quorate::http_api {
namespace {

using Param = ApiParameter;
using ApiRoutes = std::vector<ApiRoute>;

ApiRoute get_route(std::string_view name, std::string_view summary, std::string_view answer,
                   ApiParameters parameters = {}, std::string_view details = {}, Access access = Access::znodes) {
  return {name, false, summary, answer, std::move(parameters), details, access};
}

ApiRoute post_route(std::string_view name, std::string_view summary, std::string_view answer,
                    ApiParameters parameters = {}, std::string_view details = {}, Access access = Access::znodes) {
  return {name, true, summary, answer, std::move(parameters), details, access};
}

ApiRoute for_data(ApiRoute route) {
  route.is_data = true;
  return route;
}

Param path_parameter(std::string_view about = "The path of the znode.") {
  return Param::text("path", about).required();
}

Param limit_parameter(std::size_t most, std::string_view fallback, std::string_view about) {
  return Param::integer("limit", 1, static_cast<std::int64_t>(most), about).by_default(fallback);
}

Param version_parameter(std::string_view about) {
  return Param::integer("version", INT32_MIN, INT32_MAX, about).required();
}

Param czxid_parameter() {
  return Param::id(
      "czxid", -1, INT64_MAX,
      "The czxid of the znode that you have read. The change is refused with Recreated if the znode was deleted and "
      "created again. The check is a part of the write. If it cannot be atomic, the "
      "answer has a warning.");
}

Param read_level_parameter() {
  return Param::choice("read_level", "session linearizable lease",
                       "How recent the answer must be. At level session it is whatever this server has applied.");
}

Param new_acl_parameter() {
  return Param::choice("acl", "parent open creator",
                       "The ACL of the parent, one that allows everything to anyone, or one for the caller alone.");
}

Param dry_run_parameter() {
  return Param::flag("dry_run", "Make the same checks without changing a znode. It needs a quorum too.");
}

Param session_id_parameter() {
  return Param::id("id", INT64_MIN, INT64_MAX, "The id of the session.").required();
}

Param session_token_parameter() {
  return Param::text("session", "The secret token of POST session/open.");
}

ApiRoutes login_table() {
  return {
      get_route("login", "Describe the caller", "Login", {}, {}, Access::anyone),
      post_route("login", "Log in, and get a token", "Login",
                 {Param::text("scheme", "digest, sasl or x509.").by_default("digest"),
                  Param::text("user", "The user's name.").not_with("scheme=x509"),
                  Param::text("password", "The user's password.").not_with("scheme=x509")},
                 {}, Access::anyone),
      post_route("logout", "End the login of the request's token", "Login", {}, {}, Access::anyone),
      get_route("openapi.json", "Get this description", "Description", {}, {}, Access::anyone),
  };
}

ApiRoutes znode_table() {
  const Param data = Param::text("data", "The value as text.");
  const Param data_hex = Param::text("data_hex", "The value in hexadecimal, in place of data.");
  const Param version = version_parameter("The version that the znode must have; -1 matches any.");
  const Param mode = Param::choice("mode", "persistent sequential container ephemeral ephemeral_sequential",
                                   "The kind of znode. An ephemeral one needs a session.");
  const Param acl = new_acl_parameter();
  static const ApiParameters operation{
      Param::choice("op", "check create set delete absent",
                    "A check fails unless the znode exists, and absent fails if it does.")
          .required(),
      path_parameter(),
      data,
      data_hex,
      Param::integer("version", INT32_MIN, INT32_MAX, version.about).not_with("op=create"),
      czxid_parameter().not_with("op=create"),
      mode.only_with("op=create"),
      acl.only_with("op=create")};
  return {
      for_data(get_route("znode", "Read a znode", "Znode", {path_parameter(), read_level_parameter()},
                         "It needs the read or the admin permission.")),
      for_data(get_route(
          "children", "List a page of children", "Children",
          {path_parameter(),
           Param::text("after", "List the names that follow this one in byte order. Pass next of the last page."),
           limit_parameter(1000, "100", "The number of children."), read_level_parameter()},
          "Each page reads all names, so use quorate ls to export a very long list.")),
      get_route("search", "Search a subtree", "Matches",
                {path_parameter("The root of the subtree."),
                 Param::text("text", "1 to 256 bytes. Names match in either ASCII case.").required(),
                 Param::flag("data", "Search the values too."), limit_parameter(1000, "100", "The number of matches."),
                 read_level_parameter()},
                "A search stops after 2,000,000 znodes or 256 MiB of values."),
      for_data(post_route("znode/create", "Create a znode", "Created",
                          {path_parameter(), data, data_hex, mode, acl, session_token_parameter()})),
      for_data(post_route("znode/set", "Replace the value of a znode", "Changed",
                          {path_parameter(), data, data_hex, version, czxid_parameter()},
                          "Give either data or data_hex.")),
      for_data(post_route(
          "znode/delete", "Delete a znode or a subtree", "Deleted",
          {path_parameter(), version, czxid_parameter(),
           Param::integer("descendants", 0, UINT32_MAX, "The most descendants that may be deleted with it.")
               .by_default("0")},
          "One request deletes for about a second. While done is false, repeat it with descendants reduced by "
          "deleted.")),
      for_data(
          post_route("txn", "Check and change several znodes atomically", "Committed",
                     {Param::list("operations", operation, "They run in order. If one fails, none has any effect."),
                      session_token_parameter()},
                     "Each czxid is compared before the first operation runs.")),
  };
}

ApiRoutes lock_table() {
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
           new_acl_parameter()},
          "After the error Locked, the session keeps its place in the queue. A session has one place in each queue, so "
          "the request can be repeated after any error, at any server. GET locks names the holder or leader.")),
      for_data(post_route("lock/release", "Release a lock, resign as the leader, or leave the queue", "Released",
                          {session, Param::text("key", "The key in the answer of lock/acquire.").required()},
                          "It can be repeated, and never affects a later acquisition.")),
  };
}

ApiRoutes acl_table() {
  const Param acl = Param::text("acl", "One scheme:id:permissions on each line, and at most 1,000 lines.").required();
  return {
      get_route("acl", "Read an ACL with its password hashes", "WholeAcl", {path_parameter(), read_level_parameter()},
                "It needs the admin permission."),
      get_route("access", "List the grants, closed paths, operators and revocations", "AccessRules", {},
                "It needs an operator."),
      get_route("access/check", "Explain what an identity may do at a path", "AccessDecision",
                {Param::text("identity", "Such as x509:CN=billing. Only an operator may name another's.").required(),
                 path_parameter("A path, which need not exist.")}),
      post_route("acl/digest", "Make the id of a digest entry", "DigestId",
                 {Param::text("user", "A name without a colon.").required(),
                  Param::text("password", "The user's password.").required()}),
      post_route("acl/preview", "Tell what an ACL would allow the caller", "AclPreview", {acl}),
      post_route("znode/acl", "Replace an ACL", "AclChanged",
                 {path_parameter(), acl, version_parameter("The aversion that the znode must have; -1 matches any."),
                  czxid_parameter(),
                  Param::flag("recursive",
                              "Replace the ACLs below it too, one by one and children first. Nothing is changed unless "
                              "the caller may administer every znode."),
                  dry_run_parameter()}),
  };
}

ApiRoutes subtree_table() {
  const Param root = path_parameter("The root of the subtree.");
  const Param no_acl = Param::flag("no_acl", "A new znode gets the ACL of its parent.");
  const ApiParameters copy{
      root,
      Param::text("to", "The new path. It must not exist, and its parent must.").required(),
      czxid_parameter(),
      no_acl,
      Param::flag("drop_protection", "Accept a new path that grants guard less. Otherwise the error is LessGuarded."),
      dry_run_parameter()};
  return {
      get_route("subtree/export", "Export a subtree as quorate dump does", "Dump",
                {root, Param::flag("no_acl", "Leave out the ACLs."), read_level_parameter()},
                "It takes at most 50,000 znodes, and the answer at most 8 MiB."),
      post_route(
          "subtree/import", "Create a subtree from an export", "Imported",
          {path_parameter("Where the root of the export goes. Its parent must exist."),
           Param::text("dump", "The export, as a string.").required(),
           Param::flag("overwrite", "Change existing znodes. None is ever deleted."), no_acl, dry_run_parameter()},
          "It takes at most 50,000 znodes, and the request's body at most 4 MiB."),
      post_route("subtree/copy", "Copy a subtree", "Copied", copy, "It takes at most 50,000 znodes and 16 MiB."),
      post_route("subtree/move", "Move a subtree", "Moved", copy,
                 "It takes at most 50,000 znodes and 16 MiB. It is refused with Ephemeral if the subtree has an "
                 "ephemeral znode."),
  };
}

ApiRoutes history_table() {
  const Param path = path_parameter("The path of the znode, which need not exist.");
  const Param recursive = Param::flag("recursive", "Include the changes of the whole subtree.");
  const ApiParameters plan{
      path_parameter("The root of the subtree."),
      Param::id("to", 0, INT64_MAX - 1, "The zxid to go back to.").required(),
      Param::id("session", INT64_MIN, INT64_MAX, "Undo only the changes of this session."),
      Param::text("token", "Undo only the changes of the session with this token.").not_with("session"),
      Param::id("through", 1, INT64_MAX - 1, "Undo only the changes up to this zxid.").not_with("action"),
      Param::choice("only", "all creates deletes values acls", "Undo only the changes of this kind."),
      Param::text("moved_to", "Undo the deletes, and delete this subtree if it was made as an equal copy.")
          .not_with("action"),
      Param::flag("skip_conflicts", "Leave the znodes that have a conflict, and undo the rest."),
      Param::id("action", 1, INT64_MAX - 1,
                "Undo only this transaction, and the deletes or ACL changes that led up to it.")};
  ApiParameters apply = plan;
  apply.push_back(Param::id("plan", INT64_MIN, INT64_MAX, "The id of the plan that was shown.").required());
  return {
      get_route(
          "changes", "Follow the change feed", "Changes",
          {path, recursive, Param::flag("data", "Include the values."),
           Param::flag("backwards", "Read from the newest change to the oldest."),
           Param::id("zxid", -1, INT64_MAX, "Where to start. Pass next_zxid of the last answer.").off_at("-1"),
           Param::integer("ordinal", 0, INT32_MAX, "Pass next_ordinal of the last answer.")
               .by_default("0")
               .off_at("0")
               .only_with("zxid"),
           Param::integer("time_ms", 0, INT64_MAX, "Start after this time.").not_with("zxid"),
           Param::text("cluster", "Pass cluster of the last answer. The position of another cluster gets status 410."),
           Param::integer("max_bytes", 1, 1 << 20, "The answer ends with the change that reaches this size.")
               .by_default("262144"),
           Param::integer("wait_ms", 0, 30'000, "How long to wait for a change.")
               .by_default("0")
               .off_at("0")
               .not_with("backwards")},
          "Without zxid and time_ms it starts now. Any server of the cluster can go on from a position."),
      get_route("history", "List the latest changes", "History",
                {path, recursive, Param::flag("deletions", "List only deletes."),
                 Param::flag("entries", "Make each row what one session did without a long pause."),
                 Param::integer("parts", 0, 1000, "How many changes to give of each entry, and 1,000 in all.")
                     .only_with("entries"),
                 Param::choice("kind", "all creates deletes values acls", "List only rows with such a change.")
                     .off_at("all")
                     .not_with("deletions"),
                 Param::text("author", "List only the rows of this login or IP address."),
                 Param::text("token", "List only the rows of the session with this token."),
                 Param::id("since", 0, INT64_MAX - 1, "List only changes after this zxid."),
                 Param::id("until", 0, INT64_MAX - 1, "List only changes up to this zxid."),
                 Param::integer("since_ms", 0, INT64_MAX, "List only changes after this time."),
                 Param::integer("until_ms", 0, INT64_MAX, "List only changes up to this time."),
                 limit_parameter(1000, "50", "The number of rows.")}),
      get_route("undo/plan", "Plan an undo", "UndoPlan", plan,
                "An entry of the history has the parameters that undo it. For a plain row, pass its top, undo_to and "
                "zxid as path, to and action. A plan may take "
                "10 s to read and 128 MiB of memory; use quorate undo for a larger one."),
      post_route("undo", "Apply an undo", "Undone", apply,
                 "It is refused with PlanChanged if the plan is no longer the one that was shown."),
  };
}

ApiRoutes cluster_table() {
  return {
      get_route("cluster", "Describe the cluster and its members", "Cluster",
                {Param::integer("seconds", 0, load_seconds_max, "The length of the arrays in load.").by_default("1")},
                {}, Access::clients),
      get_route("doctor", "List the findings of quorate doctor", "Findings", {},
                "The server first looks at every znode that the caller may read."),
      get_route("leader/changes", "List the latest leader changes", "LeaderChanges",
                {limit_parameter(leader_changes_max, "20", "The number of changes.")}, {}, Access::clients),
      post_route("leader/transfer", "Make a server the leader", "Transferred",
                 {Param::id("server", 0, INT64_MAX, "The id of a voter.").required()},
                 "The login must be allowed to write /zookeeper/config. Errors: NotVoter, Refused (by the leader), "
                 "Unavailable (there is no leader), and Timeout after four election timeouts."),
      post_route("time/correct", "Set the cluster's time to what the voters' clocks show", "TimeCorrected", {},
                 "The login must be allowed to write /zookeeper/config. Errors: Refused (the clocks disagree, or a "
                 "member holds back an upgrade), Unavailable (there is no leader), and Timeout after 10 s."),
      get_route("migration", "Describe the live migration", "Migration", {}, {}, Access::clients),
  };
}

ApiRoutes client_table() {
  return {
      get_route(
          "sessions", "List a page of live sessions", "Sessions",
          {limit_parameter(session_rows_max, "100", "The number of sessions."),
           Param::id(
               "server", 0, INT64_MAX,
               "List only the sessions of this server. A page may then be short or empty, and still have a next."),
           Param::id("after", INT64_MIN, INT64_MAX, "Pass next of the last page.")}),
      get_route("sessions/ended", "List the latest sessions that have ended", "EndedSessions",
                {limit_parameter(100, "50", "The number of sessions."),
                 Param::flag("closed", "Include those that their clients closed.")}),
      get_route("session", "Describe a live or ended session", "OneSession", {session_id_parameter()},
                "The error is NoSession if no member knows it."),
      post_route("session/end", "End a session", "SessionEnded", {session_id_parameter()},
                 "The login must be allowed to write /zookeeper/config. Errors: NoSession, Unavailable (there is no "
                 "leader), and Timeout after 10 s."),
      get_route("traffic", "Estimate who causes the traffic, and list the caps", "Traffic",
                {limit_parameter(100, "20", "The number of rows in each list."),
                 Param::choice("sort", "requests bytes sessions cost", "What to rank by."),
                 Param::integer("depth", 0, 100, "The number of levels by which paths are summed; 0 for whole paths.")
                     .by_default("0")}),
      for_data(get_route(
          "locks", "List the locks and elections", "Locks",
          {Param::text("path", "List those at or below this path that the caller could find by listing znodes.")
               .by_default("/"),
           Param::flag("exact", "Read the path as one lock, whatever its children are called."),
           limit_parameter(1000, "10", "The number of contenders of each lock."), read_level_parameter()})),
  };
}

}  // namespace

std::span<const ApiRoute> api_routes() {
  static const ApiRoutes routes = [] {
    ApiRoutes all;
    const auto add = [&all](std::string_view group, const ApiRoutes& table) {
      for (const ApiRoute& route : table) {
        all.emplace_back(route).group = group;
      }
    };
    add("Login", login_table());
    add("Znodes", znode_table());
    add("Sessions, locks and elections", lock_table());
    add("ACLs", acl_table());
    add("Subtrees", subtree_table());
    add("History", history_table());
    add("Cluster", cluster_table());
    add("Clients", client_table());
    return all;
  }();
  return routes;
}

const ApiRoute* find_api_route(std::string_view name, bool prefers_post) {
  const ApiRoute* found = nullptr;
  for (const ApiRoute& route : api_routes()) {
    if (route.name == name && (found == nullptr || route.is_post == prefers_post)) {
      found = &route;
    }
  }
  return found;
}

std::string_view allowed_methods(std::string_view name) {
  if (find_api_route(name, /*prefers_post=*/false)->is_post) {
    return "POST";
  }
  return find_api_route(name, /*prefers_post=*/true)->is_post ? "GET, HEAD, POST" : "GET, HEAD";
}

}  // namespace quorate::http_api
