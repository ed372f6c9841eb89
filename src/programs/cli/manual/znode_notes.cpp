// The notes on the commands that read and change znodes, or look at their past.

#include <array>

#include "programs/cli/manual/notes.hpp"

namespace quorate::cli::manual {
namespace {

constexpr auto notes_on_znodes = std::to_array<Note>({
    {"get",
     "With `--json` it prints `{path, data, stat}`. For a past znode, `cversion`, `pzxid` and `num_children` are "
     "`null`."},
    {"stat", R"(
The output is that of zkCli, and with `--json` it is the `stat` object. A script can test whether a znode exists:

    quorate stat /names/db > /dev/null && echo exists
)"},
    {"ls", "The names are sorted bytewise. With `--json` it prints an array."},
    {"tree", "With `--json` it prints nested objects `{name, path, children}`."},
    {"find", "With `--json` it prints an array of paths."},
    {"du", R"(
Each line has the bytes of data, the number of znodes and the path, separated by tabs. The total comes last. With
`--json` it prints an array of `{path, bytes, znodes}`.
)"},
    {"watch", R"(
Once the watch is set, it writes `watching PATH` to standard error. It then prints a line for each change, such as
`data_changed /app`, or `{type, path}` with `--json`, until it is interrupted. These are the types:

- `created`, `deleted`, `data_changed`: this has happened to `PATH`, or with `-R` to any znode below it.
- `children_changed`: a child of `PATH` was created or deleted. This type is not reported with `-R`.
- `session_expired`: the command opens a new session, and `resync` follows.
- `resync`: the watch is in force again after a reconnect or an overload. Changes in between are not reported, so read
  the znodes again.

With `--from` or `--data` it prints the change feed instead, which misses nothing in a reconnect. Each line then begins
with the zxid of the change. See docs/history.md.
)"},
    {"create", R"(
With `--json` it prints `{path, stat}`.

    $ quorate create -p /names/db db1.example.com:5432
    /names/db
    $ quorate get /names/db
    db1.example.com:5432
)"},
    {"set", R"(
Pass the version that you have read as `-v`, so that you do not overwrite somebody else's change. With `--json` it
prints `{path, stat}`.
)"},
    {"edit", R"(
Without `$VISUAL` and `$EDITOR`, the editor is `vi`. Nothing is saved if the znode has changed meanwhile, if it was
deleted and created again, if valid JSON has become invalid, or if the editor fails. The command then keeps the file
with your edits. If the data did not end in a line feed and the editor adds one, it is removed again.

With `--json` it prints `{path, changed, stat}`.
)"},
    {"acl", R"(
Without a new ACL, it prints one `scheme:id:permissions` on each line. The ACL `auth::cdrwa,world:anyone:r` lets the
users of `--auth` do everything, and others read. `-R` changes nothing unless you may administer every znode.

A `digest` entry must hold the hash of a password and not the password itself, so `digest:alice:secret:cdrwa` is
refused. Log in with `--auth alice:secret` and write `auth::cdrwa`, or write `digest:alice:HASH:cdrwa` with the output
of this command:

    printf %s alice:secret | openssl dgst -sha1 -binary | base64

With `--json` it prints `{path, acl, stat}`, or `{path, stat}` after a change.
)"},
    {"cp", R"(
The destination is the znode's new path, not its new parent. It must not exist, unless you pass `--overwrite`. In all
other respects, this is `quorate dump` and `quorate load` in one step, and has their rules. Use those two to copy
between clusters.

Grants belong to paths, and are not copied. So the command refuses a destination where they would let somebody else
read or change more than at the source, unless you pass `--drop-protection`.

The copy keeps containers, TTLs and sequence counters, although a TTL starts again.
ZooKeeper does not show clients which znodes are containers or have a TTL, so there the copies are ordinary persistent
znodes, and the command warns of that.

With `--json` it prints `{path, created, updated, skipped_ephemerals}`.
)"},
    {"mv", R"(
The destination is the znode's new path, and must not exist. The command keeps what `quorate cp` keeps. It refuses
a destination that is less guarded, and a subtree that contains an ephemeral znode or a znode that you may not delete.
With `--json` it prints `{path, moved, atomic}`.

The move is one transaction if the subtree has at most 2,500 znodes and fits into one request. A larger subtree is
copied first, and the original is then deleted in batches. The command stops if a znode no longer equals its copy, so a
move loses no concurrent write. Stop the clients that write to a large subtree, so that its move can finish. If somebody
deletes a znode meanwhile, the move goes on with a warning, and the copy of that znode stays.

Quotas on the subtree move with it. If the destination already has a quota, they stay at the old path and the command
warns. With a chroot, it cannot see quotas.

Warning: On ZooKeeper, a change can be lost if a client changes a znode's ACL or recreates the znode just before the
move deletes it.

After a failure, SIGINT, SIGTERM or SIGHUP, the command says in which of these states it has left a move from `PATH` to
`NEW`. Run each command only if the one before it has succeeded.

- The copy is incomplete, and nothing was deleted. To go back, run `rm -r NEW`. To finish, do that and move again.
- The copy is complete, and nothing was deleted. To go back, run `rm -r NEW`. To finish, run
  `cp -r --overwrite PATH NEW`, then `rm -r PATH`.
- The copy is complete, and a part of `PATH` was deleted. First run `cp -r --overwrite PATH NEW`. To finish, then run
  `rm -r PATH`. To go back, instead run `cp -r --overwrite NEW PATH`, then `rm -r NEW`.
)"},
    {"rm", R"(
With `-r` and `-v`, nothing is deleted unless the top znode has that version. The path `/` is refused. With `--json` it
prints `{path, deleted}`.
)"},
    {"txn", R"(
The operations are sent as one multi:

    quorate txn <<'END'
    # Only if db1 is still the primary:
    check /db/primary db1
    set /db/primary db2
    create -s /db/switches/n- 'db1 to db2'
    END

- `check [-v N] PATH [DATA]`: the znode must exist, with that version and that data.
- `create [-s] [-c] [-t MS] PATH [DATA [ACL]]`: as `quorate create`. It fails if the znode exists, so it also serves as
  a check for that.
- `set [-v N] PATH DATA` and `rm [-v N] PATH`: as those commands.

Words are quoted as in `quorate shell`, and a quoted word is never an option. With `-b`, `DATA` is base64. The input may
have 10,000 operations and 4 MiB, and must fit into one request.

The command prints the paths that it has created, or names the line that failed and exits with 1. With `--json` it
prints `{committed, results}`, or `{committed, line, error}`.
)"},
    {"dump", R"(
Use it with `quorate load` to copy a subtree between clusters, or to keep it in a file. A dump is not a backup: it holds
only znodes, and no quotas, caps or grants.

A dump shows the state of one moment, also while clients write, and holds the subtree in memory for that. Without a
history, as on ZooKeeper, the command reads until two passes agree, and fails if they never do. With
`--allow-inconsistent` it prints each znode as it arrives, which may split a transaction.

    {"format":"quorate-dump","version":1,"znodes":[
    {"path":"/","data":"hello","acl":["world:anyone:cdrwa"]},
    {"path":"/key","data_base64":"/wA=","acl":["world:anyone:r"]},
    {"path":"/w","data":null,"acl":["world:anyone:cdrwa"],"ephemeral":true}
    ]}

Paths are relative to the dumped znode, and parents come before their children. Only `path` is required. A dump of `/`
leaves out `/zookeeper`, and the `/keeper` that `keeperExtensions` adds. These are the other keys:

- `acl`: the command fails if it may not read a znode or the password hashes in its ACL. `--no-acl` leaves ACLs out.
- `ephemeral` marks an ephemeral znode.
- `container` and `ttl_ms` mark containers and TTL znodes. Dumps from ZooKeeper lack them.
- `counter` is the number that the next sequential child would get, if that is higher than the number of children. It is
  exact if the server is Quorate, or identifies itself as ZooKeeper in its answer to `srvr`. For any other server it is
  an upper bound.
- `version`, `czxid`, `ctime` and `mtime` are added by `--keep-stats`.
)"},
    {"load", R"(
The command skips ephemeral znodes. It creates containers and TTL znodes as such. It restores sequence counters, or
warns that it cannot.

Before it writes anything, it checks all of its input, and has the server check the ACLs. It also writes nothing in
these cases:

- A znode already exists with other data or another ACL. Pass `--overwrite` to change it. The top znode of the
  destination does not need that option if it is empty and open to everybody.
- The dump has a TTL znode, and the servers lack `extendedTypesEnabled=true`.
- A container or TTL znode of the dump already exists as another kind, or with another TTL.
- A `digest` entry of an ACL holds no hash. Pass `--raw-acl` to load it as it is.

The command never deletes a znode that existed before, and does not expose protected data while it works. If it fails
halfway or is interrupted, run it again with `--overwrite`. After SIGKILL or a lost connection, a temporary ACL entry
for the digest user `quorate-load` may stay, so load again as the znodes' owner or as the super user.

Loaded znodes get new versions and times. To keep the old ones, give `--keep-stats` to both `quorate dump` and this
command. It then gives each znode its data version, times and counter, and creates the znodes in their old order. If it
cannot, it writes nothing.

- It never changes the version of an existing znode, so the destination's znodes must not exist yet. Only the top znode
  may exist, if it has the same data and version as in the dump. It then keeps its own times. After a failure, delete
  what was loaded and load again.
- Zxids and ACL versions are new. A time in the future becomes the present, and so does the `mtime` of a TTL znode.
)"},
    {"shell", R"(
It runs the commands of ZooKeeper's `zkCli.sh` in one session, with the same flags and results. It reads a terminal or a
pipe, or runs the one command that follows its options. `quorate shell help` lists the commands, and
docs/differences.md says where they differ from zkCli's.

    printf 'create -e /here\nls /\n' | quorate shell
    quorate shell -server zk1:2181 listquota /app

zkCli's `-server`, `-timeout`, `-waitforconnection` and `-client-configuration` work too.

On a terminal, Tab completes commands and paths, and Ctrl-R searches your earlier commands. The last 1,000 lines are
kept in `~/.quorate_history`, apart from those with `addauth`. Set `QUORATE_HISTORY` to use another file, or set it to
an empty value to save nothing.

Options and environment variables override the file of `--client-configuration`. From that file, the shell reads
`jute.maxbuffer`, `java.security.auth.login.config`, and these keys with the prefix `zookeeper.`:

- `client.secure`, `request.timeout` and `server.principal`
- `sasl.client`, `sasl.clientconfig` and `sasl.client.username`
- `ssl.hostnameVerification`, `ssl.enabledProtocols` and `ssl.ciphersuites`
- The `location`, `password` and `passwordPath` of `ssl.keyStore` and `ssl.trustStore`

As in Java, `ssl.client.keyStore` takes the place of `ssl.keyStore`, and `javax.net.ssl.trustStore` with its
`trustStorePassword` is used if `ssl.trustStore` is not set. The shell refuses `ssl.crl=true`, `ssl.ocsp=true` and
`ssl.context.supplier.class`, and ignores other keys.
)"},
    {"history", R"(
The changes are grouped into entries of one session each, and long values and ACLs are shortened to the places that have
changed. `--json` lists single changes instead, with their whole values.

If an entry extends beyond `--since` or `--until`, the listing and its undo command cover only the part within that
range. With `--kind`, the undo command still covers the whole entry. See docs/history.md.
)"},
    {"diff", R"(
A line begins with `+` for a znode that was created, `-` for one that was deleted, and `~` for one that was changed:

    ~ /app/db: "db1" -> "db2"

Long values and ACLs are shortened to the places that have changed. `--json` has the whole values. With `--backup`, the
cluster's address must have no chroot.
)"},
    {"undo", R"(
`quorate history` prints the command that undoes each entry. With only `--to`, the changes of all sessions after that
point are undone. If you lack the admin permission, the history hides a session's id and prints a token to use instead,
such as `t3fa9c2d17b04e511`.

`--moved-to NEW` undoes a move: it restores the subtree, and deletes `NEW`. It deletes `NEW` only if both subtrees had
the same names, data, ACLs and kinds of znode when the deletion of the original began.

If the transaction of `--action` is a delete or an ACL change, those that the session made just before it are undone
too, back to the session's last pause or to `--to`.

See docs/undo.md.
)"},
});

}  // namespace

std::span<const Note> znode_notes() {
  return notes_on_znodes;
}

}  // namespace quorate::cli::manual
