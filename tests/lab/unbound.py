"""unbound as the resolver that clients ask: it asks Fairway for the zone, caches by TTL and validates nothing."""

from .fairwayd import Fairwayd
from .resolver import Resolver
from .world import Lab

SETTINGS = """
  module-config: "iterator"
  target-fetch-policy: "0 0 0 0 0"
stub-zone:
  name: "{zone}"
  stub-addr: {address}@{port}
"""


class Unbound(Resolver):
    def __init__(self, lab: Lab, fairway: Fairwayd, zone: str) -> None:
        super().__init__(lab, "unbound", lab.address(60), SETTINGS.format(zone=zone, address=fairway.dns[0], port=fairway.dns[1]), zone)
