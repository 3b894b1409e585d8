"""An MIT KDC on loopback with its files in one folder, and a GSSAPI client for the raw connection."""
import ctypes
import os

from .processes import Process, free_port, run

REALM = "MOLDAU.TEST"
SERVICE = f"kafka/localhost@{REALM}"


class Kdc:
    def __init__(self, folder, principals):
        folder.mkdir(parents=True, exist_ok=True)
        self.folder, self.config = folder, folder / "krb5.conf"
        port = free_port()
        self.config.write_text(f"""[libdefaults]
default_realm = {REALM}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
[realms]
{REALM} = {{
  kdc = 127.0.0.1:{port}
  database_name = {folder}/principals
  key_stash_file = {folder}/stash
  kdc_listen = 127.0.0.1:{port}
  kdc_tcp_listen = 127.0.0.1:{port}
}}
""")
        self.variables = {"KRB5_CONFIG": str(self.config), "KRB5_KDC_PROFILE": str(self.config), "KRB5RCACHEDIR": str(folder),
                          "KRB5CCNAME": f"FILE:{folder}/tickets"}
        environment = {**os.environ, **self.variables}
        run(["/usr/sbin/kdb5_util", "create", "-s", "-P", "master"], env=environment, check=True)
        script = "".join(f"addprinc -randkey {name}\nktadd -k {self.keytab(name)} {name}\n" for name in principals)
        run(["/usr/sbin/kadmin.local", "-p", "admin"], input=script.encode(), env=environment, check=True)
        self._process = Process(["/usr/sbin/krb5kdc", "-n"], folder / "kdc.log", env=environment)
        self._process.wait_for_line("starting", 30)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._process.kill9()

    def keytab(self, principal):
        return self.folder / (principal.split("@")[0].replace("/", "_") + ".keytab")

    def jaas_options(self, principal):
        return {"useKeyTab": "true", "storeKey": "true", "keyTab": self.keytab(principal), "principal": principal}

    def environment(self):
        """Of a node or a command. As for Apache Kafka, a JVM option names the configuration."""
        return {**os.environ, "KRB5RCACHEDIR": str(self.folder), "KAFKA_OPTS": f"-Djava.security.krb5.conf={self.config}"}

    def client_environment(self, principal):
        """In which MIT Kerberos gets tickets for this principal by itself."""
        keytab = self.keytab(principal)
        return {**os.environ, **self.variables, "KRB5_CLIENT_KTNAME": str(keytab), "KRB5CCNAME": f"FILE:{keytab}.tickets"}


class _Buffer(ctypes.Structure):
    _fields_ = (("length", ctypes.c_size_t), ("value", ctypes.c_void_p))


class GssapiClient:
    """Uses the credentials of this process's environment."""

    def __init__(self, service=SERVICE):
        self._library = ctypes.CDLL("libgssapi_krb5.so.2")
        self._context, self._server = ctypes.c_void_p(), ctypes.c_void_p()
        name_type = ctypes.c_void_p.in_dll(self._library, "GSS_KRB5_NT_PRINCIPAL_NAME")
        self._call("gss_import_name", self._input(service.encode()), name_type, ctypes.byref(self._server))

    def _call(self, name, *arguments):
        minor = ctypes.c_uint32()
        major = getattr(self._library, name)(ctypes.byref(minor), *arguments)
        assert major >> 16 == 0, f"{name}: {major:#x}, {minor.value}"

    def _input(self, data):
        self._kept = ctypes.create_string_buffer(data)
        return ctypes.byref(_Buffer(len(data), ctypes.addressof(self._kept)))

    def initiate(self, challenge=b""):
        out, mutual = _Buffer(), 2
        self._call("gss_init_sec_context", None, ctypes.byref(self._context), self._server, None, mutual, 0, None,
                   self._input(challenge), None, ctypes.byref(out), None, None)
        return ctypes.string_at(out.value, out.length)

    def wrap(self, data):
        out = _Buffer()
        self._call("gss_wrap", self._context, 0, 0, self._input(data), None, ctypes.byref(out))
        return ctypes.string_at(out.value, out.length)
