#!/usr/bin/env python3
"""The status page without a browser: well-formed, escaped, complete, and nothing in it from elsewhere."""

import json
import re
import urllib.parse
import urllib.request

from page_world import EVIL, SERVICES, Page, PageWorld
from world import check, equal, story, tell, wait_until


class World(PageWorld):
    def page(self, path):
        return Page(self.fairway.get(path))


PAGES = ["/", "/timeline", "/timeline?kind=transition", f"/service/{SERVICES['www']}?client=192.0.2.7", "/datacenter/east", "/docs/alarms.md"]


@story("every page is well-formed, has its landmarks and headings, and its tables say what their cells are")
def _(world):
    for path in PAGES:
        page = world.page(path)
        for landmark in ("header", "nav", "main", "footer", "h1"):
            equal(len(page.all(landmark)), 1, f"{path}: {landmark}")
        equal(world.fairway.get(path).partition("</head>")[0].count("<title>"), 1, f"{path}: title")
        equal(page.all("html")[0].get("lang"), "en", "language")
        check(all(h.get("scope") in ("col", "row", "rowgroup") for h in page.all("th")), f"{path}: heads of tables have their scope")
        check(len(page.all("table")) == len(page.all("caption")), f"{path}: each table has its caption")
        ids = [a["id"] for _, a in page.elements if "id" in a]
        equal(len(ids), len(set(ids)), f"{path}: ids, each once")
        check(all(a["aria-labelledby"] in ids for _, a in page.elements if "aria-labelledby" in a), f"{path}: labels are there")
        check(any("aria-live" in a for _, a in page.elements), f"{path}: what changes is announced")


@story("the reference of the alarms names the pages of the manual, and shows no Markdown")
def _(world):
    text = world.page("/docs/alarms.md").text
    check("fence agent (fencing.md#fence-agents in the manual)" in text and "](" not in text, "a link of the alarm table")


@story("nothing is loaded from elsewhere, no script or style stands in a page, and the policy says so")
def _(world):
    for path in PAGES:
        page = world.page(path)
        for _, attributes in page.elements:
            for name, value in attributes.items():
                check(not name.startswith("on") and name != "style", f"{path}: {name}={value}")
                if name in ("href", "src", "action"):
                    check(not urllib.parse.urlparse(value).netloc and not value.startswith("javascript"), f"{path}: {name}={value}")
                    if name != "action" and not value.startswith(("#", "/v1/")):
                        equal(world.fairway.http_status(value), 200, f"{path}: {value}")
        equal([a.get("src") for a in page.all("script")], ["/live.js"], f"{path}: scripts")
    with urllib.request.urlopen(f"http://{world.fairway.http[0]}:{world.fairway.http[1]}/", timeout=5) as reply:
        policy = reply.headers["Content-Security-Policy"]
        equal(reply.headers["X-Content-Type-Options"], "nosniff", "nosniff")
    check("default-src 'none'" in policy and "script-src 'self'" in policy and "unsafe" not in policy and "frame-ancestors 'none'" in policy, policy)


@story("what others said stays text: a reason, a typed address, a name that is asked for")
def _(world):
    for path in ["/", f"/service/{SERVICES['www']}", "/timeline", "/timeline?kind=transition"]:
        text = world.fairway.get(path)
        check("<script>alert" not in text and EVIL in Page(text).text, f"{path} shows the reason and escapes it")
    typed = world.page(f"/service/{SERVICES['www']}?client=" + urllib.parse.quote(EVIL))
    equal(typed.all("input")[0]["value"], EVIL, "what was typed stays in its field")
    check("is not an address" in typed.text, "and is said to be wrong")
    equal((world.fairway.http_status("/service/" + urllib.parse.quote(EVIL, safe="")), world.fairway.http_status("/datacenter/north"),
           world.fairway.http_status("/%2e%2e/etc/passwd")), (404, 404, 404), "what is not there")


@story("the overview has the headline, the sites, and each service with its state; a service's page has the rest of what status says")
def _(world):
    page, status = world.page("/"), json.loads(world.fairway.get("/v1/status"))
    equal(page.headline, "No clients are failing. " + status["headline"], "the headline")
    for site in status["datacenters"]:
        check(f"/datacenter/{site['name']}" in [a["href"] for a in page.all("a")], f"a card of {site['name']}")
    for service in status["services"]:
        check(service["name"] in page.text and service["state"] in page.text, service["name"])
        own = world.page(f"/service/{service['name']}").text
        check(service["reason"][1:] in own and f"{service['ttl']} s" in own, f"{service['name']}: {own}")
        check(f"{service['survives']} (normally {service['designed_to_survive']})" in own, f"redundancy of {service['name']}")
        for alarm in status["alarms"]:
            check(alarm["service"] != service["name"] or alarm["text"][1:] in own, f"alarm {alarm}")
    names = [a["href"] for a in page.all("a") if a["href"].startswith("/service/")]
    check(names.index("/service/" + SERVICES["shop"]) >= 0, "services are linked")


@story("a service's page has its checks and explains an answer; a datacenter's page has its services")
def _(world):
    fairway = world.fairway
    page = world.page(f"/service/{SERVICES['shop']}?client=192.0.2.7")
    targets = [m["target"] for m in fairway.status()["members"]]
    equal(page.text.count(f"{fairway.words['east']}:{fairway.words['web_port']} web (http)"), 1, "its check in east, once")
    check(all(target in page.text for target in targets), "all its checks")
    check("Answer for 192.0.2.7" in page.text and fairway.words["west"] in page.text and "100\xa0%" in page.text, "an explanation")
    east = world.page("/datacenter/east")
    check(SERVICES["shop"] in east.text and SERVICES["api"] not in east.text and "Eligible here: 1 of 3 services" in east.text, "services of east")
    check("check unhealthy" in world.page("/timeline?kind=transition&datacenter=east").text, "what happened there")


@story("services are searched and filtered without JavaScript, and what was asked for stays in the fields")
def _(world):
    listed = world.fairway.get("/?find=api").partition('id="list"')[2].partition("</table>")[0]
    check(SERVICES["api"] in listed and SERVICES["static"] not in listed, "only what has it in its name")
    page = world.page("/?state=wrong&site=east&policy=weighted")
    equal([o["value"] for o in page.all("option") if "selected" in o], ["wrong", "east", "weighted"], "what was chosen")
    check("No service matches" in world.page("/?find=nothing&page=7").text, "nothing found")
    for query in ("state=" + urllib.parse.quote(EVIL), "site=" + urllib.parse.quote(EVIL),
                  "find=" + urllib.parse.quote(EVIL), "tag=" + urllib.parse.quote(EVIL), "policy=" + urllib.parse.quote(EVIL), "page=-1", "page=99999999999999999999"):
        check("<script>alert" not in world.fairway.get("/?" + query), f"{query} stays text")


@story("a title and an icon show the state to whoever has many tabs")
def _(world):
    page = world.page("/")
    icon = next(a["href"] for a in page.all("link") if a["rel"] == "icon")
    check(icon in ("/icon.svg?state=bad", "/icon.svg?state=warn") and world.fairway.get(icon) != world.fairway.get("/icon.svg"), icon)
    check(any(f"<title>{mark} All checks in east have been failing since" in world.fairway.get("/") for mark in "▲✕"), "the title")


@story("the table shows where traffic is, and a service counts as moved until its traffic has returned")
def _(world: World) -> None:
    def rows(group: str) -> list[str]:
        found = re.findall(r'<tr role="row"><th scope="row".*?</tr>', world.fairway.get(f"/?state={group}").partition('id="list"')[2])
        return [" ".join(Page(row.replace("<td", " | <td")).text.replace(".gtm.example.com", "").split()) for row in found]

    shop, www = rows("moved")
    check(shop.startswith("shop | ✕unhealthy | ●healthy | ●healthy 100 % | moved from east "), shop)
    check(www.startswith("www | ✕unhealthy | ●healthy out of rotation | ●healthy 100 % | moved from east, eu "), www)
    equal(rows("normal"), ["api | | ●healthy | ●healthy 100 % | serving", "static | ●healthy 50 % | | ●healthy 50 % | serving"], "the others")
    check("Load" not in world.page("/").text, "no load is configured")
    scope = ("--datacenter", "east", "--service", SERVICES["www"])
    world.fairway.ctl("force", "up", *scope, "--reason", "its checks fail")
    wait_until("a forced endpoint is not called healthy",
               lambda: re.search(r"www \| ✕unhealthy \d+ % forced up", " ".join(rows("operator"))), 10, every=0.2)
    check("reason=\"east is forced up." in world.fairway.log(), "the log gives the override as the reason for the return")
    world.fairway.ctl("force", "off", *scope)
    world.sites["east"].start()
    world.fairway.ctl("undrain", "--datacenter", "eu", "--service", SERVICES["www"])
    wait_until("www is normal", lambda: "www | ●healthy 50 % | ●healthy 20 % | ●healthy 30 % | serving" in rows("normal"), 30, every=0.2)


tell(World)
