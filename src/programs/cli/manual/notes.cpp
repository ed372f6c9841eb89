#include "programs/cli/manual/notes.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace quorate::cli::manual {
namespace {

constexpr auto topics_of_connecting = std::to_array<Note>({
    {"Connecting", R"(
Every command that connects takes the cluster from the first of these:

- `--server HOSTS`, or for the commands of the admin port, `--admin URLS`
- `--data-dir DIR`, the directory of a cluster of `quorate up`
- The environment variable `QUORATE_SERVER`
- The cluster that `quorate up` keeps in `./data`
- `127.0.0.1:2181`, or for the commands of the admin port, `127.0.0.1:8080`

Options follow the command's name. Put `--` before data that starts with a dash. A command opens its session only on
the servers that you name, and not on other members of the cluster. The commands about the cluster itself ignore a
chroot.

If the cluster comes from the directory of `quorate up`, then `members`, `limit`, `access` and the commands of the admin
port log in as that cluster's super user. They ignore digest and SASL logins in the environment.

`/zookeeper/config` lists no TLS ports. With TLS, `status` and `members` therefore assume that the other members use the
same port as the server that you name. Name every server if their ports differ, or if they share a host.
)"},
    {"Logging in to the admin port", R"(
`sessions`, `locks`, `top`, `why`, `doctor`, `correct-time`, `migrate` and `backup` use the admin port, and need no
session. `doctor` also opens a session on each healthy member, to test whether a client is accepted there. If you give
several logins, the commands try each in turn until one is accepted. From another machine, the commands that show
znodes or sessions need a login, unless the server has `admin.anonymousReads=true`.

A digest password is part of the request, so use HTTPS over a network. A SASL password is not sent. With Kerberos, name
the server by the host in its principal. A certificate needs HTTPS with `admin.wantClientAuth=true` or
`admin.needClientAuth=true`.

With the TLS options, the commands use HTTPS unless `--admin` begins with `http://`. If you name only a client port,
they ask that server for its admin port, and accept plain HTTP there if it is on loopback.
)"},
});

constexpr auto topics_of_all_commands = std::to_array<Note>({
    {"Durations", R"(
An option whose value is shown as `SECONDS`, `MS` or `US` accepts a unit, as in `500ms`, `5s` or `1m30s`. A bare number
counts seconds, milliseconds or microseconds, as that name says.
)"},
    {"Points in the past", R"(
A `POINT` has one of these forms:

- A zxid, such as `0x2f0` or `752`. It means the state just after that transaction.
- An age, such as `30s`, `10m`, `2h` or `1d`. It is counted back from the cluster's time.
- A local time, such as `12:04:31` or `"2026-03-01 12:04"`.
- A time with a zone, such as `2026-03-01T11:04:31Z`.
- The word `now`.

A time of day that has not come yet today means that time yesterday, and the command says so. Any other point in the
future is refused.
)"},
    {"Files and standard input", R"(
Text is UTF-8, or UTF-16 with a byte order mark. Its lines may end in CRLF, and text with a NUL byte is refused. The
data of a znode is not text: `set`, `create` and `queue put` store the bytes that they read. Input beyond these limits
is refused with exit code 2:

- The data of a znode: 1,048,575 bytes for the whole request, which is the default of `jute.maxbuffer`.
- A dump: 1 GiB in all. The JSON of one znode may have 8 MiB, or 8 times the server's `jute.maxbuffer` if that is more.
  Its znodes must fit into memory.
- A line of a script for `quorate shell`: 4 MiB.
- A SASL password file, a client configuration, a scenario, or a history for `quorate lab history`: 1 MiB.
- A history for `quorate sim --check-history`: 256 MiB.
)"},
    {"Output and errors", R"(
- In a pipe or a file, names and data are written unchanged, and `get` adds no line feed.
- On a terminal, control characters and bytes that are not UTF-8 are shown by their code, such as `\x1b`. Line feeds and
  tabs in data stay.
- With `--json`, the commands for znodes print one line of JSON. Data that is UTF-8 is the string `data`, and other data
  is `data_base64`. `data` is `null` if the znode holds null. In a `stat`, times are milliseconds since 1970, and
  `ephemeral_owner` is a hexadecimal string or `null`.
- A failure prints its cause on standard error, and sets the exit code. A missing quorum is reported as such. If the
  connection breaks during a write, the message says that the write may have been executed. It is not repeated.
)"},
    {"Invisible characters", R"(
Characters that have no shape, look like a space or change the direction of the text are shown by their code. This
applies on a terminal, in error messages, and in the text of `history` and `undo`. The server's text log does the same,
except for spaces. Chinese, Arabic, emoji and other ordinary text stay as they are.

- `/db\u0020` has a space at its end. One at the beginning or beside another space is shown too. In bash, type `'/db '`.
- `/d\u200Bb` has a zero-width space. In bash, type `$'/d\u200Bb'`.
- `/\u202Ebd` has a right-to-left override. In bash, type `$'/\u202Ebd'`.

When Quorate prints a command for you to run, it writes such a character as a call of `printf`, so that the command can
be pasted into any POSIX shell.
)"},
    {"Commands on a subtree", R"(
The commands for znodes work against Quorate, and against ZooKeeper 3.6 or later. On a subtree they are not atomic, and
they skip znodes that are deleted meanwhile. `ls -R`, `tree`, `find` and `du` report each znode that they may not read,
go on, and exit with 1.

All commands read children in pages, so no directory is too large to list or delete. ZooKeeper sends all children in one
reply, which may have up to 2 GiB. On a slow link, raise `--connect-timeout` so that the command waits for that reply.
)"},
});

}  // namespace

std::span<const Note> connection_topics() {
  return topics_of_connecting;
}

std::span<const Note> general_topics() {
  return topics_of_all_commands;
}

std::string_view note_on(std::span<const std::string> path) {
  const std::string command = fmt::format("{}", fmt::join(path.subspan(std::min<std::size_t>(path.size(), 1)), " "));
  for (const std::span<const Note> notes : {znode_notes(), coordination_notes(), cluster_notes()}) {
    if (const auto found = std::ranges::find(notes, command, &Note::subject); found != notes.end()) {
      return found->text;
    }
  }
  return {};
}

}  // namespace quorate::cli::manual
