"""A Kubernetes API server of conda-forge's `kubernetes-server`, on Debian's etcd: no node, all of the API, and a few controllers on request.

What load balancers and controllers would write into a status, `status` writes in their place. `kubectl` may be as old as
Debian 12's (1.20), so what it cannot do yet is asked of the API itself.
"""

from __future__ import annotations

import json
import pathlib
import ssl
import subprocess
import time
import typing
import urllib.request

from .conda import installed
from .etcd import Etcd
from .pki import authority, issue, openssl
from .world import Failure, Process, wait_until

PACKAGE = "kubernetes-server=1.33"
PLACES = {"ingress": "apis/networking.k8s.io/v1", "service": "api/v1", "gateway": "apis/gateway.networking.k8s.io/v1",
          "httproute": "apis/gateway.networking.k8s.io/v1", "listenerset": "apis/gateway.networking.k8s.io/v1", "route": "apis/route.openshift.io/v1"}
GATEWAYS = pathlib.Path(__file__).with_name("gateways.yaml")


def certificate_at(pki: pathlib.Path, name: str, address: str) -> None:
    issue(pki, name, f"subjectAltName=IP:{address}")


class ApiServer:
    """At an address of its own; `admin` is a token that may do everything."""

    admin = "an-administrator-of-the-tests"

    def __init__(self, lab: typing.Any, name: str, host: int) -> None:
        self.program = installed(PACKAGE, "kube-apiserver") / "kube-apiserver"
        self.lab, self.name, self.address = lab, f"kubernetes-{name}", lab.address(host)
        self.port = lab.free_port(self.address)
        self.home = lab.directory / self.name
        self.home.mkdir()
        authority(self.home)
        certificate_at(self.home, "server", self.address)
        openssl("genrsa", "-out", self.home / "accounts.key", 2048)
        (self.home / "tokens.csv").write_text(f"{self.admin},admin,1,system:masters\n")
        self.etcd = Etcd(lab, size=1, first=host).start()
        self.process: typing.Any = None
        self.kubeconfig = self.write_kubeconfig("admin.kubeconfig", token=self.admin)

    @property
    def url(self) -> str:
        return f"https://{self.address}:{self.port}"

    def start(self, wait: bool = True) -> ApiServer:
        key = self.home / "accounts.key"
        self.process = Process(self.lab, self.name, [
            self.program, f"--etcd-servers=http://{self.etcd.members[0].address}:{self.etcd.port}", f"--bind-address={self.address}",
            f"--secure-port={self.port}", f"--tls-cert-file={self.home}/server.pem", f"--tls-private-key-file={self.home}/server.key",
            f"--token-auth-file={self.home}/tokens.csv", "--authorization-mode=RBAC", "--service-cluster-ip-range=10.96.0.0/16",
            "--service-account-issuer=https://kubernetes.default.svc", f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}", "--endpoint-reconciler-type=none", f"--cert-dir={self.home}",
            "--advertise-address=192.0.2.1"])  # unused; without it the server needs a default route
        if wait:
            self.wait_ready()
        return self

    def wait_ready(self) -> None:
        def ready() -> bool:
            if not self.process.alive():
                raise Failure(f"{self.name} has ended:\n{self.process.tail()}")
            return self.try_kubectl("get", "--raw", "/readyz").returncode == 0
        wait_until(f"{self.name} is ready", ready, 90, every=0.3)

    def start_controllers(self) -> Process:
        """Those that an installation needs: they create tokens, publish the CA, and create the pods of StatefulSets."""
        return Process(self.lab, f"{self.name}-controllers", [
            self.program.with_name("kube-controller-manager"), f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0",
            "--controllers=serviceaccount-token-controller,root-ca-certificate-publisher-controller,statefulset-controller",
            f"--service-account-private-key-file={self.home}/accounts.key", f"--root-ca-file={self.home}/ca.pem"])

    def pod(self, space: str, name: str) -> dict[str, typing.Any]:
        """Waits until a controller has created it, which Pod Security must have admitted."""
        wait_until(f"the pod {name}", lambda: self.try_kubectl("get", "pod", name, f"--namespace={space}").returncode == 0, 60, every=1)
        return self.ask("GET", f"api/v1/namespaces/{space}/pods/{name}", None)

    # ---- kubectl

    def write_kubeconfig(self, name: str, *, token: str = "", token_file: str = "", **more: object) -> pathlib.Path:
        """`more`: other fields of the user."""
        user = {key: value for key, value in {"token": token, "tokenFile": token_file, **more}.items() if value}
        path = self.home / name
        path.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "here",
            "clusters": [{"name": "here", "cluster": {"server": self.url, "certificate-authority": "ca.pem"}}],
            "users": [{"name": "me", "user": user}],
            "contexts": [{"name": "here", "context": {"cluster": "here", "user": "me"}}]}))
        path.chmod(0o600)
        return path

    def try_kubectl(self, *arguments: object, text: str | None = None) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["kubectl", f"--kubeconfig={self.kubeconfig}", "--request-timeout=20s", *map(str, arguments)],
                              input=text, capture_output=True, text=True, timeout=60)

    def kubectl(self, *arguments: object, text: str | None = None) -> str:
        result = self.try_kubectl(*arguments, text=text)
        if result.returncode:
            raise Failure(f"kubectl {' '.join(map(str, arguments))}: {result.stderr}")
        return result.stdout

    def apply(self, *objects: dict[str, object]) -> None:
        self.kubectl("apply", "-f", "-", text=json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects)}))

    def allow_gateways(self) -> None:
        """Gateways are defined by their project, and not by the server."""
        self.kubectl("apply", "-f", GATEWAYS)
        wait_until("gateways are served", lambda: self.try_kubectl("get", "--raw", f"/{PLACES['gateway']}/gateways").returncode == 0, 20)

    def define(self, kind: str) -> None:
        """Serves HTTPRoute, ListenerSet or OpenShift's Route, with the group, version and names of the real definition and any content."""
        singular = kind.lower()
        _, group, version = PLACES[singular].split("/")
        anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        self.apply({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                    "metadata": {"name": f"{singular}s.{group}", "annotations": {"api-approved.kubernetes.io": "unapproved, a test's"}},
                    "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": f"{singular}s"},
                             "versions": [{"name": version, "served": True, "storage": True, "schema": {"openAPIV3Schema": anything}}]}})
        wait_until(f"{kind} is served", lambda: self.try_kubectl("get", "--raw", f"/{PLACES[singular]}/{singular}s").returncode == 0, 20)

    # ---- the API

    def ask(self, method: str, path: str, body: object, kind: str = "application/json") -> dict[str, typing.Any]:
        trusted = ssl.create_default_context(cafile=str(self.home / "ca.pem"))
        request = urllib.request.Request(f"{self.url}/{path}", method=method, data=None if body is None else json.dumps(body).encode(),
                                         headers={"Authorization": f"Bearer {self.admin}", "Content-Type": kind})
        with urllib.request.urlopen(request, timeout=20, context=trusted) as reply:
            answer: dict[str, typing.Any] = json.loads(reply.read())
            return answer

    def token(self, space: str, account: str) -> str:
        """As `kubectl create token` gives it, for an hour."""
        asked = self.ask("POST", f"api/v1/namespaces/{space}/serviceaccounts/{account}/token",
                         {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}})
        return str(asked["status"]["token"])

    # ---- objects with addresses, NAMESPACE/NAME

    @staticmethod
    def path(kind: str, place: str) -> str:
        space, name = place.split("/")
        return f"{PLACES[kind]}/namespaces/{space}/{kind}{'es' if kind.endswith('s') else 's'}/{name}"

    def create(self, kind: str, place: str, annotations: dict[str, str] | None = None) -> None:
        space, name = place.split("/")
        spec: dict[str, typing.Any] = {
            "service": {"type": "LoadBalancer", "ports": [{"port": 80}]},
            "ingress": {"defaultBackend": {"service": {"name": name, "port": {"number": 80}}}},
            "gateway": {"gatewayClassName": "any", "listeners": [{"name": "web", "port": 80, "protocol": "HTTP"}]}}[kind]
        version = {"service": "v1", "ingress": "networking.k8s.io/v1", "gateway": "gateway.networking.k8s.io/v1"}[kind]
        self.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": space}},
                   {"apiVersion": version, "kind": kind.capitalize(), "spec": spec,
                    "metadata": {"namespace": space, "name": name, "annotations": annotations or {}}})

    def status(self, kind: str, place: str, *addresses: str) -> float:
        """As its controller writes it; a name is a host name. Returns the moment at which it was written."""
        if kind == "gateway":
            status: dict[str, object] = {"addresses": [
                {"type": "IPAddress" if a[-1].isdigit() else "Hostname", "value": a} for a in addresses]}
        else:
            status = {"loadBalancer": {"ingress": [{"ip" if a[-1].isdigit() else "hostname": a} for a in addresses]}}
        self.ask("PATCH", self.path(kind, place) + "/status", {"status": status}, "application/merge-patch+json")
        return time.monotonic()

    def has(self, kind: str, place: str, *addresses: str) -> None:
        self.create(kind, place)
        self.status(kind, place, *addresses)

    def delete(self, kind: str, place: str) -> None:
        self.ask("DELETE", self.path(kind, place), {})
