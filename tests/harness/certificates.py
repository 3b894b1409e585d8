"""Certificate authorities and certificates that a case makes for itself, with the openssl program."""
import dataclasses
import pathlib
import ssl
import time

from .processes import run

LOOPBACK = "DNS:localhost,IP:127.0.0.1"
EC, RSA = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256"), ("rsa:2048",)
CONFIGURATION = """\
[req]
distinguished_name = names
string_mask = utf8only
[names]
[ca]
default_ca = own
[own]
database = index
certificate = ca.pem
private_key = ca.key
default_md = sha256
default_crl_days = 30
serial = serial
policy = any_name
[any_name]
commonName = supplied
"""


def openssl(folder, *arguments):
    return run(["openssl", *arguments], cwd=folder, check=True).stdout


@dataclasses.dataclass
class Identity:
    key: pathlib.Path
    certificate: pathlib.Path
    pem: pathlib.Path  # the key and the certificate: a PEM key store

    def key_store(self, prefix=""):
        return {f"{prefix}ssl.keystore.type": "PEM", f"{prefix}ssl.keystore.location": str(self.pem)}

    def pkcs12(self, password, *options):
        path = self.pem.with_suffix(".p12")
        openssl(path.parent, "pkcs12", "-export", "-in", self.pem, "-out", path, "-passout", f"pass:{password}", *options)
        return path


class Authority:
    def __init__(self, folder, name="Test CA", parent=None):
        self.parent = parent
        self.folder = pathlib.Path(folder).resolve()
        self.folder.mkdir(parents=True, exist_ok=True)
        self.certificate = self.folder / "ca.pem"
        (self.folder / "openssl.cnf").write_text(CONFIGURATION)
        (self.folder / "index").touch()
        openssl(self.folder, "req", "-config", "openssl.cnf", "-x509", "-newkey", *EC, "-nodes", "-keyout", "ca.key", "-out", "ca.pem",
                "-subj", f"/CN={name}", "-days", "30", "-addext", "basicConstraints=critical,CA:true", "-addext", "keyUsage=keyCertSign,cRLSign",
                *(("-CA", parent.certificate, "-CAkey", parent.folder / "ca.key") if parent else ()))

    def issue(self, name, subject=None, hosts=LOOPBACK, usage="serverAuth,clientAuth", days=30, key=EC, self_signed=False):
        """With days=-1, the certificate has expired."""
        made = Identity(self.folder / f"{name}.key", self.folder / f"{name}.crt", self.folder / f"{name}.pem")
        openssl(self.folder, "req", "-config", "openssl.cnf", "-new", "-newkey", *key, "-nodes", "-keyout", made.key, "-out", "request", "-utf8",
                "-subj", subject or f"/CN={name}", "-addext", f"subjectAltName={hosts}", "-addext", f"extendedKeyUsage={usage}")
        signer = ("-signkey", made.key) if self_signed else ("-CA", "ca.pem", "-CAkey", "ca.key")
        openssl(self.folder, "x509", "-req", "-in", "request", *signer, "-days", str(days), "-copy_extensions", "copy", "-out", made.certificate)
        made.pem.write_text(made.key.read_text() + made.certificate.read_text() + (self.certificate.read_text() if self.parent else ""))
        return made

    def issue_expiring(self, name, seconds, valid_in=0):
        made = self.issue(name)
        openssl(self.folder, "ca", "-config", "openssl.cnf", "-batch", "-notext", "-preserveDN", "-rand_serial", "-outdir", ".", "-in", "request",
                "-startdate", time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + valid_in)),
                "-enddate", time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + seconds)), "-out", made.certificate)
        made.pem.write_text(made.key.read_text() + made.certificate.read_text())
        return made

    def revoke(self, identity):
        """The authority's revocation list, as PEM."""
        openssl(self.folder, "ca", "-config", "openssl.cnf", "-revoke", identity.certificate)
        return openssl(self.folder, "ca", "-config", "openssl.cnf", "-gencrl")

    def trust_store(self, prefix=""):
        return {f"{prefix}ssl.truststore.type": "PEM", f"{prefix}ssl.truststore.location": str(self.certificate)}

    def client(self, identity=None):
        """For Connection(tls=...): it trusts this authority, and shows `identity`."""
        context = ssl.create_default_context(cafile=self.certificate)
        if identity:
            context.load_cert_chain(identity.pem)
        return context


def write_properties(path, properties):
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
    return path
