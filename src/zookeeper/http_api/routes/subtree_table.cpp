#include <cstdint>
#include <string_view>

#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api::tables {
namespace {

Param plan_parameter() {
  return Param::id("plan", INT64_MIN, INT64_MAX,
                   "The plan of a dry run. If the znodes that it changes are no longer the same, the error is "
                   "PlanChanged. The check is a part of the writes.");
}

}  // namespace

ApiRoutes acl_change_rows() {
  return {
      post_route("znode/acl", "Replace an ACL", "AclChanged",
                 {path_parameter(), acl_text_parameter(),
                  version_parameter("The aversion that the znode must have; -1 matches any."), czxid_parameter(),
                  Param::flag("recursive",
                              "Replace the ACLs below it too, one by one and children first. Nothing is changed unless "
                              "the caller may administer every znode."),
                  dry_run_parameter(), plan_parameter()}),
  };
}

ApiRoutes subtree_rows() {
  const Param root = path_parameter("The root of the subtree.");
  const Param no_acl = Param::flag("no_acl", "A new znode gets the ACL of its parent.");
  const ApiParameters copy{
      root,
      Param::text("to", "The new path. It must not exist, and its parent must.").required(),
      czxid_parameter(),
      unchanged_since_parameter(),
      no_acl,
      Param::flag("drop_protection", "Accept a new path that grants guard less. Otherwise the error is LessGuarded."),
      dry_run_parameter()};
  return {
      get_route("subtree/export", "Export a subtree as quorate dump does", "Dump",
                {root, Param::flag("no_acl", "Leave out the ACLs."), read_level_parameter()},
                "It takes at most 50,000 znodes, and the answer at most 8 MiB."),
      post_route("subtree/import", "Create a subtree from an export", "Imported",
                 {path_parameter("Where the root of the export goes. Its parent must exist."),
                  Param::text("dump", "The export, as a string.").required(),
                  Param::flag("overwrite", "Change existing znodes. None is ever deleted."), no_acl,
                  dry_run_parameter(), plan_parameter()},
                 "It takes at most 50,000 znodes, and the request's body at most 4 MiB."),
      post_route("subtree/copy", "Copy a subtree", "Copied", copy, "It takes at most 50,000 znodes and 16 MiB."),
      post_route("subtree/move", "Move a subtree", "Moved", copy,
                 "It takes at most 50,000 znodes and 16 MiB. It is refused with Ephemeral if the subtree has an "
                 "ephemeral znode."),
  };
}

constexpr std::string_view subtree_schemas = R"(
Written
  counters_restored   boolean        False if sequence counters could not be raised.
  warnings            string[]       Sentences, for example that a check was not atomic.
AclChanged +Written
  zxid?               hex
  atomic              boolean        False if the czxid was compared before the write, and not as a part of it.
  plan                hex
  changes             integer
  requests            integer        The change is atomic if this is 1.
DumpedZnode
  path                string         Relative to the root of the export.
  data?               string?
  data_base64?        string         In place of data, if the value is not UTF-8.
  acl?                string[]       Each is scheme:id:permissions.
  ephemeral?          boolean
  container?          boolean
  ttl_ms?             integer
  counter?            integer        The number of its next sequential child.
Dump +ReadPoint
  format              string
  version             integer
  znodes              DumpedZnode[]
Copied +Written
  creates             integer
  skipped_ephemerals  integer
  requests            integer        The change is atomic if this is 1.
Moved +Copied
  deleted_by_others   integer        The znodes that were deleted meanwhile, and whose copies stay.
Imported +Copied
  plan                hex
  changes             integer
  unchanged           integer
  changed             string[]       The first 20 paths.
  acl_changes         integer        The existing znodes that get another ACL.
  locked_out          integer        The znodes whose new ACL denies the caller the admin permission.
)";

std::string_view subtree_answers() {
  return subtree_schemas;
}

}  // namespace quorate::http_api::tables
