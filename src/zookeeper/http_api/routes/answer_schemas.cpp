#include "zookeeper/http_api/routes/answer_schemas.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"
#include "support/base/text.hpp"

namespace quorate::http_api {
namespace {

// An unindented line begins a schema, and "+Name" includes the keys of an earlier schema. An indented line gives a key,
// its type and a description. A "?" after the key means that it may be absent, a "?" after the type means that it may
// be null, and "[]" makes the type an array.
constexpr std::string_view answer_table = R"(
FailedOperation
  op                  string
  path                string
  error               string         RolledBack for all but the operation that has failed.
Error
  error               string         For programs, such as NoNode.
  message             string         For people.
  failed_operation?   integer        The index of the operation that has made a transaction fail.
  results?            FailedOperation[]
  key?                string         With Locked, the place that the session keeps in the queue.
Description
  openapi             string
  info                object
  paths               object
  components          object
Login
  token?              string         Of a POST to login. This server accepts it for 8 hours.
  user                string?        Null without a login.
  scheme              string
  super               boolean
  may_read            boolean        False if the server requires another login.
  reason              string?        Why may_read is false.
  schemes             digest|sasl|x509[] Those on offer, beginning with one that suffices.
  cluster_name        string?
  cluster_color       string?

ReadPoint
  zxid                hex            The answer shows all changes up to this one, so GET changes can go on from here.
  stale               boolean        The server has no leader or is catching up. False does not mean current; see read_level.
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
AccessRule
  kind                revoked|operator|closed|read|write
  identity            string?        A digest identity is shown without its hash.
  path                string?
  certificate         string?        Set if only this certificate of the identity is revoked.
AccessRules
  rules               AccessRule[]
AccessDecision
  identity            string
  path                string
  read                boolean        By the grants, and by the ACL if the znode exists.
  write               boolean
  reason              string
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
  data_truncated      boolean        Only its beginning is given: 1 MiB of a present znode.
  kind                persistent|ephemeral|container|ttl
  ttl_ms              integer?
Znode +Value +Acl +ReadPoint
  path                string
  stat                Stat
  descendants         integer?       The number of znodes below it. Null without the read permission.
  granted             read|write|create|delete|admin[] The caller's permissions.
  protected           boolean        It cannot be deleted.
  now_ms              integer        The cluster's time, for comparison with the stat.
Child
  name                string
  readable            boolean        The other keys are present only if it is true.
  num_children?       integer
  ephemeral?          boolean
Children +ReadPoint
  total               integer
  children            Child[]        In byte order.
  next                string?        Null on the last page.
  complete            boolean        False if a limit has cut the answer short.
Match
  path                string
  in                  name|data
Matches +ReadPoint
  matches             Match[]
  visited             integer
  complete            boolean        False if a limit has cut the answer short.
Applied
  zxid                hex
  atomic              boolean        False if a czxid was compared before the write, and not as a part of it.
  warnings            string[]
Created +Applied
  path                string         With its sequence number, if it has one.
Changed +Applied
  stat                Stat
OperationResult
  op                  string
  path                string         With its sequence number, if it has one.
  stat?               Stat           The stat after a set.
Committed +Applied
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

WholeAcl +ReadPoint
  stat                Stat
  acl                 AclEntry[]
DigestId
  id                  string         Hashed with the server's algorithm.
AclPreview
  granted             read|write|create|delete|admin[]
Written
  counters_restored   boolean        False if sequence counters could not be raised.
  warnings            string[]       Sentences, for example that a check was not atomic.
AclChanged +Written
  zxid?               hex
  atomic              boolean        False if the czxid was compared before the write, and not as a part of it.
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
  changes             integer
  unchanged           integer
  changed             string[]       The first 20 paths.
  acl_changes         integer        The existing znodes that get another ACL.
  locked_out          integer        The znodes whose new ACL denies the caller the admin permission.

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

Surveyed
  server              decimal?       The member that answered.
  time_ms             integer        Its clock. Other times are on the clock of the member that recorded them.
  unreachable         decimal[]      The members whose part of the answer is missing.
Health +Surveyed
  state               healthy|degraded|electing|no_quorum
  summary             string         The state in sentences.
  leader              decimal?
  term                decimal        The highest of any member.
Load
  second              integer[]      Since 1970. All arrays have its length, and rates are per second.
  read_rate           integer[]
  read_p50_us         integer[]
  read_p99_us         integer[]
  write_rate          integer[]
  write_p50_us        integer[]
  write_p99_us        integer[]
  flush_rate          integer[]
  flush_p50_us        integer[]
  flush_p99_us        integer[]
MemberReport
  version             string
  term                decimal
  commit_index        decimal
  applied_index       decimal
  serving             boolean
  uptime_ms           integer
  connections         integer
  watches             integer
  znodes              integer
  sessions            integer
  flush_p50_us        integer?
  flush_p99_us        integer?
  slow_disk           boolean        Its flushes are clearly slower than those of another voter.
  load                Load
Member
  id                  decimal?
  address             string?
  console_url         string?
  voter               boolean
  status              up|down|not_answering
  role                leader|follower|candidate|observer|learner|standalone?
  problem             string?        A sentence.
  link_error          string?        Why there is no connection.
  lag                 decimal?       In log entries.
  report              MemberReport?  Null unless the status is up.
Cluster +Health
  members             Member[]
Finding
  id                  string
  severity            critical|warning|note
  servers             decimal[]
  problem             string
  next_step           string
ServerReport
  server              decimal
  host                string
  voter               boolean
  state               not_seen|stopped|loading|waiting|serving
  directory           unknown|empty|unfinished|restored|own|copy
  cluster             string?        The first half of its id.
  voters              decimal[]      As its log names them.
  term                decimal
  entry               decimal
  zxid                hex?
  damage              none|log|unusable|diverged|old_log
  journal_zxid        hex?
  has_set_aside       boolean
  acceptance_pending  boolean
  notes               string
  encoded             string         For quorate doctor --rows.
Instruction
  server              decimal?       On whose host it is carried out.
  text                string
  command             string?
Step
  id                  string         docs/doctor.md lists the steps.
  reason              string
  loss                string?
  instructions        Instruction[]
ClientPorts
  server              decimal
  plain               string         Its host and port without TLS, or empty.
  tls                 string         The same with TLS.
Disk
  setting             string         dataDir, or dataLogDir if that is on another file system.
  free_bytes          integer
  size_bytes          integer
Resources
  server              decimal
  disks               Disk[]
  memory_free_bytes?  integer        What the process can still take. It is absent if the system does not tell.
  memory_size_bytes?  integer        The host's memory, or the container's limit.
  resident_bytes      integer        The process's resident memory.
  tree_bytes          integer        What counts against treeMemoryLimitInMb.
  tree_limit_bytes    integer        0 means no limit.
  backup_age_ms       integer?       Null if no backup came from this member.
Findings +Surveyed
  rows                ServerReport[]    One for each listed server.
  step                Step
  members             integer
  survives            string         Which losses the cluster survives. Its wording may change.
  client_ports        ClientPorts[]  One for each member that has answered.
  resources           Resources[]    One for each member whose disks and memory were examined.
  findings            Finding[]      Worst first.
LeaderChange
  term                decimal
  leader              decimal?
  previous_leader     decimal?
  time_ms             integer?
  leaderless_ms       integer?
  cause               string         For programs. docs/console.md lists the causes.
  reason              string         Its wording may change.
Outage
  began_ms            integer
  ended_ms            integer?       Null while it lasts.
  length_ms           integer
  reason              string         Its wording may change.
LeaderChanges +Health
  changes             LeaderChange[] Newest first.
  outages             Outage[]       The periods without a quorum, newest first.
Transferred
  leader              decimal
TimeCorrected
  moved_ms            integer        Negative for a move back, and 0 if the time was right.
  time_ms             integer
  feature_level       integer
  since_ms            integer?       From when on the history's times were moved: 0 for all, and null for none.
Comparison
  time_ms             integer
  zxid                hex
  identical           boolean
MigrationLink
  zookeeper           string?        The address of its leader.
  epoch               integer
  lag_transactions    integer
  lag_ms              integer
  copy_percent        integer?
  old_leader          string?        Set if ZooKeeper runs after the switch.
Migration
  phase               none|copying|following|switching|done? Without migration.source it is null, and the only key.
  server?             decimal
  leader?             decimal?       Quorate's.
  zxid?               hex            ZooKeeper's last one in the copy.
  znodes?             integer
  sessions?           integer
  blocked?            boolean        The copy differs from ZooKeeper's digest, or has stopped.
  attempt?            integer        The number of the newest switch, or 0.
  switched_ms?        integer        The time of the take-over, or 0.
  comparison?         Comparison?    The last one.
  link?               MigrationLink? Only the leader has it.

Client
  server              decimal?
  address             string?
  identities          string[]?      Null if the login may not see them.
Watch
  path                string
  kind                data|children|persistent|persistent_recursive
Session +Client
  id                  hex
  state               connected|disconnected|unknown|ended unknown: its server has not reported it.
  timeout_ms          integer
  last_heard_ms       integer?
  ephemeral_count     integer
  connected_ms?       integer?       This and the next two are of a live session's latest connection.
  watch_count?        integer?
  packets?            integer?
  reason?             string         Of an ended session, and in the answer of GET session.
  ephemerals?         string[]       Up to 200 in GET session, and up to 3 of an expired or ended one.
  watches?            Watch[]        Up to 200 in GET session. Paths that the login may not see are left out.
  cause?              closed|expired|operator This and the following keys are of an ended session.
  fault?              no_quorum|server? The outage that caused the expiry.
  ended_ms?           integer
  zxid?               hex
  disconnected_ms?    integer?       Set if the connection ended first.
Sessions +Surveyed
  sessions            Session[]      In the order of their ids.
  total               integer        Of the whole cluster.
  servers             decimal[]
  next                hex?           Null on the last page.
EndedSessions +Surveyed
  sessions            Session[]      Newest first.
OneSession +Surveyed
  session             Session
SessionEnded
  id                  hex
Counts
  reads               integer        Like the others, an estimate for the whole window, and not a rate.
  writes              integer
  request_bytes       integer
  reply_bytes         integer
  new_sessions        integer
  resumed_sessions    integer
PathTraffic +Counts
  path                string
ClientTraffic +Counts +Client
  session             hex
OperationTraffic +Counts
  operation           string         The protocol's name, a route, createSession, resumeSession, watchEvent or other.
AddressTraffic +Counts
  address             string?        Without a port.
  operations          OperationTraffic[] The three busiest.
IdentityTraffic +Counts
  identity            string?        Null for anonymous clients.
  operations          OperationTraffic[] The three busiest.
Cap
  scope               identity|address|subtree
  target              string
  requests            integer?       Per second and server, like the next two. Null if it is not capped.
  bytes               integer?
  sessions            integer?
Hold +Client
  scope               identity|address|subtree
  target              string?        Null if the login may not see it.
  kind                requests|new_sessions|http
  session             hex?
  held_ms             integer?
Traffic +Surveyed
  window_ms           integer
  samples             integer
  total               Counts
  paths               PathTraffic[]  Busiest first, like the other lists.
  hidden              Counts         Of those among the busiest paths that the login may not see.
  clients             ClientTraffic[]
  operations          OperationTraffic[]
  addresses           AddressTraffic[]
  identities          IdentityTraffic[]? Null if the login may not see them.
  caps                Cap[]?         Null if the login may not read /zookeeper/config.
  held Hold[] Delayed in the last 10 s. A member lists at most 16 a cap and 50 in all.
Contender
  path                string
  library             string
  shared              boolean
  holds               boolean
  readable            boolean        The other keys are present only if it is true.
  identifier?         string         200 bytes of its data.
  session?            hex?
  fence?              hex            Its czxid.
  age_ms?             integer
Lock
  path                string
  kind                lock|read_write_lock|election|semaphore
  total               integer
  contenders          Contender[]    The first ones, in order.
Locks +ReadPoint
  locks               Lock[]
  examined            integer        The number of sessions and znodes.
  complete            boolean        False if a limit has cut the answer short.
)";

std::string_view take_table_word(std::string_view& line) {
  line = trimmed(line);
  return take_field(line, ' ');
}

bool take_table_suffix(std::string_view& word, std::string_view suffix) {
  const bool has_it = word.ends_with(suffix);
  word.remove_suffix(has_it ? suffix.size() : 0);
  return has_it;
}

AnswerKey read_answer_key(std::string_view line) {
  AnswerKey key;
  key.name = take_table_word(line);
  key.type = take_table_word(line);
  key.about = trimmed(line);
  key.is_optional = take_table_suffix(key.name, "?");
  key.may_be_null = take_table_suffix(key.type, "?");
  key.is_array = take_table_suffix(key.type, "[]");
  return key;
}

}  // namespace

std::vector<AnswerSchema> answer_schemas() {
  std::vector<AnswerSchema> schemas;
  for (std::string_view line : split_nonempty(answer_table, '\n')) {
    if (line.starts_with(' ')) {
      schemas.back().keys.push_back(read_answer_key(line));
      continue;
    }
    AnswerSchema schema{.name = take_table_word(line), .keys = {}};
    while (!line.empty()) {
      const auto base = std::ranges::find(schemas, take_table_word(line).substr(1), &AnswerSchema::name);
      ensure(base != schemas.end(), "a schema includes only earlier ones");
      schema.keys.insert(schema.keys.end(), base->keys.begin(), base->keys.end());
    }
    schemas.push_back(std::move(schema));
  }
  return schemas;
}

}  // namespace quorate::http_api
