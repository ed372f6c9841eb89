"""A remote caller without a login finds no planted secret, through any route, command, four-letter word or metric.

The lists come from the server's OpenAPI document, its page of admin commands, the binary's help and the table of words,
so a new entry is swept without a change here. Each sweep is repeated as a caller who may see the secrets, and must find
them then.
"""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import urllib.parse

from harness import api, cases, help_texts, protocol, runner, servers, waiting, web
from harness.cases import check, same

LOCAL, REMOTE = "127.0.0.1", "10.89.0.1"  # Both exist only in the test's own network namespace.
OPEN = {"hush-open-value", "hush-open-name"}  # The client port shows these to anybody, as ZooKeeper does.
HIDDEN = {"hush-protected", "hush-overwritten", "hush-deleted", "hush-hidden-name"}
FORWARDED = {"X-Forwarded-For": "192.0.2.7"}
WORD_TABLE = pathlib.Path(__file__).resolve().parents[2] / "src/zookeeper/admin/four_letter_words.cpp"
EPHEMERAL, RAISE_COUNTER = 1, 7002
numbers = itertools.count()


def secrets_in(text):
    return {each for each in OPEN | HIDDEN if each in text or each.encode().hex() in text}


class Plant:
    """A new subtree with every secret. The names of its `paths` are no secret, so a request can name them."""

    def __init__(self, server):
        self.root = root = f"/app{next(numbers)}"
        self.owner = owner = protocol.opened(server.port, 40000)
        owner.auth("digest", "ann:pw")
        private = [api.digest_entry("ann:pw")]
        values = {"open": "hush-open-value", "protected": "hush-protected", "overwritten": "hush-overwritten",
                  "deleted": "hush-deleted"}
        self.paths = [root, *(f"{root}/{name}" for name in (*values, "vault"))]
        api.create(owner, root)
        self.first_zxid = owner.exists(root).zxid
        for name, value in values.items():
            api.create(owner, f"{root}/{name}", value.encode())
        api.create(owner, f"{root}/vault", acl=private)
        for lock in (f"{root}/hush-open-name", f"{root}/vault/hush-hidden-name"):
            api.create(owner, lock)
            api.create(owner, f"{lock}/x__lock__0000000000", flags=EPHEMERAL)
            same(owner.call(RAISE_COUNTER, protocol.path_and_number(lock, 2 * 10**9)).error, 0, "raising a counter")
            owner.get(lock, watch=True)
        self.zxid = owner.exists(root).zxid  # Every value is still there, and open.
        protect = protocol.set_acl_body(f"{root}/protected", private)
        same([owner.call(protocol.OPCODES["setACL"], protect).error, owner.set(f"{root}/overwritten", b"new").error,
              owner.delete(f"{root}/deleted").error], [0, 0, 0], "hiding the values")


@contextlib.contextmanager
def published(options, settings=None):
    server = web.with_admin(servers.tested(options, {"forceSync": "no", "clientPortAddress": "0.0.0.0",
                                                     "admin.serverAddress": "0.0.0.0"}))
    del server.settings["4lw.commands.whitelist"]
    server.metrics_port = servers.free_port()
    server.settings.update({"metricsProvider.httpPort": server.metrics_port, **(settings or {})})
    try:
        web.await_status(server.start().admin_port, "/readyz", 200)
        yield server
    finally:
        server.destroy()


def ask(host, port, target, headers=None, body=None):
    """The status and the body. A request that exceeds the port's request rate is repeated."""
    def answer():
        link = http.client.HTTPConnection(host, port, timeout=60)
        with contextlib.closing(link), contextlib.suppress(ConnectionError):
            link.request("GET" if body is None else "POST", target, body,
                         {"Content-Type": "application/json", **(headers or {})})
            response = link.getresponse()
            text = response.read().decode(errors="replace")
            return None if "requests a second" in text else (response.status, text)

    return waiting.until(answer, 60, f"an answer to {target}", every=0.2)


def api_requests(server, plant):
    """Yields the route, the target and the body of requests for every operation of the OpenAPI document."""
    required = {"text": "hush", "id": hex(plant.owner.session.id), "to": plant.zxid, "identity": "digest:ann"}
    widening = {"recursive": "true", "data": "true", "closed": "true", "zxid": plant.first_zxid}
    for route, methods in json.loads(web.get(server.admin_port, "/api/v1/openapi.json").body)["paths"].items():
        if "post" in methods:
            yield route, route, json.dumps({"path": plant.root})
        if "get" in methods:
            takes = {each["name"]: each.get("required") for each in methods["get"].get("parameters", [])}
            given = {name: required[name] for name in takes if takes[name] and name != "path"}
            for path, more in itertools.product(plant.paths if "path" in takes else [None], ({}, widening)):
                query = {name: value for name, value in {"path": path, **given, **more}.items() if name in takes}
                yield route, f"{route}?{urllib.parse.urlencode(query)}", None


def sweep_http(server, plant, host, headers):
    """The secrets that each route shows. A caller with a login sends nothing that changes the server."""
    found, has_login = {}, "Authorization" in headers

    def look(name, port, target, body=None, sent=headers):
        status, text = ask(host, port, target, sent, body)
        if secrets := secrets_in(text):
            found.setdefault(name, set()).update(secrets)
        return status, text

    for route, target, body in api_requests(server, plant):
        if body is None:
            status, text = look(route, server.admin_port, target)
            check(status != 400, f"the sweep does not know how to ask {target}: {text}")
        elif not has_login:
            status, text = look(route, server.admin_port, target, body)
            check(status == 401 or route in ("/api/v1/login", "/api/v1/logout"), f"POST {route}: {status} {text}")
    commands = re.findall(r'href="(/commands/\w+)"', ask(host, server.admin_port, "/commands")[1])
    check("/commands/monitor" in commands, f"the list of admin commands is {commands}")
    for command in commands:
        look(command, server.admin_port, command)
        if not has_login:
            look(command, server.admin_port, command, "{}")
    for port, page in itertools.product((server.admin_port, server.metrics_port),
                                        ("/metrics", "/livez?verbose", "/readyz?verbose", "/startupz?verbose")):
        same(look(page, port, page)[0], 200, f"the status of {page}")
    look("/", server.admin_port, "/")
    return found


def all_of(found):
    return set().union(*found.values())


def routes(options):
    with published(options) as server:
        plant = Plant(server)
        for host, headers in ((REMOTE, {}), (REMOTE, {"X-Forwarded-For": LOCAL}), (LOCAL, FORWARDED),
                              (LOCAL, {"Host": "192.0.2.1:18080"})):
            same(sweep_http(server, plant, host, headers), {}, f"what {host} finds with {headers}")
        local = sweep_http(server, plant, LOCAL, {})
        check(OPEN <= all_of(local) and "/metrics" in local, f"a local caller finds only {local}")
        found = sweep_http(server, plant, REMOTE, web.SUPER)
        same(all_of(found), OPEN | HIDDEN, "what the super user finds")
        return f"{len(found)} routes show the super user a secret"


def anonymous_reads(options):
    with published(options, {"admin.anonymousReads": "true"}) as server:
        found = sweep_http(server, Plant(server), REMOTE, {})
        for command in ("dump", "watches", "watches_by_path"):  # As in ZooKeeper, they list the paths of all clients.
            same(found.pop(f"/commands/{command}"), {"hush-open-name", "hush-hidden-name"}, command)
        same(all_of(found), OPEN, f"what a stranger finds in {found}")


def logins(options):
    with published(options) as server:
        plant = Plant(server)
        target = f"/api/v1/znode?path={plant.root}/open"
        status, text = ask(REMOTE, server.admin_port, target)
        check(status == 401 and "Log in as" in text and "admin.anonymousReads" in text, f"the refusal: {status} {text}")
        same(json.loads(ask(REMOTE, server.admin_port, "/api/v1/login")[1])["may_read"], False, "may_read")
        for made_up in ("digest made:up", "digest ann:wrong", "Basic bWFkZTp1cA==", "Bearer 00", "x509", "ip"):
            same(ask(REMOTE, server.admin_port, target, {"Authorization": made_up})[0], 401, f"a read with {made_up}")
        for host, headers in ((REMOTE, {}), (LOCAL, FORWARDED),
                              (LOCAL, {"Host": "192.0.2.1:18080"})):
            status, text = ask(host, server.admin_port, target, {"Authorization": "digest ann:pw", **headers})
            same((status, secrets_in(text)), (200, {"hush-open-value"}), f"a read by a known user at {host}")
        for page in ("/commands/monitor", "/commands/connections", "/api/v1/cluster", "/api/v1/leader/changes"):
            same(ask(REMOTE, server.admin_port, page)[0], 200, f"the status of {page}")
        locks = [options.quorate, "locks", "--admin", f"{REMOTE}:{server.admin_port}"]
        done = subprocess.run(locks, capture_output=True, text=True, timeout=60)
        check(done.returncode == 1 and "Use --auth" in done.stderr, f"locks without a login: {done}")
        done = subprocess.run([*locks, "--auth", "ann:pw"], capture_output=True, text=True, timeout=60)
        check("hush-open-name" in done.stdout, f"locks with a login: {done}")


def local_doctor(options):
    """The server line has an address that is not loopback, and the doctor must not ask there."""
    line = f"{REMOTE}:{servers.free_port()}:{servers.free_port()}"
    with published(options, {"server.1": line, "myid": "1", "standaloneEnabled": "false"}) as server:
        done = subprocess.run([options.quorate, "doctor", "--config", server.config_path], capture_output=True,
                              text=True, timeout=60)
        check("unprotected_port" in done.stdout and "login" not in done.stderr, f"the doctor on its own host: {done}")


def command_lines(text, plant):
    """The ways to call the command with this help: plainly, and with the options that show more."""
    usage = re.search(r"^Usage: quorate (.*) \[OPTIONS\](.*)", text, re.MULTILINE)
    name, positionals = usage[1], usage[2].lower().split()
    samples = {"data": "x", "destination": f"{plant.root}-new", "address": "host:1", "file": "backup", "right": "read",
               "identity": "sasl:bob", "[identity]": "sasl:bob", "[from]": plant.zxid, "line": f"server.2={LOCAL}:1:2",
               "id": hex(plant.owner.session.id) if "session" in name else "2"}
    child = ["--", "true"] if "[command...]" in positionals else []
    needed = {"undo": ["--to", plant.zxid, "--force", "--yes"], "watch": ["--data", "--from", plant.first_zxid],
              "bench": ["--seconds", "1"], "limit set": ["--subtree", plant.root, "--requests", "1000"],
              "limit remove": ["--subtree", plant.root]}.get(name, [])
    widening = [["--recursive"], ["--json"], ["--at", plant.zxid], ["--since", plant.first_zxid]]
    offered = [each for each in widening if re.search(rf"^  (\S+,)?{each[0]}\b", text, re.MULTILINE)]
    has_path = {"path", "[path]"} & set(positionals)
    for flags in ([], *([each] for each in offered), *([offered] if len(offered) > 1 else [])):
        # A command that takes --at only reads, and may show just one znode.
        for path in plant.paths if has_path and "  --at " in text else [plant.root]:
            values = {**samples, "path": path, "[path]": path}
            words = [values[each] for each in positionals if each in values or not each.startswith("[")]
            yield name.split(), [*needed, *itertools.chain(*flags), *words, *child]


def run_command(options, words):
    """All that the command prints or writes into files. One that waits for more is stopped after a while."""
    with tempfile.TemporaryDirectory(prefix="quorate-test-") as home:
        with open(f"{home}/output", "wb") as output, contextlib.suppress(subprocess.TimeoutExpired):
            subprocess.run([os.path.abspath(options.quorate), *map(str, words)], stdin=subprocess.DEVNULL,
                           stdout=output, stderr=output, cwd=home, env={"PATH": os.environ["PATH"], "EDITOR": "cat"},
                           timeout=2 if words[0] == "watch" or words[1] == "take" else 20)
        return "".join(each.read_text(errors="replace") for each in pathlib.Path(home).iterdir())


def sweep_commands(options, server, host, login):
    """The secrets that each command shows, apart from those that the client port shows to anybody."""
    def look(text):
        plant, found = Plant(server), set()  # The command may change its subtree.
        uses_admin_port = re.search(r"--admin\b", text.partition("Connection options")[2].partition("\n\n")[0])
        place = ["--admin", f"{host}:{server.admin_port}"] if uses_admin_port else ["--server", f"{host}:{server.port}"]
        for name, words in command_lines(text, plant):
            said = run_command(options, [*name, *place, *login, *words])
            check(not re.search("is required|not expected", said), f"the sweep cannot call {name}: {said}")
            found |= secrets_in(said) - (set() if uses_admin_port else OPEN)
        return found

    texts = {name: text for name, text in help_texts.help_texts(options)
             if "Connection options" in text and not re.search(r"^Usage: .* SUBCOMMAND$", text, re.MULTILINE)}
    del texts["quorate migrate seal"]  # It needs the files of a ZooKeeper, and the super user.
    check({"quorate get", "quorate top", "quorate members list"} <= set(texts), f"the commands are {list(texts)}")
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        return {name: found for name, found in zip(texts, pool.map(look, texts.values())) if found}


def whole_tree(client, path=""):
    """The names and values that the client can reach."""
    value, children = client.get(path or "/"), client.children(path or "/")
    below = [whole_tree(client, f"{path}/{name}") for name in ([] if children.error else children.body[0])]
    return " ".join([path, "" if value.error else repr(value.body[0]), *below])


def commands(options):
    with published(options) as server:
        same(sweep_commands(options, server, REMOTE, []), {}, "what a stranger finds")
        stranger = protocol.Connection(server.port, host=REMOTE)
        stranger.connect()
        same(secrets_in(whole_tree(stranger)), OPEN, "what the stranger's copies and undos have brought to light")


def commands_of_super_user(options):
    with published(options) as server:
        found = sweep_commands(options, server, REMOTE, ["--auth", "super:secret"])
        for name in ("history", "diff", "dump", "get", "locks", "backup"):
            check(f"quorate {name}" in found, f"{name} shows the super user no secret: {found}")
        same(all_of(found), OPEN | HIDDEN, "what the super user finds")
        return f"{len(found)} commands show the super user a secret"


def four_letter_words(options):
    words = re.findall(r'"(\w{4})"', re.search(r"word_count> names\{(.*?)\}", WORD_TABLE.read_text(), re.DOTALL)[1])
    # As in ZooKeeper, three words show paths to anybody once they are enabled.
    paths = {word: {"hush-open-name", "hush-hidden-name"} for word in ("dump", "wchc", "wchp")}
    for settings, wanted in (({}, {}), ({"4lw.commands.whitelist": "*"}, paths)):
        with published(options, settings) as server, contextlib.closing(Plant(server).owner):
            found = {}
            for word in words:
                with socket.create_connection((REMOTE, server.port), timeout=30) as link:
                    link.sendall(word.encode() + (bytes(8) if word == "stmk" and settings else b""))
                    found[word] = secrets_in(b"".join(iter(lambda: link.recv(65536), b"")).decode())
            same({word: each for word, each in found.items() if each}, wanted, f"what the words show with {settings}")


def main():
    parser = servers.arguments(__doc__)
    parser.add_argument("--inside", action="store_true", help="the network namespace exists already")
    options = parser.parse_args()
    if not options.inside:
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", *runner.this_test(), *sys.argv[1:], "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "addr", "add", REMOTE, "dev", "lo"], check=True)
    report = cases.Report(options.only)
    report.run("routes, admin commands and metrics show a stranger nothing", routes, options)
    report.run("admin.anonymousReads shows only what is open now", anonymous_reads, options)
    report.run("only a known login counts, and the refusal names the way on", logins, options)
    report.run("the doctor needs no login on a server's own host", local_doctor, options)
    report.run("commands show a stranger nothing", commands, options)
    report.run("the same commands show the super user everything", commands_of_super_user, options)
    report.run("four-letter words show what ZooKeeper's show", four_letter_words, options)
    report.finish()


if __name__ == "__main__":
    main()
