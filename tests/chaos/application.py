"""The health page of each site's application. It runs in the test; the packet filter silences it when the site has no power."""

import time
from collections.abc import Callable

from lab.network import inside
from lab.web import Request, WebServer

from .network import APPLICATION_PORT, address


def serve(site: str, healthy: Callable[[], bool], passes: list[float], failures: list[tuple[float, str]]) -> None:
    def respond(request: Request) -> None:
        passing = healthy()
        request.reply(200 if passing else 503)
        if passing:
            passes.append(time.time())
        else:
            failures.append((time.time(), site))

    with inside(site):
        WebServer(address(site), APPLICATION_PORT, respond)
