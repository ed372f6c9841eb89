#include <cstdint>
#include <string_view>

#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api::tables {

ApiRoutes history_rows() {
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

constexpr std::string_view history_schemas = R"(
Image +Value +Acl
  data_length         integer
  ephemeral_owner     hex?
  czxid               hex
  mzxid               hex
  ctime_ms            integer
  mtime_ms            integer
  version             integer
  aversion            integer
  counter             integer        The number of its next sequential child.
Piece +Bytes
  offset              integer
Difference
  before              Piece
  after               Piece
Sides
  path                string
  before              Image?
  after               Image?
  differences?        Difference[]   Of values that are truncated: up to 8 places. It is empty if they are equal.
  more_differences?   boolean        The pieces do not show everything.
  acl_removed?        Acl            If the ACL has changed: the entries that only the old one has.
  acl_added?          Acl            The entries that only the new one has.
Author
  session             hex?           Null if the server acted on its own.
  server              integer
  address             string?
  identities          string[]
  fingerprints        string[]       They tell digest logins of one user name apart.
Change +Sides
  zxid                hex
  ordinal             integer        It counts the changes of one transaction from 0.
  time_ms             integer
  type                created|deleted|data_changed|acl_changed|counter_raised
  cause               request|session_closed|session_expired|cleanup|membership
  author              Author?        Null without the admin permission.
Changes
  changes             Change[]       An answer may have none and still advance.
  state               more|at_end|not_kept not_kept: the changes up to next_zxid are missing or withheld.
  cluster             string
  next_zxid           hex
  next_ordinal        integer        Not 0 if the answer ends within a transaction.
  incomplete          boolean        An ACL, history.exclude or history.showRemovedTo hides a change or a value.
  stale               boolean        The server has no leader or is catching up, so others may have later changes.
  oldest_zxid         hex
  oldest_time_ms      integer
  now_ms?             integer        Of a request without zxid: the cluster's time, from which to count an age.
UndoTarget
  path                string         These are parameters of the routes for undo.
  to                  hex
  through             hex
  session?            hex
  token?              string         In place of the session, without the admin permission.
  only                all|creates|deletes|values|acls
EntryPart +Change
  undo?               UndoTarget     For a create or a delete, it includes the znode's subtree.
HistoryEntry
  effect              string         The net effect in words.
  token               string         Equal for all entries of one session.
  first_time_ms       integer
  may_be_partial      boolean        A gap or a limit hides what came just before.
  undo?               UndoTarget
  restore?            UndoTarget     Only restores what the entry has deleted.
  parts               EntryPart[]    Newest first.
HistoryRow +Change
  entry?              HistoryEntry   With entries=true.
  who                 string
  count               integer        The number of its changes. The row shows the newest one.
  top                 string
  top_deleted         boolean
  first_zxid          hex
  undo_to             hex
History
  rows                HistoryRow[]   Newest first.
  more                boolean
  gaps                integer
  incomplete          boolean        An ACL, history.exclude or history.showRemovedTo hides a change or a value.
UndoDifference
  reason              string
  count               integer
  example             string         The path of one such znode.
UndoCounts
  creates             integer
  changes             integer
  deletes             integer
  differing           integer        The znodes within the path that differ from the point after the undo.
  differing_exact     boolean        False if there may be more, which are hidden or were not read.
  differences         UndoDifference[] Why they differ.
Undone +UndoCounts +Written
  checked             boolean        False if the result could not be read. The differences are then the plan's.
  take_back           UndoTarget[]   What reverses this undo, in this order.
UndoAction +Sides
  action              string
PathNote
  path                string
  reason              string
CutAction
  summary             string
  path                string         This and the next two undo the whole if it is a transaction, a delete or a move.
  to                  hex
  action              hex
  undo                UndoTarget     Undoes the whole in any case.
UndoPlan +UndoCounts
  plan                hex
  requests            integer        The undo is atomic if this is 1.
  raises_level        boolean        Always false.
  level               integer        The cluster's feature level.
  scope               string         The changes that it takes back, in words.
  ancestors           string[]       Containers and TTL znodes that the servers have deleted, and that it needs.
  actions             UndoAction[]   The first 100, as in the other lists.
  left_alone          PathNote[]
  left_alone_total    integer
  left_out            PathNote[]     What else the same sessions have changed at that time.
  left_out_total      integer
  cut_actions         CutAction[]    All that each of those sessions did without a long pause.
  conflicts           string[]
  conflict_reasons    PathNote[]
  conflicts_total     integer
  notes               string[]       What to know before applying the plan.
)";

std::string_view history_answers() {
  return history_schemas;
}

}  // namespace quorate::http_api::tables
