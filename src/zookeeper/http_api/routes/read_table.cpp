#include <cstdint>
#include <string_view>

#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api::tables {

ApiRoutes znode_read_rows() {
  const Param tag = Param::text("tag", "Pass tag of the last answer, also of an error.").only_with("wait_ms");
  const Param wait =
      Param::integer("wait_ms", 0, 30'000, "How long to wait for another tag. Without one, it does not wait.");
  return {
      for_data(get_route("znode", "Read a znode, or wait for its change", "Znode", {path_parameter(), tag, wait},
                         "It needs the read or the admin permission.")),
      for_data(get_route(
          "children", "List a page of children, or wait for their change", "Children",
          {path_parameter(), Param::flag("data", "Include the values."),
           Param::flag("recursive", "List all descendants."),
           Param::text("after", "List the names that follow this one in byte order. Pass next of the last page."),
           limit_parameter(1000, "100", "The number of children. A page also ends at 1 MiB."), tag,
           wait.not_with("after")},
          "With data or recursive, all pages show the state of the first one, or fail with Conflict.")),
      get_route("search", "Search a subtree", "Matches",
                {path_parameter("The root of the subtree."),
                 Param::text("text", "1 to 256 bytes. Names match in either ASCII case.").required(),
                 Param::flag("data", "Search the values too."), limit_parameter(1000, "100", "The number of matches.")},
                "A search stops after 2,000,000 znodes or 256 MiB of values."),
  };
}

constexpr std::string_view read_schemas = R"(
ReadPoint
  zxid                hex            The answer shows all changes up to this one, so GET changes can go on from here.
  stale               boolean        The server has no leader or is catching up.
Stat
  czxid               hex
  mzxid               hex
  pzxid               hex
  ctime_ms            integer
  mtime_ms            integer
  version             integer
  cversion            integer
  aversion            integer
  ephemeral_owner     hex?
  data_length         integer
  num_children        integer
AclEntry
  scheme              string
  id                  string         A digest id has its hash only in the answer of GET acl.
  permissions         read|write|create|delete|admin[]
Acl
  acl                 AclEntry[]     The first 1,000 entries. In the history it is empty if it is withheld.
  acl_entries         integer        The number of all entries.
Bytes
  data                string?        The value, if it is UTF-8.
  data_hex            string?        Any other value. Both are null if the value is null, withheld or not asked for.
Value +Bytes
  data_null           boolean        The value is null, which ZooKeeper tells from empty.
  data_truncated      boolean        Only its beginning is given. That happens only in GET history and undo/plan.
  kind                persistent|ephemeral|container|ttl
  ttl_ms              integer?
Znode +Value +Acl +ReadPoint
  path                string
  stat                Stat
  descendants         integer?       The number of znodes below it. Null without the read permission.
  granted             read|write|create|delete|admin[] The caller's permissions.
  protected           boolean        It cannot be deleted.
  now_ms              integer        The cluster's time, for comparison with the stat.
  tag                 string         It changes with the znode's value or ACL.
Child
  name                string         With recursive, the path below the parent.
  readable            boolean        The other keys are present only if it is true.
  num_children?       integer        Only without data and recursive.
  ephemeral?          boolean
  data?               string?        This and the following keys need the parameter data.
  data_hex?           string?
  data_null?          boolean
  czxid?              hex
  mzxid?              hex
  version?            integer
  ctime_ms?           integer
  mtime_ms?           integer
  ephemeral_owner?    hex?
Children +ReadPoint
  total               integer
  parent?             Child          With data, in the first page: the znode itself.
  children            Child[]        In byte order.
  tag                 string?        It changes with the whole list. Null in the later pages of plain names.
  next                string?        Null on the last page.
  complete            boolean        False if a limit has cut the answer short.
Match
  path                string
  in                  name|data
Matches +ReadPoint
  matches             Match[]
  visited             integer
  complete            boolean        False if a limit has cut the answer short.
)";

std::string_view read_answers() {
  return read_schemas;
}

}  // namespace quorate::http_api::tables
