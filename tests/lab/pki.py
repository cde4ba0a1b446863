"""Throw-away certificates by openssl: an authority, and nodes with their name as a DNS name. `pki` is their directory."""

import subprocess

EC = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]


def openssl(*arguments):
    subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True)


def authority(pki, name="ca"):
    openssl("req", "-x509", *EC, "-days", 90, "-subj", f"/CN={name}", "-keyout", pki / f"{name}.key", "-out", pki / f"{name}.pem")


def certificate(pki, name, days=90, by="ca", address=None):
    names = f"DNS:{name}" + (f",IP:{address}" if address else "")
    openssl("req", *EC, "-subj", f"/CN={name}", "-addext", f"subjectAltName={names}", "-keyout", pki / f"{name}.key",
            "-out", pki / f"{name}.csr")
    openssl("x509", "-req", "-in", pki / f"{name}.csr", "-CA", pki / f"{by}.pem", "-CAkey", pki / f"{by}.key", "-days", days,
            "-copy_extensions", "copy", "-out", pki / f"{name}.pem")
