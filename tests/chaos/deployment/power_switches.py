"""A simulated BMC for each fence agent in the settings of a deployment. One that is not declared as outside dies with its site."""

import pathlib
import re
from collections import Counter

from lab.bmc import Bmc
from lab.world import run

AGENT = re.compile(r"^fence_agent (\w+) \w+ fence_ipmilan /(\S+)( outside)?$", re.M)
IPMI_PORT = 623


class PowerSwitches:
    def __init__(self, folder: pathlib.Path, directory: pathlib.Path, host: str, port: int) -> None:
        """The server at `host` and `port` has the paths /status/SITE, /off/SITE and /on/SITE."""
        def request(path: str) -> str:
            return f"{{ exec 8<>/dev/tcp/{host}/{port} && printf 'POST {path} HTTP/1.0\\r\\n\\r\\n' >&8 && head -n 1 <&8 | grep -q ' 200'; }}"

        self.addresses: list[tuple[str, str, bool]] = []  # the site, the address, and whether it is outside
        self.agents: Counter[str] = Counter()  # by site
        root = folder / "files/name-servers"
        for site, file, outside in (found for settings in root.glob("etc/fairway/*.conf") for found in AGENT.findall(settings.read_text())):
            options = dict(re.findall(r"^(\w+)=(.*)$", (root / file).read_text(), re.M))
            bmc = Bmc(directory / options["ip"], options["ip"], IPMI_PORT, options["password"], request(f"/status/{site}"), request(f"/off/{site}"),
                      request(f"/on/{site}"))
            run("ip", "address", "add", options["ip"], "dev", "lo")
            bmc.start()
            self.agents[site] += 1
            self.addresses.append((site, options["ip"], bool(outside)))

    def set_site(self, site: str, has_power: bool, also_outside: bool = False) -> None:
        """Without power it is silent: a closed port would fail an agent at once. `also_outside`: the provider's switch depends on the site, too."""
        for address, is_outside in ((address, is_outside) for there, address, is_outside in self.addresses if there == site):
            table = "bmc_" + address.replace(".", "_")
            rules = f"table ip {table} {{ chain input {{ type filter hook input priority 0; ip daddr {address} drop; }}; }}"
            run("nft", f"table ip {table}; delete table ip {table}" + ("" if has_power or (is_outside and not also_outside) else f"; {rules}"))
