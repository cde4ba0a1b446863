"""The sites of the services with a database of their own in the recorded configurations, from 822f8e9 (0.3.0) on."""

import functools
import pathlib

from compat_world import EAST, WEST
from lab.web import Request, WebServer

VOLUME, RESTORED, WARM, HALTED, LOCKED = (f"{name}.gtm.example.com" for name in ("volume", "restored", "warm", "halted", "locked"))


class Standbys:
    """East has lost `volume` and `restored`. West has promoted `volume`, and runs the application of neither.

    From 6220e0f (0.4.0) on, `halted` and `lost` have failed over to west, and east has rejoined only `lost`. The database of `locked` in
    east was down, and refuses the login as it did before that.

    In 91f03ac (0.5.0), `lost` has been promoted in west by a hook that then failed. In later releases that is `partial`.

    The roles are in files, which config/standby.sh changes.
    """

    def __init__(self, home: pathlib.Path) -> None:
        self.home = home
        self.running: set[tuple[str, str]] = set()  # the service and the site of each application that has started
        self.set_roles("volume", east="fenced", west="primary")
        self.set_roles("restored", east="fenced", west="standby")
        self.set_roles("halted", east="fenced", west="primary")
        self.set_roles("lost", east="standby", west="primary")
        self.set_roles("partial", east="standby", west="primary")
        self.locked_status: int | None = 401  # of the database in east; None closes the connection
        for name in ("findings", "refused-preflight.fails", "volume-rejoin.fails"):
            (home / name).touch()
        for site, address in (("east", EAST), ("west", WEST)):
            for port in range(8081, 8088):
                WebServer(address, port, functools.partial(self.respond, site), keep_alive=True)

    def set_roles(self, name: str, **roles: str) -> None:
        for site, role in roles.items():
            (self.home / f"{name}-{site}.role").write_text(role)

    def role(self, name: str, site: str) -> str:
        return (self.home / f"{name}-{site}.role").read_text().strip()

    def respond(self, site: str, request: Request) -> None:
        name = request.path[1:]
        if name == "application":
            request.reply(200 if (request.headers["Host"].partition(":")[0], site) in self.running else 503, {})
        elif name == "warm":
            request.reply(200, {"role": "primary", "system": "s2", "position": 4096} if site == "east" else {"role": "standby", "system": "s2", "lag": 0.5})
        elif name == "locked":
            if status := self.locked_status if site == "east" else 200:
                request.reply(status, {})
            request.close_connection = True
        elif name == "dump":
            request.reply(200, {"lag": 7200})
        else:
            role = self.role(name, site)
            request.reply(503 if role == "fenced" else 200, {"primary": {"role": role}, "standby": {"role": role, "lag": 40}}.get(role, {}))
