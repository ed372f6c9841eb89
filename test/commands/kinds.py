"""A load, an import, a copy and a move keep TTL znodes and containers, or write nothing (U-308)."""

import json
import subprocess

from harness import cases, protocol, servers, waiting, web
from harness.api import alone, root
from harness.cases import check, same

KINDS = {"ttl": {"ttl_ms": 3_600_000}, "container": {"container": True}}


def dump_of(record):
    znodes = [{"path": "/"}, {"path": "/a"}, {"path": "/z", **record}]
    return json.dumps({"format": "quorate-dump", "version": 1, "znodes": znodes})


def run(options, server, *words, text=None):
    """Returns what a failure has said, or None."""
    done = subprocess.run([options.quorate, *words, "--server", f"127.0.0.1:{server.port}"], input=text,
                          capture_output=True, text=True, timeout=waiting.HANG_SECONDS)
    return done.stderr if done.returncode else None


def post(server, route, **body):
    return root(server).post(f"subtree/{route}", **body).get("message")


def ttls_are_off(options):
    with alone(options, {"extendedTypesEnabled": "true"}) as server:
        same(run(options, server, "load", "/old", text=dump_of(KINDS["ttl"])), None, "a load with TTLs on")
        server.stop()
        server.settings["extendedTypesEnabled"] = "false"
        server.start()
        web.await_status(server.admin_port, "/readyz", 200)
        client, dump = protocol.opened(server.port), dump_of(KINDS["ttl"])
        for said in (run(options, server, "load", "/new", text=dump), run(options, server, "cp", "-r", "/old", "/new"),
                     run(options, server, "mv", "/old", "/new"), post(server, "import", path="/new", dump=dump),
                     post(server, "import", path="/new", dump=dump, dry_run=True),
                     post(server, "copy", path="/old", to="/new"), post(server, "move", path="/old", to="/new")):
            check("/new/z" in str(said) and "extendedTypesEnabled=true" in said, f"the refusal: {said}")
        same((client.exists("/new").error, client.exists("/old/z").error), (-101, 0), "the znodes")
        same(run(options, server, "load", "/old", text=dump), None, "a load whose TTL znode is already there")
        same(run(options, server, "load", "/boxes", text=dump_of(KINDS["container"])), None, "a load of a container")


def another_kind_is_there(options, server, kind):
    client, dump, top = protocol.opened(server.port), dump_of(KINDS[kind]), f"/{kind}"
    client.create(top)
    client.create(top + "/z")
    same(run(options, server, "load", top + "-source", text=dump), None, "a load to a new place")
    for said in (run(options, server, "load", top, text=dump),
                 run(options, server, "load", top, "--overwrite", text=dump),
                 run(options, server, "cp", "-r", "--overwrite", top + "-source", top),
                 post(server, "import", path=top, dump=dump, overwrite=True)):
        check(f"{top}/z exists, and cannot" in str(said), f"the refusal: {said}")
    same(client.exists(top + "/a").error, -101, "the first new znode")
    same(run(options, server, "load", top + "-source", text=dump), None, "the same load again")
    same(run(options, server, "load", top + "-source", text=dump_of({})), None, "a dump that knows no kinds")


def zookeeper_without_ttls(options):
    server = servers.tested(options, {"extendedTypesEnabled": "false"}).start()
    said = run(options, server, "load", "/new", text=dump_of(KINDS["ttl"]))
    check("extendedTypesEnabled=true" in str(said) and protocol.opened(server.port).exists("/new").error, str(said))
    for _ in range(2):
        same(run(options, server, "load", "/new", text=dump_of(KINDS["container"])), None, "a load of a container")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    if options.zookeeper:
        report.run("ZooKeeper without TTLs", zookeeper_without_ttls, options)
    else:
        report.run("TTLs are off", ttls_are_off, options)
        with alone(options, {}) as server:
            for kind in KINDS:
                report.run(f"a persistent znode instead of a {kind}", another_kind_is_there, options, server, kind)
    report.finish()


if __name__ == "__main__":
    main()
