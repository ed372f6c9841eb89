#pragma once

// The rows of the route table and the schemas of their answers, with one file for each subject.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/http_api/routes/api_parameters.hpp"
#include "zookeeper/http_api/routes/route_table.hpp"

namespace quorate::http_api::tables {

using Param = ApiParameter;
using ApiRoutes = std::vector<ApiRoute>;

[[nodiscard]] ApiRoutes login_rows();
[[nodiscard]] ApiRoutes znode_read_rows();
[[nodiscard]] ApiRoutes znode_write_rows();
[[nodiscard]] ApiRoutes lock_rows();
[[nodiscard]] ApiRoutes access_rows();
[[nodiscard]] ApiRoutes acl_change_rows();
[[nodiscard]] ApiRoutes subtree_rows();
[[nodiscard]] ApiRoutes history_rows();
[[nodiscard]] ApiRoutes cluster_rows();
[[nodiscard]] ApiRoutes client_rows();

// An unindented line begins a schema, and "+Name" includes the keys of an earlier schema. An indented line gives a key,
// its type and a description. A "?" after the key means that it may be absent, a "?" after the type means that it may
// be null, and "[]" makes the type an array.
[[nodiscard]] std::string_view login_answers();
[[nodiscard]] std::string_view read_answers();
[[nodiscard]] std::string_view write_answers();
[[nodiscard]] std::string_view access_answers();
[[nodiscard]] std::string_view subtree_answers();
[[nodiscard]] std::string_view history_answers();
[[nodiscard]] std::string_view cluster_answers();

inline ApiRoute get_route(std::string_view name, std::string_view summary, std::string_view answer,
                          ApiParameters parameters = {}, std::string_view details = {},
                          Access access = Access::znodes) {
  return {name, false, summary, answer, std::move(parameters), details, access};
}

inline ApiRoute post_route(std::string_view name, std::string_view summary, std::string_view answer,
                           ApiParameters parameters = {}, std::string_view details = {},
                           Access access = Access::znodes) {
  return {name, true, summary, answer, std::move(parameters), details, access};
}

inline ApiRoute for_data(ApiRoute route) {
  route.is_data = true;
  return route;
}

inline Param path_parameter(std::string_view about = "The path of the znode.") {
  return Param::text("path", about).required();
}

inline Param limit_parameter(std::size_t most, std::string_view fallback, std::string_view about) {
  return Param::integer("limit", 1, static_cast<std::int64_t>(most), about).by_default(fallback);
}

inline Param version_parameter(std::string_view about) {
  return Param::integer("version", INT32_MIN, INT32_MAX, about).required();
}

inline Param czxid_parameter() {
  return Param::id(
      "czxid", -1, INT64_MAX,
      "The czxid of the znode that you have read. The change is refused with Recreated if the znode was deleted and "
      "created again. The check is a part of the write. If it cannot be atomic, the "
      "answer has a warning.");
}

inline Param unchanged_since_parameter() {
  return Param::id("unchanged_since", 0, INT64_MAX,
                   "The zxid of the answer that you have reviewed. The change stops with PlanChanged at a znode of the "
                   "subtree that was created or set later.");
}

inline Param read_level_parameter() {
  return Param::choice("read_level", "linearizable lease session",
                       "How recent the answer must be. Level session needs no quorum, and can miss writes.");
}

inline Param new_acl_parameter() {
  return Param::choice("acl", "parent open creator",
                       "The ACL of the parent, one that allows everything to anyone, or one for the caller alone.");
}

inline Param dry_run_parameter() {
  return Param::flag("dry_run", "Make the same checks without changing a znode. It needs a quorum too.");
}

inline Param session_id_parameter() {
  return Param::id("id", INT64_MIN, INT64_MAX, "The id of the session.").required();
}

inline Param session_token_parameter() {
  return Param::text("session", "The secret token of POST session/open.");
}

inline Param acl_text_parameter() {
  return Param::text("acl", "One scheme:id:permissions on each line, and at most 1,000 lines.").required();
}

}  // namespace quorate::http_api::tables
