// The notes on the commands that give shell scripts locks, elections, queues, service discovery and unique numbers.

#include <array>

#include "programs/cli/manual/notes.hpp"

namespace quorate::cli::manual {
namespace {

constexpr auto notes_on_coordination = std::to_array<Note>({
    {"lock", R"(
`COMMAND` gets two environment variables. `QUORATE_FENCE` is the fence, a number that rises from holder to holder, and
`QUORATE_LOCK` is the path of the holder's znode. The lock works with Quorate and with ZooKeeper 3.6 or later, and can
be shared with Curator and kazoo. See docs/recipes.md.

If the lock is busy, `--try` and `--timeout` exit with 124, and name the holder on standard error:

    quorate lock: /locks/a is held by 'db-2:41' (session 0x100000003, fence 45)

The name is the holder's `--id`, the identifier that a program gave to kazoo, or the address that Curator stores. The
message shows up to three holders and the first 200 bytes of each name, with control characters escaped. If you may not
read the lock's znodes, or the holder has just left, it says that instead.

`--status` prints a line for every holder and waiter, in order of arrival. Its columns are `holds` or `waits`,
`exclusive` or `shared`, the fence and the id. In scripts, add `--json`.

`COMMAND` runs in a process group of its own, which includes the processes that it starts. That group is dead before
anybody else can hold the lock:

- If a connection breaks, a server restarts or the leader is killed, nothing happens, provided that the session is
  resumed within a third of the session timeout.
- If the cluster stops confirming the session, the group gets SIGTERM after half the session timeout and SIGKILL after
  two thirds, counted from the last confirmed request.
- If `quorate` is stopped, for example by SIGSTOP or Ctrl-Z, a separate process named `lock-watchdog` sends the same two
  signals at the same times.
- If `quorate` is killed, the group is killed at once, by the kernel if the watchdog is killed too. The lock is free
  when the session expires.
- If somebody deletes the holder's znode or ends its session, the group is killed at once. Only in this case may the
  next holder have started already.
- If `quorate` gets SIGTERM, SIGINT, SIGHUP or SIGQUIT, it passes the signal to the group, and holds the lock until
  `COMMAND` ends. If it is still waiting for the lock, it exits.
- When `COMMAND` ends, the rest of its group is killed, and the lock is released at once.

Warning: The guarantee does not cover processes that leave the group or that you may not signal (such as those of
`sudo`), a machine that freezes as a whole, or requests that `COMMAND` has already sent. For those, pass `QUORATE_FENCE`
to the resource, and have it refuse lower numbers.

While `COMMAND` runs it has the terminal, so a pager in the same pipeline cannot read the keyboard.
)"},
    {"elect", R"(
Run it with the same path on several machines. One of them becomes the leader and runs `COMMAND`, and the others wait to
take over. It works like `quorate lock`, whose help says when `COMMAND` is killed, and what that guarantee does not
cover.

`--on-gain` is killed like `COMMAND` if the leadership is lost. When `--on-loss` runs, the next leader may have started
already.

The command exits when its leadership ends. To run for election again, start it from a supervisor such as systemd.
)"},
    {"queue take", R"(
It processes one item and exits, so a worker calls it in a loop. `COMMAND` gets the item's name in `QUORATE_ITEM`.

While `COMMAND` runs, the worker holds a claim on the item, which keeps other workers away from it. The claim works like
`quorate lock`, whose help says when `COMMAND` is killed, and what that guarantee does not cover.

If `COMMAND` fails or the worker dies, the item stays in the queue, so every item is processed at least once. By
default, the next worker gets it again at once. With `--retry-delay`, the item waits longer after each failure. After
`--max-attempts`, the next worker moves it to the queue `PATH/failed`, where you can examine it or take it again.

Give all workers of a queue the same options. `--max-retry-delay` must be at least `--retry-delay`. A worker whose
`COMMAND` has failed exits without waiting, because the failure is recorded in the cluster. If only delayed items are
left, the next worker waits until one is due, or exits with 124 if it has `--try`.
)"},
    {"register", R"(
The address is published before `COMMAND` starts, and removed when it ends. If the session expires, `COMMAND` keeps
running, and the address is published again in a new session. `quorate resolve` prints the registered addresses.
)"},
    {"resolve", R"(
It prints each `HOST:PORT`, and fails if there is none. With `--json` it prints an array of
`{address, host, port, id, payload}`.
)"},
    {"id", R"(
The number has 64 bits, and is greater than all earlier ones. The numbers are not consecutive. With `--json` it prints
`{id}` for each.
)"},
});

}  // namespace

std::span<const Note> coordination_notes() {
  return notes_on_coordination;
}

}  // namespace quorate::cli::manual
