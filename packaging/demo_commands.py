"""The command `demo` of the quick starts, which kills and restarts their servers.

The servers are children of the quick start, so the command sends its arguments there, and prints the reply. Run as a program, this file
is that client: demo_commands.py SOCKET WORD...
"""

import contextlib
import pathlib
import shlex
import socket
import sys
from collections.abc import Callable, Mapping

SUCCESS = "Done."


def write_environment(directory: pathlib.Path, fairwayctl: pathlib.Path, control: pathlib.Path, **nodes: pathlib.Path) -> pathlib.Path:
    """Returns a file for the user's shell. It provides fairwayctl, `demo`, and a fairwayctl for the socket of each of `nodes`."""
    commands = {"demo": [sys.executable, "-B", __file__, directory / "demo.sock"],
                **{name: [fairwayctl, "--socket", path] for name, path in nodes.items()}}
    lines = [f'export PATH={shlex.quote(str(fairwayctl.parent))}:"$PATH" FAIRWAY_SOCKET={shlex.quote(str(control))}',
             *(f'{name}() {{ {shlex.join(map(str, words))} "$@"; }}' for name, words in commands.items())]
    (directory / "env").write_text("\n".join(lines) + "\n")
    return directory / "env"


class Reply:
    """The output of a command, which continues if the user has interrupted the client."""

    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection

    def write(self, text: str) -> int:
        with contextlib.suppress(OSError):
            self.connection.sendall(text.encode())
        return len(text)

    def flush(self) -> None:
        pass


def serve(directory: pathlib.Path, commands: Mapping[str, Callable[[], object]], running: Callable[[], bool], hints: str) -> None:
    """Prints the hints, and runs the commands that arrive until `running` is false. Call it from the main thread, as for a Process."""
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(directory / "demo.sock"))
        (directory / "demo.sock").chmod(0o600)
        listener.listen()
        listener.settimeout(0.5)
        print(hints, flush=True)
        while running():
            try:
                connection, _ = listener.accept()
            except TimeoutError:
                continue
            with connection, contextlib.redirect_stdout(Reply(connection)):  # type: ignore[type-var]
                run(commands, connection.recv(1000).decode(errors="replace").strip())


def run(commands: Mapping[str, Callable[[], object]], words: str) -> None:
    if words not in commands:
        print("Usage:", *(f"demo {command}" for command in commands), sep="\n  ")
        return
    try:
        commands[words]()
        print(SUCCESS)
    except Exception as problem:
        print(f"Failed: {problem}")


def request(path: str, *words: str) -> int:
    line = ""
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(path)
            connection.sendall(f"{' '.join(words)}\n".encode())
            for line in connection.makefile():
                print(line, end="", flush=True)
    except OSError as problem:
        print(f"demo: cannot reach the quick start: {problem.strerror}.", file=sys.stderr)
    except KeyboardInterrupt:
        return 130
    return 0 if line.strip() == SUCCESS else 1


if __name__ == "__main__":
    sys.exit(request(*sys.argv[1:]))
