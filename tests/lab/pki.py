"""Makes the tests' certificates with openssl. Each is written as NAME.pem and NAME.key into the directory `pki`."""

from __future__ import annotations

import pathlib
import ssl
import subprocess

EC = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
ED25519 = ["-newkey", "ed25519", "-nodes"]


def openssl(*arguments: object) -> None:
    subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True)


def issue(pki: pathlib.Path, name: str, *extensions: str, subject: str = "", by: str | None = "ca", days: int = 90,
          key: list[str] = EC, serial: int | None = None) -> None:
    """`subject` is a distinguished name, by default /CN=NAME. With `by=None` the certificate is self-signed."""
    request = ["req", *key, "-subj", subject or f"/CN={name}", *(word for e in extensions for word in ("-addext", e)),
               "-keyout", pki / f"{name}.key"]
    result = ["-days", days, *(() if serial is None else ("-set_serial", serial)), "-out", pki / f"{name}.pem"]
    if by is None:
        openssl(*request, "-x509", *result)
        return
    openssl(*request, "-out", pki / f"{name}.csr")
    openssl("x509", "-req", "-in", pki / f"{name}.csr", "-CA", pki / f"{by}.pem", "-CAkey", pki / f"{by}.key",
            "-copy_extensions", "copy", *result)


def authority(pki: pathlib.Path, name: str = "ca") -> None:
    issue(pki, name, "keyUsage=critical,keyCertSign,cRLSign", by=None)


def certificate(pki: pathlib.Path, name: str, days: int = 90, by: str = "ca", address: str | None = None) -> None:
    """A certificate with `name` as its DNS name."""
    issue(pki, name, f"subjectAltName=DNS:{name}" + (f",IP:{address}" if address else ""), by=by, days=days)


def server_context(pki: pathlib.Path, name: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pki / f"{name}.pem", pki / f"{name}.key")
    return context
