"""The health page of each site's application. It runs in the test; the packet filter silences it when the site has no power."""

import time
from collections.abc import Callable

from lab.web import Request, WebServer

from .network import address, inside

PORT = 8080


def serve(site: str, healthy: Callable[[], bool], passes: list[float], failures: list[float]) -> None:
    def respond(request: Request) -> None:
        passing = healthy()
        request.reply(200 if passing else 503)
        (passes if passing else failures).append(time.time())

    with inside(site):
        WebServer(address(site), PORT, respond)
