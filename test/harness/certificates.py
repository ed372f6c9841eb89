"""Throw-away certificate authorities, certificates and stores. Keys are on the curve P-256, which is fast."""

import datetime
import hashlib
import ipaddress
import os
import pathlib
import ssl
import struct

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PrivateFormat, pkcs12
from cryptography.x509.oid import NameOID

PASSWORD = "store-Pa55word"
ATTRIBUTES = {"CN": NameOID.COMMON_NAME, "OU": NameOID.ORGANIZATIONAL_UNIT_NAME, "O": NameOID.ORGANIZATION_NAME,
              "C": NameOID.COUNTRY_NAME, "DC": NameOID.DOMAIN_COMPONENT, "emailAddress": NameOID.EMAIL_ADDRESS}


def _name(subject):
    """`subject` is in the certificate's order, as for `openssl req -subj`: "/O=Example/CN=client"."""
    pairs = [part.split("=", 1) for part in subject.split("/")[1:]]
    return x509.Name([x509.NameAttribute(ATTRIBUTES[key], value) for key, value in pairs])


def _alternative_name(host):
    try:
        return x509.IPAddress(ipaddress.ip_address(host))
    except ValueError:
        return x509.DNSName(host)


def _days_from_now(days):
    return datetime.datetime.utcnow() + datetime.timedelta(days=days)


def _builder(subject, issuer, key, days):
    return (x509.CertificateBuilder().subject_name(subject).issuer_name(issuer).public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(_days_from_now(-3)).not_valid_after(_days_from_now(days)))


def _der(tag, content):
    length = bytes([len(content)]) if len(content) < 128 else b"\x82" + struct.pack(">H", len(content))
    return bytes([tag]) + length + content


def _jks(certificates, key=None):
    """A JKS store of a key with its chain, or of trusted certificates."""
    secret = PASSWORD.encode("utf-16-be")

    def sized(form, data):
        return struct.pack(form, len(data)) + data

    encoded = [sized(">H", b"X.509") + sized(">I", each.public_bytes(Encoding.DER)) for each in certificates]
    entries = [(2, each) for each in encoded]
    if key:
        plain = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, serialization.NoEncryption())
        stream = os.urandom(20)
        while len(stream) < 20 + len(plain):
            stream += hashlib.sha1(secret + stream[-20:]).digest()
        octets = stream[:20] + bytes(a ^ b for a, b in zip(plain, stream[20:])) + hashlib.sha1(secret + plain).digest()
        protected = _der(0x30, bytes.fromhex("300e060a2b060104012a021101010500") + _der(4, octets))
        entries = [(1, sized(">I", protected) + struct.pack(">I", len(encoded)) + b"".join(encoded))]
    body = struct.pack(">III", 0xFEEDFEED, 2, len(entries))
    for number, (tag, content) in enumerate(entries):
        body += struct.pack(">I", tag) + sized(">H", b"entry%d" % number) + bytes(8) + content
    return body + hashlib.sha1(secret + b"Mighty Aphrodite" + body).digest()


def _write(path, content):
    path.write_bytes(content)
    return str(path)


class Certificate:
    """A key and its certificate. `key`, `certificate` and `pem` (the key and the chain) are paths of PEM files."""

    def __init__(self, stem, key, chain):
        self._stem, self._key, self._chain = stem, key, chain
        self.serial = chain[0].serial_number
        self.expiry = int(chain[0].not_valid_after.replace(tzinfo=datetime.timezone.utc).timestamp())
        self.key = _write(pathlib.Path(f"{stem}.key"), self._key_pem(serialization.NoEncryption()))
        self.certificate = _write(pathlib.Path(f"{stem}.crt"), chain[0].public_bytes(Encoding.PEM))
        self.pem = self.key_store("pem")

    def _key_pem(self, encryption):
        return self._key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, encryption)

    def key_store(self, kind):
        """Writes a store of the kind "pem", "encrypted.pem", "p12" or "jks", and returns its path."""
        encryption = serialization.BestAvailableEncryption(PASSWORD.encode())
        if kind == "jks":
            content = _jks(self._chain, self._key)
        elif kind == "p12":
            content = pkcs12.serialize_key_and_certificates(b"key", self._key, self._chain[0], self._chain[1:],
                                                            encryption)
        else:
            content = self._key_pem(serialization.NoEncryption() if kind == "pem" else encryption)
            content += b"".join(each.public_bytes(Encoding.PEM) for each in self._chain)
        return _write(pathlib.Path(f"{self._stem}.{kind}"), content)


class Authority:
    """A self-signed authority whose files go to `directory`. `pem` is the path of its certificate."""

    def __init__(self, directory, name="ca"):
        self._directory, self._name = pathlib.Path(directory), name
        self._directory.mkdir(parents=True, exist_ok=True)
        self._key = ec.generate_private_key(ec.SECP256R1())
        subject = _name(f"/CN={name}")
        self._certificate = (_builder(subject, subject, self._key, 365)
                             .add_extension(x509.BasicConstraints(True, None), True).sign(self._key, hashes.SHA256()))
        self.pem = self.trust_store("pem")

    def issue(self, name, hosts=("localhost", "127.0.0.1"), subject=None, expired=False, days=30):
        key = ec.generate_private_key(ec.SECP256R1())
        builder = _builder(_name(subject or f"/CN={name}"), self._certificate.subject, key, -1 if expired else days)
        if hosts:
            builder = builder.add_extension(x509.SubjectAlternativeName([_alternative_name(h) for h in hosts]), False)
        chain = [builder.sign(self._key, hashes.SHA256()), self._certificate]
        return Certificate(self._directory / f"{self._name}-{name}", key, chain)

    def trust_store(self, kind):
        """Writes a store of the kind "pem", "p12" or "jks", and returns its path. Java does not read the "p12" one."""
        if kind == "jks":
            content = _jks([self._certificate])
        elif kind == "p12":
            content = pkcs12.serialize_key_and_certificates(None, None, None, [self._certificate],
                                                            serialization.BestAvailableEncryption(PASSWORD.encode()))
        else:
            content = self._certificate.public_bytes(Encoding.PEM)
        return _write(self._directory / f"{self._name}.{kind}", content)

    def revocation_list(self, revoked, days=30):
        """A list of the given certificates, as PEM text."""
        builder = (x509.CertificateRevocationListBuilder().issuer_name(self._certificate.subject)
                   .last_update(_days_from_now(min(days, 0) - 1)).next_update(_days_from_now(days)))
        for each in revoked:
            builder = builder.add_revoked_certificate(
                x509.RevokedCertificateBuilder().serial_number(each.serial).revocation_date(_days_from_now(-1)).build())
        return builder.sign(self._key, hashes.SHA256()).public_bytes(Encoding.PEM).decode()

    def client_context(self, certificate=None):
        """For Python's ssl module: trusts this authority, and presents `certificate` if there is one."""
        context = ssl.create_default_context(cafile=self.pem)
        if certificate:
            context.load_cert_chain(certificate.pem)
        return context


def settings(prefix, certificate, authority, kind="pem"):
    """ZooKeeper's keys for both stores; `prefix` is "ssl.", "ssl.quorum." or, for a JVM, "zookeeper.ssl."."""
    keys = {"keyStore.location": certificate.key_store(kind), "trustStore.location": authority.trust_store(kind)}
    if kind != "pem":
        keys.update({"keyStore.password": PASSWORD, "trustStore.password": PASSWORD})
    return {prefix + key: value for key, value in keys.items()}
