"""The JSON Schema of fairway.yaml, for editors."""

import re
from typing import Any

from descriptions import Key

Json = dict[str, Any]

# Mappings of which a scalar stands for one field (the readers' scalar_key).
SCALARS = {"alerts.alertmanager.[]": "url", "alerts.webhooks.[]": "url", "services.*.policy": "type", "services.*.policy.margin": "absolute", "services.*.failover": "mode",
           "services.*.failback": "mode", "services.*.standby": "mode", "services.*.ttl": "min", "defaults.ttl": "min",
           "checks.*.tls": "mode", "checks.*.facts.role": "at", "checks.*.facts.quorum": "at",
           "checks.*.facts.read_only": "at", "checks.*.facts.lag": "at", "dns.rate_limit": "responses_per_second"}

DURATION: Json = {"type": "string", "pattern": r"^[0-9]+(d|h|m|s|ms|us|ns)$"}
SCALAR: Json = {"type": ["string", "number", "boolean"]}  # YAML makes a number of 443 where a text is meant
EXPRESSION: Json = {"$ref": "#/definitions/expression"}

# What a key takes, as `check-config --keys` says it, in the words of JSON Schema.
TAKES: dict[str, Json] = {
    "a mapping": {"type": "object"},
    "a list": {"type": "array"},
    "a text": SCALAR,
    "a path": {"type": "string"},
    "true or false": {"type": "boolean"},
    "a whole number": {"type": "integer"},
    "a number": {"type": "number"},
    "a percentage such as 50%": {"anyOf": [{"type": "string", "pattern": r"^[0-9]+(\.[0-9]+)?%$"}, {"const": 0}]},
    "a duration such as 2s": DURATION,
    "a duration in whole seconds such as 10s": DURATION,
    "a port, 1 to 65535": {"type": "integer"},
    "an IP address": {"type": "string", "pattern": r"^[0-9A-Fa-f:.]+$"},
    "an address and a port such as 127.0.0.1:53 or [::1]:53": {"type": "string", "pattern": r"^(\[[0-9A-Fa-f:.]+\]|[0-9.]+):[0-9]+$"},
    "a network such as 203.0.113.0/24": {"type": "string", "pattern": r"^[0-9A-Fa-f:.]+/[0-9]+$"},
    "a domain name": {"type": "string"},
    "a URL": {"type": "string", "pattern": r"^[a-z]+://"},
    "a check, or all, any, at_least, not": EXPRESSION,
    "a value": {},
}


class Schema:
    def __init__(self, keys: list[Key]) -> None:
        self.keys = [key for key in keys if key["supported"]]

    def children(self, path: str) -> list[Key]:
        """Keys one level below; those of `hooks.*` for `hooks.fence`, which has none of its own."""
        return self.below(path) or self.below(path.rpartition(".")[0] + ".*")

    def below(self, path: str) -> list[Key]:
        depth = path.count(".") + 1 if path else 0
        inside = path + "." if path else ""
        return [k for k in self.keys if k["key"].startswith(inside) and k["key"].count(".") == depth]

    def mapping(self, path: str, whole: bool = True) -> Json:
        """An object with the children of `path`: named ones, and `*` for names of the user's."""
        children = {k["key"].rpartition(".")[2]: k for k in self.children(path)}
        out: Json = {"type": "object", "additionalProperties": self.of(children["*"]) if "*" in children else False}
        named = {name: self.of(key) for name, key in children.items() if name not in ("*", "[]")}
        if named:
            out["properties"] = named
        required = [name for name, key in children.items() if key["required"]]
        if required and whole:
            out["required"] = required
        return out

    def simple(self, key: Key) -> Json:
        """What stands there when it is neither a list nor a mapping."""
        takes = key["takes"]
        if takes not in TAKES:  # a closed list of words
            return {"enum": [word for word in takes.split(" | ") if not word.startswith("{")]}
        out = dict(TAKES[takes])
        if takes in ("a whole number", "a number"):
            out["minimum"] = key["least"]
            if key["most"] is not None:
                out["maximum"] = key["most"]
        return out

    def of(self, key: Key) -> Json:
        path, takes = key["key"], key["takes"]
        out: Json
        if path == "checks.*":
            out = {"$ref": "#/definitions/check"}
        elif path == "templates.*":
            out = self.mapping("services.*", whole=False)
        elif path == "services.*":  # what is required may come from a template
            needed = [k["key"].rpartition(".")[2] for k in self.below(path) if k["required"]]
            out = {**self.mapping(path, whole=False), "anyOf": [{"required": ["use"]}, {"required": needed}]}
        elif path == "services.*.policy.branches.[].policy":
            out = {"$ref": "#/definitions/policy"}
        elif takes == "a check, or all, any, at_least, not":
            out = dict(EXPRESSION)
        elif takes == "a list":
            out = self.array(path)
        elif takes == "a mapping":
            out = self.either(self.mapping(path), self.scalar_for(path))
        elif self.children(path):  # a scalar that has a longer form
            out = self.either(self.simple(key), self.mapping(path))
        else:
            out = self.simple(key)
        word = key["default"]
        if takes == "a whole number" and word and re.fullmatch("[a-z]+", word):
            out = self.either(out, {"const": word})  # dns.threads: auto
        text = key["meaning"] + (f" Default: {word}." if word else "")
        return {"allOf": [out], "description": text} if "$ref" in out else {"description": text, **out}

    @staticmethod
    def either(one: Json, other: Json | None) -> Json:
        return {"anyOf": [one, other]} if other else one

    def scalar_for(self, path: str) -> Json | None:
        """What may stand there instead of the mapping; None where it has no short form."""
        field = f"{path}.{SCALARS.get(path)}"
        return next((self.simple(k) for k in self.children(path) if k["key"] == field), None)

    def array(self, path: str) -> Json:
        element = next((self.of(k) for k in self.children(path) if k["key"].endswith("[]")), None)
        if element is None:
            element = EXPRESSION if re.search(r"\.application\.(all|any|of)$", path) else SCALAR
        options = [{"type": "array", "items": element}, element]  # a scalar stands for a list of one
        longer = [k for k in self.children(path) if not k["key"].endswith("[]")]
        if longer:
            options.append({"type": "object", "additionalProperties": False,
                            "properties": {k["key"].rpartition(".")[2]: self.of(k) for k in longer}})
        return {"anyOf": options}

    def document(self) -> Json:
        check = self.mapping("checks.*")
        combination = self.mapping("services.*.application")
        policy = self.either(self.mapping("services.*.policy"), self.scalar_for("services.*.policy"))
        return {"$schema": "http://json-schema.org/draft-07/schema#",
                "title": "fairway.yaml: the configuration of fairwayd",
                **self.mapping(""),
                "definitions": {"check": check, "policy": policy, "expression": {"anyOf": [SCALAR, combination, {"$ref": "#/definitions/check"}]}}}
