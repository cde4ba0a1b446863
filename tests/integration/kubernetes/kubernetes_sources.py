#!/usr/bin/env python3
"""HTTPRoutes, OpenShift's Routes, the filter of addresses, and an account with rights in single namespaces, in a real API server.

No controller runs: the test writes each status. fairwayd has an /etc/hosts of its own, with the name of a router.
"""

from __future__ import annotations

import typing

from world import HEAD, ROOT, ZONE, Fairwayd, Silence, check, equal, needs_namespaces, story, tell, wait_until
from lab.kubernetes import ApiServer
from lab.web import WebServer

EXAMPLES = ROOT / "packaging" / "examples" / "kubernetes"
WWW, SHOP, BLOG, WIKI = (f"{name}.{ZONE}" for name in ("www", "shop", "blog", "wiki"))
CONFIG = HEAD + """
kubernetes:
  west: {kubeconfig: $kubeconfig, addresses: $addresses}
  services:
    - {namespaces: [shop], names: ["*.gtm.example.com"], template: web}
    $rule
templates: {web: {policy: all, unchecked: true, ttl: 2s}}
services:
  www.gtm.example.com: {use: web, endpoints: {west: {kubernetes: ingress/shop/web}}}
"""
ROUTES = '- {namespaces: [shop], kinds: [httproute, route], names: ["*.gtm.example.com"], template: web}'


class World:
    def __init__(self, lab: typing.Any) -> None:
        needs_namespaces()
        self.lab = lab
        self.cluster = ApiServer(lab, "west", 40).start()
        self.cluster.allow_gateways()
        self.cluster.define("HTTPRoute")
        self.cluster.define("ListenerSet")
        self.cluster.define("Route")
        self.cluster.has("ingress", "shop/web", "192.0.2.1", "10.0.0.1")
        self.cluster.has("gateway", "edge/front", "192.0.2.2", "10.0.0.2")
        self.cluster.has("gateway", "edge/other", "192.0.2.3")
        self.cluster.kubectl("apply", "-f", EXAMPLES / "reader.yaml")
        self.cluster.kubectl("delete", "clusterrolebinding", "fairway")
        self.grant("shop", "ingresses")
        self.hosts = lab.directory / "hosts"
        self.hosts.write_text("192.0.2.9 router.apps.test\n10.0.0.9 router.apps.test\n")
        self.kubeconfig = self.cluster.write_kubeconfig("fairway.kubeconfig", token=self.cluster.token("fairway", "fairway"))
        self.fairway = Fairwayd(lab, CONFIG, kubeconfig=self.kubeconfig, addresses="public", rule="")
        self.start()

    def start(self) -> None:
        mount = 'mount --make-rprivate / 2>/dev/null; mount --bind "$0" /etc/hosts && exec "$@"'
        self.fairway.start(by=["unshare", "--mount", "--propagation", "unchanged", "sh", "-c", mount, self.hosts])

    def grant(self, space: str, *resources: str) -> None:
        api, name = "rbac.authorization.k8s.io", {"namespace": space, "name": "-".join(resources)}
        self.cluster.apply(
            {"apiVersion": f"{api}/v1", "kind": "Role", "metadata": name,
             "rules": [{"apiGroups": ["*"], "resources": resources, "verbs": ["list", "watch"]}]},
            {"apiVersion": f"{api}/v1", "kind": "RoleBinding", "metadata": name, "roleRef": {"apiGroup": api, "kind": "Role", "name": name["name"]},
             "subjects": [{"kind": "ServiceAccount", "namespace": "fairway", "name": "fairway"}]})

    def http_route(self, gateway: str) -> None:
        """Both gateways have accepted it at some time."""
        accepted = [{"parentRef": {"namespace": "edge", "name": name}, "conditions": [{"type": "Accepted", "status": "True"}]}
                    for name in ("front", "other")]
        self.cluster.apply({"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": joining(SHOP),
                            "spec": {"parentRefs": [{"namespace": "edge", "name": gateway}]}, "status": {"parents": accepted}})

    def answers(self, name: str, *addresses: str) -> None:
        def found() -> bool:
            try:
                return self.fairway.addresses(name) == sorted(addresses)
            except Silence:  # a service that has just joined is not decided yet
                return False
        wait_until(f"{name} is {addresses}", found, 45)

    def alarm(self) -> str:
        """That of the cluster, and of no service."""
        return next((a["text"] for a in self.fairway.status()["alarms"] if a["id"] == "kubernetes" and not a["service"]), "")

    def requests(self, resource: str) -> bool:
        """Whether the API server has a watch of this resource in a namespace, as its own metrics say."""
        return any(line.startswith("apiserver_longrunning_requests") and f'resource="{resource}",scope="namespace"' in line
                   and not line.endswith(" 0") for line in self.cluster.kubectl("get", "--raw", "/metrics").splitlines())


def joining(service: str) -> dict[str, object]:
    return {"namespace": "shop", "name": service.split(".")[0], "annotations": {"fairway.io/service": service}}


@story("the right to read one kind in one namespace is enough, and only public addresses are answered", stop=True)
def _(world: World) -> None:
    world.answers(WWW, "192.0.2.1")
    world.cluster.create("ingress", "shop/wiki", {"fairway.io/service": WIKI})
    world.cluster.status("ingress", "shop/wiki", "192.0.2.4")
    world.answers(WIKI, "192.0.2.4")
    world.answers(SHOP, "<NXDOMAIN>")


@story("routes are watched once a rule names their kind", stop=True)
def _(world: World) -> None:
    world.grant("shop", "httproutes", "routes")
    world.http_route("front")
    router = {"host": BLOG, "routerCanonicalHostname": "router.apps.test", "conditions": [{"type": "Admitted", "status": "True"}]}
    world.cluster.apply({"apiVersion": "route.openshift.io/v1", "kind": "Route", "metadata": joining(BLOG),
                         "spec": {"host": BLOG}, "status": {"ingress": [router]}})
    check(not world.requests("routes") and not world.requests("httproutes"), "routes are watched without a rule")
    world.fairway.configure(CONFIG, rule=ROUTES).reload()
    world.answers(BLOG, "192.0.2.9")
    check(world.requests("routes"), "the metrics of the API server show no watch")


@story("the alarm names a forbidden gateway that a route needs, and no forbidden kind that is unused")
def _(world: World) -> None:
    wait_until("the alarm", world.alarm, 60)
    check("403" in world.alarm() and "gateways" in world.alarm() and "edge" in world.alarm(), world.alarm())
    world.grant("edge", "gateways")
    world.answers(SHOP, "192.0.2.2")
    wait_until("the alarm ends", lambda: not world.alarm(), 20)
    equal(world.fairway.metric("fairway_kubernetes_watched", datacenter="west"), 1, "watched")


@story("an HTTPRoute follows the addresses of its gateway, and moves to another gateway")
def _(world: World) -> None:
    world.cluster.status("gateway", "edge/front", "192.0.2.5")
    world.answers(SHOP, "192.0.2.5")
    world.http_route("other")
    world.answers(SHOP, "192.0.2.3")


@story("a restart changes no answer")
def _(world: World) -> None:
    world.fairway.stop()
    world.start()
    with world.fairway.watch(SHOP) as watch:
        world.cluster.status("gateway", "edge/other", "192.0.2.6", "10.0.0.6")
        watch.until("192.0.2.6", 30)
    check(set(watch.answers()) <= {"192.0.2.3", "192.0.2.6", "192.0.2.3 192.0.2.6", "192.0.2.6 192.0.2.3"}, f"{watch.answers()}")
    world.answers(BLOG, "192.0.2.9")
    equal(world.alarm(), "", "alarm")


@story("a reload selects the private addresses")
def _(world: World) -> None:
    world.fairway.configure(CONFIG, addresses="private").reload()
    for name, address in {WWW: "10.0.0.1", SHOP: "10.0.0.6", BLOG: "10.0.0.9"}.items():
        world.answers(name, address)


@story("rights for the whole cluster end the watches of single namespaces")
def _(world: World) -> None:
    world.cluster.kubectl("apply", "-f", EXAMPLES / "reader.yaml")
    wait_until("one watch for the cluster", lambda: not any(map(world.requests, ("gateways", "httproutes", "routes"))), 60, every=2)
    world.cluster.status("gateway", "edge/other", "10.0.0.7")
    world.answers(SHOP, "10.0.0.7")
    equal(world.alarm(), "", "alarm")


@story("a route of a ListenerSet has the addresses of its Gateway, and is checked with the listener's host")
def _(world: World) -> None:
    hosts: list[str] = []
    address = world.lab.address(50)
    server = WebServer(address, respond=lambda request: (hosts.append(request.headers["Host"].partition(":")[0]), request.reply()))
    checked = CONFIG.replace("unchecked: true", f"application: {{type: http, port: {server.port}}}").partition("\nservices:")[0]
    for kind, place in (("ingress", "shop/wiki"), ("route", "shop/blog"), ("httproute", "shop/shop")):  # nothing may probe their addresses
        world.cluster.delete(kind, place)
    world.fairway.stop()
    world.fairway = Fairwayd(world.lab, checked, name="fairwayd-checking", kubeconfig=world.kubeconfig, addresses="all", rule=ROUTES).start()
    world.cluster.has("gateway", "edge/shared", address)
    parent, accepted = {"kind": "ListenerSet", "name": "own", "sectionName": "www"}, [{"type": "Accepted", "status": "True"}]

    def listener_set(host: str) -> None:
        listeners = [{"name": name, "port": 80, "protocol": "HTTP", "hostname": its} for name, its in (("other", "other.example.com"), ("www", host))]
        world.cluster.apply({"apiVersion": "gateway.networking.k8s.io/v1", "kind": "ListenerSet", "metadata": {"namespace": "shop", "name": "own"},
                             "spec": {"parentRef": {"namespace": "edge", "name": "shared"}, "listeners": listeners}, "status": {"conditions": accepted}})
    listener_set("www.example.com")
    world.cluster.apply({"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": joining(SHOP),
                         "spec": {"parentRefs": [parent]}, "status": {"parents": [{"parentRef": parent, "conditions": accepted}]}})
    world.answers(SHOP, address)
    equal(set(hosts), {"www.example.com"}, "the hosts of the checks")
    listener_set("new.example.com")
    wait_until("a check of the new host", lambda: "new.example.com" in hosts, 20)


tell(World)
