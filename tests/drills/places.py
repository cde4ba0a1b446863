"""The places of a drill, each a machine of lab/network.py: one for each datacenter, one for clients and one for Fairway.

All addresses are 10.77.0.HOST. The drill itself is the router, and reaches every place that is not lost.

    with country.place("east"):
        Nginx(country, ...).start()     # whatever is started or connected here is in that namespace
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, Process, wait_until  # noqa: E402, F401
from lab.network import DROP, Network, disconnect, inside, partition, runs_on  # noqa: E402

NETWORK = "10.77.0"


class Place(inside):
    """As a context it is where this thread starts and connects things."""

    def __init__(self, country, name, hosts):
        super().__init__(name)
        self.country, self.name = country, name
        country.router.add(name, *map(country.address, hosts))

    def lose(self):
        """The whole datacenter is gone: its line is dead, and then its programs are. Nobody refuses anything."""
        self.country.router.filter(f"{self.name} is lost", disconnect([self.name]))
        for process in self.programs():
            process.kill()

    def programs(self):
        return [process for process in self.country.running() if runs_on(self.name, process.pid)]

    def reconnect(self):
        self.country.router.filter(f"{self.name} is lost", [])

    def cut(self, *others, action=DROP, ports=()):
        """Partitions it from other places, or from some of their ports, until heal() or the next cut()."""
        self.country.router.filter(f"{self.name} is cut", partition([self.name], [other.name for other in others], action, ports))

    def heal(self):
        self.cut()


class Country(Lab):
    """A lab whose addresses lie in places."""

    network = f"{NETWORK}.0/24"

    def __init__(self, **places):
        super().__init__(prefix="fairway-drill.")
        self.router = Network(self.address(1))
        self.places = {name: Place(self, name, hosts) for name, hosts in places.items()}

    def place(self, name):
        return self.places[name]

    def address(self, host):
        return f"{NETWORK}.{host}"

    def free_port(self, *addresses):
        """Any: nobody else is in these namespaces."""
        self._port = getattr(self, "_port", 20000) + 1
        return self._port
