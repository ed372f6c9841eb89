"""A throw-away MIT Kerberos KDC on the loopback interface. It reads and writes nothing outside its folder."""

import contextlib
import os
import pathlib
import socket
import subprocess

from . import servers, waiting

REALM = "QUORATE.TEST"


def client_config(port):
    return f"""[libdefaults]
  default_realm = {REALM}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
  {REALM} = {{
    kdc = 127.0.0.1:{port}
  }}
"""


@contextlib.contextmanager
def running(folder, principals):
    """`principals` maps the name of a keytab in `folder` to its principal. Meanwhile os.environ names this realm."""
    folder = pathlib.Path(folder)
    port = servers.free_port()
    (folder / "krb5.conf").write_text(client_config(port))
    (folder / "kdc.conf").write_text(f"""[kdcdefaults]
  kdc_listen = 127.0.0.1:{port}
  kdc_tcp_listen = 127.0.0.1:{port}
[realms]
  {REALM} = {{
    database_name = {folder}/principals
    key_stash_file = {folder}/stash
  }}
[logging]
  default = FILE:{folder}/kdc.log
""")
    variables = {"KRB5_CONFIG": f"{folder}/krb5.conf", "KRB5_KDC_PROFILE": f"{folder}/kdc.conf",
                 "KRB5CCNAME": f"FILE:{folder}/tickets", "KRB5RCACHEDIR": str(folder)}
    before = dict(os.environ)
    os.environ.update(variables)
    script = "".join(f"addprinc -randkey {name}\nktadd -k {folder}/{keytab} {name}\n"
                     for keytab, name in principals.items())
    subprocess.run(["/usr/sbin/kdb5_util", "create", "-s", "-P", "master"], check=True, capture_output=True)
    subprocess.run(["/usr/sbin/kadmin.local"], input=script.encode(), check=True, capture_output=True)
    process = subprocess.Popen(["/usr/sbin/krb5kdc", "-n"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    try:
        waiting.until(listens, 60, "the KDC listens")
        yield
    finally:
        process.kill()
        process.wait()
        os.environ.clear()
        os.environ.update(before)
