"""A cluster whose people have nothing but certificates, with the subtree of one team."""

import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import tempfile
import urllib.parse

from . import certificates, keeper, protocol, servers, waiting, web
from .cases import same
from .cluster import Cluster, running

TEAM, SECRET = "/open/team", "withheld"
NO_AUTH = -102


class Secured:
    def __init__(self, options, home, count, settings):
        self.binary, self.home = str(pathlib.Path(options.quorate).resolve()), pathlib.Path(home)
        self.authority, self.people = certificates.Authority(home), {}
        own = self.authority.issue("server")
        self.cluster = Cluster(options, count, {
            **certificates.settings("ssl.", own, self.authority), **keeper.ON, "ssl.quorum.keyStore.location": own.pem,
            "secureClientPortAddress": "127.0.0.1", "admin.portUnification": "true", "admin.wantClientAuth": "true",
            "forceSync": "no", "maxClientCnxns": "0", "maxSessionTimeout": "900000", "audit.enable": "true",
            "extendedTypesEnabled": "true", "reconfigEnabled": "true", "clientLoops": "2",
            "admin.rateLimiterIntervalInMS": "1", **settings})
        for server in self.cluster:
            web.with_admin(server).settings["secureClientPort"] = servers.free_port()
        self.first = self.cluster.members[1]

    def certificate(self, who):
        """ "ann-2" is a second certificate of ann."""
        if who not in self.people:
            self.people[who] = self.authority.issue(who, subject=f"/CN={who.partition('-')[0]}")
        return self.people[who]

    def session(self, who, server=None, **resume):
        """It is up to date. Raises protocol.Closed if the server refuses the certificate."""
        client = protocol.Connection((server or self.first).settings["secureClientPort"], 60)
        context = self.authority.client_context(self.certificate(who))
        client.socket = context.wrap_socket(client.socket, server_hostname="127.0.0.1")
        if client.connect(900_000, **resume).timeout:
            client.call(protocol.OPCODES["sync"], protocol.buffer("/"))
        return client

    def environment(self, who, server=None):
        port = (server or self.first).settings["secureClientPort"]
        return {"PATH": os.environ["PATH"], "EDITOR": "sed -i s/$/x/", "QUORATE_SERVER": f"127.0.0.1:{port}",
                "QUORATE_TLS_CA": str(self.authority.pem), "QUORATE_TLS_KEY": str(self.certificate(who).pem)}

    def run(self, who, *words, server=None, text=""):
        done = subprocess.run([self.binary, *map(str, words)], env=self.environment(who, server), input=text,
                              cwd=self.home, capture_output=True, text=True, timeout=300)
        return done.returncode, done.stdout + done.stderr

    def access(self, *words, code=0, who="boss", server=None):
        found, output = self.run(who, "access", *words, server=server)
        same(found, code, f"access {words}: {output}")
        return output

    def begin_http(self, who, method, target, parameters=None, headers=None, server=None):
        context = self.authority.client_context(who and self.certificate(who))
        link = http.client.HTTPSConnection("127.0.0.1", (server or self.first).admin_port, context=context, timeout=120)
        query = urllib.parse.urlencode(parameters or {}) if method == "GET" else ""
        link.request(method, target + ("?" + query if query else ""), json.dumps(parameters or {}) * (method == "POST"),
                     {"Content-Type": "application/json", **(headers or {})})
        return link

    def http(self, *request, **more):
        """The status and the body. A request that exceeds the port's request rate is repeated."""
        def answer():
            with contextlib.suppress(OSError), contextlib.closing(self.begin_http(*request, **more)) as link:
                response = link.getresponse()
                body = response.read().decode(errors="replace")
                return None if "requests a second" in body else (response.status, body)

        return waiting.until(answer, 20, f"an answer to {request}", every=0.2)


@contextlib.contextmanager
def secured(options, count=3, settings=None):
    """boss is an operator. reader and writer have those grants at TEAM, and the rest of the tree is not guarded."""
    with tempfile.TemporaryDirectory(prefix="quorate-test-access-") as home:
        site = Secured(options, home, count, settings or {})
        with running(site.cluster):
            code, said = site.run("boss", "access", "operator", "x509:CN=boss", "--auth=super:secret")
            same(code, 0, f"the first operator: {said}")
            site.access("grant", "x509:CN=reader", "read", TEAM)
            site.access("grant", "x509:CN=writer", "write", TEAM)
            same(site.run("writer", "create", "-p", f"{TEAM}/{SECRET}", SECRET)[0], 0, "the team's first znode")
            yield site
