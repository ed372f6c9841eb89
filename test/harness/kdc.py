"""A throw-away MIT Kerberos KDC on the loopback interface. It reads and writes nothing outside its folder."""

import contextlib
import os
import pathlib
import socket
import subprocess

from . import servers, waiting

REALM = "QUORATE.TEST"


def client_config(port, realms=(REALM,)):
    return f"""[libdefaults]
  default_realm = {REALM}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
""" + "".join(f"  {realm} = {{\n    kdc = 127.0.0.1:{port}\n  }}\n" for realm in realms)


def jaas(sections, principal, keytab):
    """The text of JAAS sections that log in with this keytab."""
    return "".join(f'{section} {{ com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true\n'
                   f'  useTicketCache=false keyTab="{keytab}" principal="{principal}"; }};\n' for section in sections)


class Kdc:
    """The process and the databases of `realms`."""

    def __init__(self, folder, port, realms):
        self.folder, self.port, self.realms = folder, port, realms
        self.process = None

    @staticmethod
    def admin(*commands, realm=REALM):
        script = "".join(f"{command}\n" for command in commands)
        subprocess.run(["/usr/sbin/kadmin.local", "-r", realm], input=script.encode(), check=True, capture_output=True)

    def keytab(self, principal):
        """The path of a keytab with this principal, which is created at the first call."""
        name, _, realm = principal.partition("@")
        path = self.folder / f"{name.replace('/', '_')}-{realm or REALM}.keytab"
        if not path.exists():
            self.admin(f"addprinc -randkey {principal}", f"ktadd -k {path} {principal}", realm=realm or REALM)
        return path

    def rotate(self, principal):
        """Replaces the principal's keytab by one that has only a new key."""
        self.admin(f"ktadd -k {self.folder}/rotated {principal}")
        (self.folder / "rotated").replace(self.keytab(principal))

    def start(self):
        command = ["/usr/sbin/krb5kdc", "-n", *(f"-r{realm}" for realm in self.realms)]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0

        waiting.until(listens, 60, "the KDC listens")

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()


@contextlib.contextmanager
def running(folder, principals, trusted=()):
    """`principals` maps the name of a keytab in `folder` to its principal. Meanwhile os.environ names this realm.

    The principals of the realms in `trusted` get tickets for its services too.
    """
    folder = pathlib.Path(folder)
    kdc = Kdc(folder, servers.free_port(), [REALM, *trusted])
    (folder / "krb5.conf").write_text(client_config(kdc.port, kdc.realms))
    (folder / "kdc.conf").write_text(f"""[kdcdefaults]
  kdc_listen = 127.0.0.1:{kdc.port}
  kdc_tcp_listen = 127.0.0.1:{kdc.port}
[logging]
  default = FILE:{folder}/kdc.log
[realms]
""" + "".join(f"""  {realm} = {{
    database_name = {folder}/principals-{realm}
    key_stash_file = {folder}/stash-{realm}
  }}
""" for realm in kdc.realms))
    variables = {"KRB5_CONFIG": f"{folder}/krb5.conf", "KRB5_KDC_PROFILE": f"{folder}/kdc.conf",
                 "KRB5CCNAME": f"FILE:{folder}/tickets", "KRB5RCACHEDIR": str(folder)}
    before = dict(os.environ)
    os.environ.update(variables)
    try:
        for realm in kdc.realms:
            subprocess.run(["/usr/sbin/kdb5_util", "-r", realm, "create", "-s", "-P", "master"],
                           check=True, capture_output=True)
            kdc.admin(*(f"addprinc -pw trust krbtgt/{REALM}@{other}" for other in trusted), realm=realm)
        kdc.admin(*(f"addprinc -randkey {name}\nktadd -k {folder}/{keytab} {name}"
                    for keytab, name in principals.items()))
        kdc.start()
        yield kdc
    finally:
        kdc.stop()
        os.environ.clear()
        os.environ.update(before)
