"""Network namespaces, one a node, on a bridge: so that a node can be cut off from another, in one direction or in both. Needs root."""
import functools
import itertools
import os
import subprocess

from .claims import claim

NETS = [f"10.77.{n}" for n in range(1, 200)]
_numbers = itertools.count()
CLIENT = 254  # the number of this machine, as a receiver


def _ip(*words, check=True):
    return _run("ip", *words, check=check)[0]


def _run(*words, check=True):
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True)
    if check and done.returncode:
        raise RuntimeError(f"{' '.join(map(str, words))}: {done.stderr.strip()} (this case makes network namespaces: it needs root)")
    return done.returncode == 0, done.stdout


def _free_net():
    """Several runs may be under way on one machine: each has addresses of its own. Returns them and the claim on them."""
    taken = _run("ip", "-o", "-4", "addr")[1]
    return next((net, holder) for net in NETS if f" {net}." not in taken and (holder := claim(net)))


@functools.cache
def _keep_local(net):
    """A client may outlive its network. Until this process has ended, its packets must not take the default route."""
    route = ["unreachable", f"{net}.0/24", "metric", str(os.getpid())]
    _ip("route", "replace", *route)
    return subprocess.Popen(["sh", "-c", 'read line; ip route del "$@"', "sh", *route], stdin=os.pipe()[0],
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)


@functools.cache
def why_not():
    """Why no network can be made here; None: one can."""
    try:
        Network(1).close()
    except (RuntimeError, FileNotFoundError) as e:
        return str(e)
    return None


class Network:
    """Node n has the address 10.77.x.n; this process is at .254. End it with close()."""

    def __init__(self, nodes):
        tag = f"{os.getpid() % 100000}x{next(_numbers)}"
        self.bridge = f"mb{tag}"[:15]
        self.spaces = {n: f"m{tag}n{n}" for n in range(1, nodes + 1)}
        self.links = {n: f"mv{tag}{n}"[:15] for n in self.spaces}
        self.net, self._claim = _free_net()
        try:
            _keep_local(self.net)
            _ip("link", "add", self.bridge, "type", "bridge")
            _ip("addr", "add", f"{self.net}.{CLIENT}/24", "dev", self.bridge)
            _ip("link", "set", self.bridge, "up")
            for n, space in self.spaces.items():
                _ip("netns", "add", space)
                link = self.links[n]
                _ip("link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", space)
                _ip("link", "set", link, "master", self.bridge)
                _ip("link", "set", link, "up")
                self._in(n, "addr", "add", f"{self.address(n)}/24", "dev", "eth0")
                self._in(n, "link", "set", "eth0", "up")
                self._in(n, "link", "set", "lo", "up")
        except RuntimeError:
            self.close()
            raise

    def address(self, node):
        return f"{self.net}.{node}"

    def command(self, node, command):
        """The command, run where the node is."""
        return ["ip", "netns", "exec", self.spaces[node], *command]

    def _in(self, node, *words, check=True):
        return _ip("-n", self.spaces[node], *words, check=check)

    def cut(self, sender, receiver):
        """Nothing that the one sends reaches the other any more; what the other sends still does."""
        self._in(sender, "route", "replace", "blackhole", f"{self.address(receiver)}/32")

    def cut_both(self, one, other):
        self.cut(one, other)
        self.cut(other, one)

    def slow(self, node, kilobytes):
        """What is sent to the node comes at so many KB a second."""
        _run("tc", "qdisc", "replace", "dev", self.links[node], "root", "tbf", "rate", f"{8 * kilobytes}kbit", "burst",
             f"{max(kilobytes // 10, 2)}kb", "latency", "300ms")

    def heal(self):
        for sender, receiver in itertools.product(self.spaces, [*self.spaces, CLIENT]):
            self._in(sender, "route", "del", "blackhole", f"{self.address(receiver)}/32", check=False)
        for link in self.links.values():
            _run("tc", "qdisc", "del", "dev", link, "root", check=False)

    def close(self):
        for space in self.spaces.values():
            _ip("netns", "del", space, check=False)
        _ip("link", "del", self.bridge, check=False)
        self._claim.close()
