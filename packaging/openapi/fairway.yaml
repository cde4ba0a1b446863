openapi: 3.0.3
info:
  title: fairwayd
  version: "1"
  description: |
    The HTTP API of fairwayd. docs/api.md has an introduction with examples. `http.listen` is read-only. The control socket and
    `control.listen` also accept commands. On the control socket the caller is the Unix user of the peer; at `control.listen` (TLS)
    it is the owner of the bearer token. Bodies are JSON unless stated otherwise. Times are RFC 3339 in UTC.

    `http.listen` has no authentication. It omits the output of targets and hooks from `detail`, `reason`, `evidence` and alarms,
    and shows only the reason code. An unknown `Host` gets status 421, except on /metrics, /healthz and /readyz.

    Status 503 has `Retry-After` when other large responses are being sent or the daemon is busy. Within /v1, fields and paths may
    be added, but none is removed or changed.
tags:
  - {name: read, description: "at http.listen, on the control socket and at control.listen"}
  - {name: page, description: "only at http.listen"}
  - {name: reports, description: "on the control socket and at control.listen"}
  - {name: write, description: "on the control socket and at control.listen"}
  - {name: external-dns, description: "the webhook provider of ExternalDNS: like write, and also with the token of a datacenter"}
  - {name: teams, description: "the names of teams: like write, also for reads. The token may be the password of Basic authentication"}
paths:
  /:
    get: {tags: [page], summary: The status page, parameters: [{name: find, in: query, schema: {type: string}}, {name: page, in: query, schema: {type: integer}}], responses: {"200": {$ref: "#/components/responses/Page"}}}
  /timeline:
    get: {tags: [page], summary: "The history, as HTML", parameters: [{name: service, in: query, schema: {type: string}}, {name: datacenter, in: query, schema: {type: string}}, {name: kind, in: query, schema: {type: string}, description: "incident, switch, command or transition"}, {name: until, in: query, schema: {type: string}}, {name: before, in: query, schema: {type: integer}}], responses: {"200": {$ref: "#/components/responses/Page"}}}
  /docs/alarms.md:
    get: {tags: [page], summary: "The alarm reference, as HTML", responses: {"200": {$ref: "#/components/responses/Page"}}}
  /service/{name}:
    get:
      tags: [page]
      summary: "A service, its checks, and the explanation of its answer"
      parameters: [{name: name, in: path, required: true, schema: {type: string}, example: www.gtm.example.com}, {name: client, in: query, schema: {type: string}}]
      responses: {"200": {$ref: "#/components/responses/Page"}, "404": {$ref: "#/components/responses/Page"}}
  /datacenter/{name}:
    get:
      tags: [page]
      summary: A datacenter with its services and checks
      parameters: [{name: name, in: path, required: true, schema: {type: string}, example: east}]
      responses: {"200": {$ref: "#/components/responses/Page"}, "404": {$ref: "#/components/responses/Page"}}
  /style.css:
    get: {tags: [page], summary: The style sheet of the status page, responses: {"200": {description: a style sheet, content: {text/css: {}}}}}
  /live.js:
    get: {tags: [page], summary: The script of the status page, responses: {"200": {description: a script, content: {text/javascript: {}}}}}
  /icon.svg:
    get: {tags: [page], summary: The icon of the status page, responses: {"200": {description: an image, content: {image/svg+xml: {}}}}}
  /healthz:
    get: {tags: [page], summary: "Liveness probe: 503 while the control thread has been stuck for 30 s or more", responses: {"200": {$ref: "#/components/responses/Text"}, "503": {$ref: "#/components/responses/Text"}}}
  /readyz:
    get: {tags: [page], summary: "Readiness probe: 503 after the start until every service has an answer, and never because of a later reload. Kubernetes data is awaited for at most 30 s", responses: {"200": {$ref: "#/components/responses/Text"}, "503": {$ref: "#/components/responses/Text"}}}
  /metrics:
    get: {tags: [page], summary: Prometheus metrics, responses: {"200": {$ref: "#/components/responses/Text"}}}
  /status:
    get: {tags: [page], summary: Same as /v1/status, responses: {"200": {$ref: "#/components/responses/Status"}}}
  /v1/version:
    get: {tags: [read], summary: "Version, process ID, start time and configuration file", responses: {"200": {description: the result, content: {application/json: {schema: {$ref: "#/components/schemas/Version"}}}}}}
  /v1/status:
    get: {tags: [read], summary: "The current incidents, alarms, services, targets and overrides", parameters: [{name: service, in: query, schema: {type: string}, description: "only this service, as the status spells it, with its alarms and targets"}, {name: view, in: query, schema: {type: string, enum: [summary]}, description: "no targets, and of each service only what the table of fairwayctl status shows. Its fields may change in any release"}], responses: {"200": {$ref: "#/components/responses/Status"}, "503": {$ref: "#/components/responses/Error"}}}
  /v1/explain:
    get:
      tags: [read]
      summary: Explain the answer for a name and a client
      parameters:
        - {name: name, in: query, required: true, schema: {type: string}, example: www.gtm.example.com}
        - {name: client, in: query, schema: {type: string}, example: 192.0.2.1}
        - {name: type, in: query, schema: {type: string}, description: a record type; the default is A}
      responses:
        "200": {description: the result, content: {application/json: {schema: {$ref: "#/components/schemas/Explanation"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/zone:
    get:
      tags: [read]
      summary: "The served records in canonical order, paginated. Without `name`, the list of zones"
      parameters:
        - {name: name, in: query, schema: {type: string}, description: a zone or a name in it; subdomains are included, example: gtm.example.com}
        - {name: client, in: query, schema: {type: string}, description: the client address for which answers are shown, example: 192.0.2.1}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 200}}
        - {name: after, in: query, schema: {type: string}, description: the `next` of the previous page}
      responses:
        "200": {description: a page, content: {application/json: {schema: {$ref: "#/components/schemas/Names"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/history:
    get:
      tags: [read]
      summary: "Journal entries, newest first, paginated"
      parameters:
        - {name: since, in: query, schema: {type: string}, description: "a time, or an age such as 2h", example: 2h}
        - {name: until, in: query, schema: {type: string}}
        - {name: service, in: query, schema: {type: string}}
        - {name: datacenter, in: query, schema: {type: string}}
        - {name: kind, in: query, schema: {type: string}, description: "transition, command, hook, reload, or one message: member-down"}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: before, in: query, schema: {type: integer}, description: the `next` of the previous page}
      responses:
        "200": {description: a page, content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/incidents:
    get:
      tags: [reports]
      summary: "Past and open incidents and drills, newest first"
      parameters:
        - {name: since, in: query, schema: {type: string}, description: a time or an age, example: 2h}
        - {name: until, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 50}}
      responses:
        "200": {description: the list, content: {application/json: {schema: {$ref: "#/components/schemas/PastIncidents"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/report:
    get:
      tags: [reports]
      summary: "The report of an incident, a drill or a period"
      parameters:
        - {name: id, in: query, schema: {type: string}, description: "an id of /v1/incidents, an `incident` label, or last-drill"}
        - {name: since, in: query, schema: {type: string}, description: "instead of id: a time or an age", example: 2h}
        - {name: until, in: query, schema: {type: string}}
      responses:
        "200": {description: the report, content: {application/json: {schema: {$ref: "#/components/schemas/IncidentReport"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/traffic:
    get:
      tags: [read]
      summary: "The answers and the health of each datacenter in a period"
      parameters:
        - {name: since, in: query, required: true, schema: {type: string}, description: a time or an age, example: 2h}
        - {name: until, in: query, schema: {type: string}}
        - {name: service, in: query, schema: {type: string}, description: "without it, all services together"}
      responses:
        "200": {description: the figures, content: {application/json: {schema: {$ref: "#/components/schemas/Traffic"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/events:
    get:
      tags: [read]
      summary: A stream of server-sent events
      description: |
        Events are `transition` (as in `record` of the history, with its id), `command`, `hook` and `reload` (as entries of the history).
        An idle stream gets a comment every 15 s. By default there are at most 16 streams, 6 for each address, and 16 on the control
        socket. A reader that is 32 MiB behind is disconnected. A client that reconnects with Last-Event-ID resumes there, if at most 1,024 events have passed.
      parameters: [{name: Last-Event-ID, in: header, schema: {type: string}}]
      responses: {"200": {description: a stream, content: {text/event-stream: {}}}, "503": {$ref: "#/components/responses/Error"}}
  /v1/latency:
    get:
      tags: [read]
      summary: The measured round-trip times
      parameters: [{name: client, in: query, schema: {type: string}}]
      responses: {"200": {description: the known round-trip times, content: {application/json: {schema: {$ref: "#/components/schemas/Latencies"}}}}, "400": {$ref: "#/components/responses/Error"}}
    post:
      tags: [write]
      summary: Add measured round-trip times
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody: {content: {application/json: {schema: {type: object, required: [measurements], properties: {reason: {type: string, description: records the request in the history}, measurements: {type: array, items: {$ref: "#/components/schemas/Measurement"}}}}}}}
      responses: {"200": {description: whether the measurements are used, content: {application/json: {schema: {$ref: "#/components/schemas/Intake"}}}}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}}
  /v1/what-if:
    get:
      tags: [read]
      summary: Predict the answers and the load after the loss of datacenters
      parameters:
        - {name: lose, in: query, schema: {type: string}, description: "datacenters, separated by commas", example: west}
        - {name: down, in: query, schema: {type: string}}
        - {name: load, in: query, schema: {type: string}}
      responses: {"200": {description: the result, content: {application/json: {schema: {$ref: "#/components/schemas/WhatIf"}}}}, "400": {$ref: "#/components/responses/Error"}, "503": {$ref: "#/components/responses/Error"}}
  /v1/reload:
    post:
      tags: [write]
      summary: Reload the configuration. Removing more than half of the services or zones requires `force`
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {force: {type: boolean}, reason: {type: string}}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}}
  /v1/compare:
    post:
      tags: [write]
      summary: "Show how a configuration would change keys, static records and answers, without loading it"
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {file: {type: string, description: an absolute path; the default is the daemon's configuration file. At control.listen only files in the directory of that file are read}, texts: {type: object, additionalProperties: {type: string}, description: "the contents of the file and of every file that it names, by absolute path, at most 32 MiB. If given, no file is read"}, probed: {type: array, items: {type: object}, description: "the results of `check-config --verify`. This field, and the response to it, are meant only for fairwayctl"}}}}}}
      responses: {"200": {description: the result, content: {application/json: {schema: {$ref: "#/components/schemas/Compared"}}}}, "400": {$ref: "#/components/responses/Error"}, "503": {$ref: "#/components/responses/Error"}}
  /v1/baseline:
    post:
      tags: [write]
      summary: "What works now, for `check-config --verify`. Only on the control socket"
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {}}}}}
      responses: {"200": {description: its fields are meant only for fairwayctl, content: {application/json: {schema: {type: object}}}}, "400": {$ref: "#/components/responses/Error"}, "403": {$ref: "#/components/responses/Error"}, "503": {$ref: "#/components/responses/Error"}}
  /v1/test-page:
    post:
      tags: [write]
      summary: "Send each Alertmanager a test page, and respond when it is resolved"
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {timeout: {type: string, example: 60s, description: from 5s to 10m}}}}}}
      responses:
        "200": {description: the worst result and that of each Alertmanager, content: {application/json: {schema: {type: object, required: [result, alertmanagers], properties: {result: {type: string, enum: [delivered, unconfirmed, failed]}, alertmanagers: {type: array, items: {type: object, properties: {host: {type: string}, result: {type: string, enum: [delivered, unconfirmed, failed]}, detail: {type: string}}}}}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/upgrade:
    post: {tags: [write], summary: "Hand over to the installed executable, and respond when it serves or has failed", parameters: [{$ref: "#/components/parameters/Key"}], requestBody: {content: {application/json: {schema: {type: object, additionalProperties: false, properties: {reason: {type: string, description: shown in the history}}}}}}, responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}}}
  /v1/push/{check}:
    post:
      tags: [write]
      summary: Report the health of a datacenter to a push check
      parameters: [{name: check, in: path, required: true, schema: {type: string}, example: says}]
      requestBody: {content: {application/json: {}}}
      responses: {"200": {description: accepted; `warning` names an unknown field}, "400": {$ref: "#/components/responses/Error"}, "401": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}}
  /v1/drain:
    post:
      tags: [write]
      summary: Take a datacenter or service out of rotation. Probes continue
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, address: {type: string, description: only this IP address}, share: {type: string, example: "30%", description: only this part of the traffic}, reason: {type: string, description: required except in a dry run}, for: {type: string, example: 4h, description: by default until it is ended}, force: {type: boolean}, this_node: {type: boolean, description: do not share the override with the other nodes of a cluster}, dry_run: {type: boolean, description: "change nothing, and return the effects or the refusal"}, while_frozen: {type: boolean}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/undrain:
    post:
      tags: [write]
      summary: End a drain
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, address: {type: string}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/weight:
    post:
      tags: [write]
      summary: Set the weights of a service's datacenters
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service, weights], properties: {service: {type: string}, weights: {type: object, additionalProperties: {type: integer, minimum: 0, maximum: 1000000}, description: by datacenter}, reason: {type: string, description: required except in a dry run}, for: {type: string, example: 4h, description: by default until they are reset}, over: {type: string, example: 10m, description: the duration of a shift in steps}, dry_run: {type: boolean}, force: {type: boolean}, while_frozen: {type: boolean}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/reset-weight:
    post:
      tags: [write]
      summary: Return to the configured weights
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service], properties: {service: {type: string}, dry_run: {type: boolean}, force: {type: boolean}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/maintenance:
    post:
      tags: [write]
      summary: Take a datacenter or service out of rotation for planned work
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [reason], properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, reason: {type: string}, for: {type: string, example: 4h, description: by default until it is ended}, force: {type: boolean}, this_node: {type: boolean, description: do not share the override with the other nodes of a cluster}, while_frozen: {type: boolean}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/end-maintenance:
    post:
      tags: [write]
      summary: End maintenance
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/force-up:
    post:
      tags: [write]
      summary: "Treat a datacenter or service as healthy, regardless of its checks"
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [reason], properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, reason: {type: string}, for: {type: string, example: 4h}, force: {type: boolean}, this_node: {type: boolean, description: do not share the override with the other nodes of a cluster}, while_frozen: {type: boolean}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/force-down:
    post:
      tags: [write]
      summary: "Treat a datacenter or service as unhealthy, regardless of its checks"
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [reason], properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, reason: {type: string}, for: {type: string, example: 4h, description: by default until it is ended}, force: {type: boolean}, this_node: {type: boolean, description: do not share the override with the other nodes of a cluster}, while_frozen: {type: boolean}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/unforce:
    post:
      tags: [write]
      summary: End a force-up or force-down
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, force: {type: boolean}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/freeze:
    post:
      tags: [write]
      summary: Freeze the DNS answers
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [reason], properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, reason: {type: string}, for: {type: string, example: 4h}, force: {type: boolean}, this_node: {type: boolean, description: do not share the override with the other nodes of a cluster}, while_frozen: {type: boolean}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/unfreeze:
    post:
      tags: [write]
      summary: End a freeze
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {service: {type: string}, datacenter: {type: string}, tag: {type: string}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/failover:
    post:
      tags: [write]
      summary: Fail a service over to another datacenter
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service, to], properties: {service: {type: string}, to: {type: string}, accept_claim: {type: boolean}, accept_two_primaries: {type: boolean}, accept_unknown: {type: boolean}, accept_unhealthy: {type: boolean}, dry_run: {type: boolean, description: "change nothing, and return the effects or the refusal"}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/failback:
    post:
      tags: [write]
      summary: Fail a service back to its preferred datacenter
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service], properties: {service: {type: string}, accept_unhealthy: {type: boolean}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/approve:
    post:
      tags: [write]
      summary: Approve a pending failover or switchover
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [id], properties: {id: {type: string}, dry_run: {type: boolean}, accept_two_primaries: {type: boolean}, accept_unknown: {type: boolean}, accept_unhealthy: {type: boolean}, without_cluster: {type: boolean, description: confirms that the shared records are unreachable and that no other name server runs the hooks}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/switch:
    post:
      tags: [write]
      summary: Start a planned switchover
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service, to], properties: {service: {type: string}, to: {type: string}, dry_run: {type: boolean}, accept_unhealthy: {type: boolean}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/abort:
    post:
      tags: [write]
      summary: Abort a failover or switchover
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service], properties: {service: {type: string}, force: {type: boolean}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/preflight:
    post:
      tags: [write]
      summary: Run the preflight hook for each failover target. The results appear in the status
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service], properties: {service: {type: string}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/rejoin:
    post:
      tags: [write]
      summary: Run the rejoin hook again, after it has failed or was lost with its name server
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [service], properties: {service: {type: string}, while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/drill:
    post:
      tags: [write]
      summary: Start a drill that simulates the loss of a datacenter
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [datacenter], properties: {datacenter: {type: string}, reason: {type: string}, for: {type: string, example: 10m}, with_hooks: {type: boolean}, while_frozen: {type: boolean}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/abort-drill:
    post:
      tags: [write]
      summary: End the drill
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {while_frozen: {type: boolean}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/kubernetes-accept:
    post:
      tags: [write]
      summary: "Confirm that missing Kubernetes objects are deleted, or else release the addresses of deleted objects"
      parameters: [{$ref: "#/components/parameters/Key"}]
      requestBody:
        content: {application/json: {schema: {type: object, additionalProperties: false, required: [datacenter], properties: {datacenter: {type: string}, reason: {type: string, description: shown in the history}}}}}
      responses: {"200": {$ref: "#/components/responses/Result"}, "400": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Refused"}, "422": {$ref: "#/components/responses/Error"}}
  /v1/external-dns/{datacenter}:
    get:
      tags: [external-dns]
      summary: The domains whose records may be set
      parameters: [{$ref: "#/components/parameters/Datacenter"}]
      responses:
        "200": {description: the domains, content: {application/external.dns.webhook+json;version=1: {schema: {type: object, required: [include], properties: {include: {type: array, items: {type: string}}}}}}}
        "401": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "503": {$ref: "#/components/responses/Error"}
  /v1/external-dns/{datacenter}/records:
    get:
      tags: [external-dns]
      summary: "The records that ExternalDNS has set, unmodified"
      parameters: [{$ref: "#/components/parameters/Datacenter"}]
      responses: {"200": {$ref: "#/components/responses/DnsRecords"}, "401": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "406": {$ref: "#/components/responses/Error"}, "503": {$ref: "#/components/responses/Error"}}
    post:
      tags: [external-dns]
      summary: Set and delete records. They are stored before the response
      parameters: [{$ref: "#/components/parameters/Datacenter"}]
      requestBody:
        content:
          application/external.dns.webhook+json;version=1:
            schema:
              type: object
              properties:
                create: {$ref: "#/components/schemas/DnsRecords"}
                updateOld: {$ref: "#/components/schemas/DnsRecords"}
                updateNew: {$ref: "#/components/schemas/DnsRecords"}
                delete: {$ref: "#/components/schemas/DnsRecords"}
      responses: {"204": {description: stored}, "400": {$ref: "#/components/responses/Error"}, "401": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "413": {$ref: "#/components/responses/Error"}, "415": {$ref: "#/components/responses/Error"}, "503": {$ref: "#/components/responses/Error"}}
  /v1/external-dns/{datacenter}/adjustendpoints:
    post:
      tags: [external-dns]
      summary: Filter the proposed records down to those that the configuration allows
      parameters: [{$ref: "#/components/parameters/Datacenter"}]
      requestBody: {content: {application/external.dns.webhook+json;version=1: {schema: {$ref: "#/components/schemas/DnsRecords"}}}}
      responses: {"200": {$ref: "#/components/responses/DnsRecords"}, "400": {$ref: "#/components/responses/Error"}, "401": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "406": {$ref: "#/components/responses/Error"}, "413": {$ref: "#/components/responses/Error"}, "415": {$ref: "#/components/responses/Error"}, "503": {$ref: "#/components/responses/Error"}}
  /v1/names:
    get:
      tags: [teams]
      summary: The names of a team
      parameters: [{$ref: "#/components/parameters/Team"}]
      responses: {"200": {description: the result, content: {application/json: {schema: {$ref: "#/components/schemas/TeamNames"}}}}, default: {$ref: "#/components/responses/TeamRefused"}}
    post:
      tags: [teams]
      summary: "Write several names: all of them, or none"
      parameters: [{$ref: "#/components/parameters/Team"}, {$ref: "#/components/parameters/DryRun"}, {$ref: "#/components/parameters/Force"}, {$ref: "#/components/parameters/Reason"}, {$ref: "#/components/parameters/Prune"}, {$ref: "#/components/parameters/HandOver"}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, additionalProperties: false, required: [names], properties: {names: {type: object, additionalProperties: {$ref: "#/components/schemas/TeamName"}}}}}}}
      responses: {"200": {$ref: "#/components/responses/TeamWritten"}, default: {$ref: "#/components/responses/TeamRefused"}}
  /v1/names/{name}:
    get:
      tags: [teams]
      summary: The body that was written for a name
      parameters: [{$ref: "#/components/parameters/Name"}, {$ref: "#/components/parameters/Team"}]
      responses: {"200": {description: the result, headers: {ETag: {schema: {type: string}}}, content: {application/json: {schema: {$ref: "#/components/schemas/TeamName"}}}}, default: {$ref: "#/components/responses/TeamRefused"}}
    put:
      tags: [teams]
      summary: Create or replace a name
      parameters: [{$ref: "#/components/parameters/Name"}, {$ref: "#/components/parameters/Team"}, {$ref: "#/components/parameters/DryRun"}, {$ref: "#/components/parameters/Force"}, {$ref: "#/components/parameters/Reason"}, {$ref: "#/components/parameters/HandOver"}, {$ref: "#/components/parameters/IfMatch"}, {$ref: "#/components/parameters/IfNoneMatch"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/TeamName"}}}}
      responses: {"200": {$ref: "#/components/responses/TeamWritten"}, default: {$ref: "#/components/responses/TeamRefused"}}
    delete:
      tags: [teams]
      summary: Delete a name with its registered addresses
      parameters: [{$ref: "#/components/parameters/Name"}, {$ref: "#/components/parameters/Team"}, {$ref: "#/components/parameters/DryRun"}, {$ref: "#/components/parameters/Force"}, {$ref: "#/components/parameters/Reason"}, {$ref: "#/components/parameters/IfMatch"}]
      responses: {"200": {$ref: "#/components/responses/TeamWritten"}, default: {$ref: "#/components/responses/TeamRefused"}}
  /v1/names/{name}/addresses/{address}:
    put:
      tags: [teams]
      summary: Register a server in a service
      parameters: [{$ref: "#/components/parameters/Name"}, {$ref: "#/components/parameters/Address"}, {$ref: "#/components/parameters/Team"}, {$ref: "#/components/parameters/DryRun"}, {$ref: "#/components/parameters/Force"}, {$ref: "#/components/parameters/Reason"}]
      responses: {"200": {$ref: "#/components/responses/TeamWritten"}, default: {$ref: "#/components/responses/TeamRefused"}}
    delete:
      tags: [teams]
      summary: Remove a registered server
      parameters: [{$ref: "#/components/parameters/Name"}, {$ref: "#/components/parameters/Address"}, {$ref: "#/components/parameters/Team"}, {$ref: "#/components/parameters/DryRun"}, {$ref: "#/components/parameters/Force"}, {$ref: "#/components/parameters/Reason"}]
      responses: {"200": {$ref: "#/components/responses/TeamWritten"}, default: {$ref: "#/components/responses/TeamRefused"}}
  /v1/acme/present:
    post:
      tags: [teams]
      summary: Add the TXT value of an ACME challenge
      parameters: [{$ref: "#/components/parameters/Team"}, {$ref: "#/components/parameters/DryRun"}, {$ref: "#/components/parameters/Force"}, {$ref: "#/components/parameters/Reason"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Challenge"}}}}
      responses: {"200": {$ref: "#/components/responses/TeamWritten"}, default: {$ref: "#/components/responses/TeamRefused"}}
  /v1/acme/cleanup:
    post:
      tags: [teams]
      summary: Remove the TXT value of an ACME challenge
      parameters: [{$ref: "#/components/parameters/Team"}, {$ref: "#/components/parameters/DryRun"}, {$ref: "#/components/parameters/Force"}, {$ref: "#/components/parameters/Reason"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Challenge"}}}}
      responses: {"200": {$ref: "#/components/responses/TeamWritten"}, default: {$ref: "#/components/responses/TeamRefused"}}
components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: "at control.listen; the control socket needs none. A command that a limited token does not permit gets status 403"}
  parameters:
    Key:
      name: Idempotency-Key
      in: header
      description: |
        1 to 200 bytes. A repeated request with the same key is executed once, and gets the same response for a day, but not after a
        restart. The status is 422 if the key was used for another request, and 409 while the first request is in progress.
      schema: {type: string, maxLength: 200}
    Datacenter: {name: datacenter, in: path, required: true, schema: {type: string}, example: east}
    Name: {name: name, in: path, required: true, schema: {type: string}, example: www.shop.gtm.example.com}
    Address: {name: address, in: path, required: true, schema: {type: string}, example: 192.0.2.10}
    Team: {name: team, in: query, schema: {type: string}, description: "the default is the team of the token, or else that of the name"}
    DryRun: {name: dry_run, in: query, schema: {type: boolean}, description: "validate and probe, but store nothing"}
    Force: {name: force, in: query, schema: {type: boolean}, description: "skip the probes, and allow the loss of a service's last address or of more than half of the names"}
    Reason: {name: reason, in: query, schema: {type: string, maxLength: 1000}, description: shown in the history}
    Prune: {name: prune, in: query, schema: {type: boolean}, description: "delete the team's other names"}
    HandOver: {name: hand_over, in: query, schema: {type: boolean}, description: "for operators: store a name that the configuration files still have"}
    IfMatch: {name: If-Match, in: header, schema: {type: string}, description: "the `ETag` that the name must have"}
    IfNoneMatch: {name: If-None-Match, in: header, schema: {type: string}, description: "`*`: the name must not exist"}
  responses:
    TeamWritten:
      description: stored and served, unless it is a dry run
      headers: {Fairway-Pending: {schema: {type: string}, description: "the same as `pending`; absent if that is empty"}}
      content: {application/json: {schema: {$ref: "#/components/schemas/TeamWritten"}}}
    TeamRefused:
      description: |
        400: invalid. 403: not granted to the token or the team. 404: there is no such name. 409: the files have the name, the service is
        frozen, a limit is reached, or a working endpoint would fail. 412: a precondition does not hold. 413: too large. 429: too many
        requests. 503: try again. Only after a 503 may a write have been stored.
      content: {application/json: {schema: {$ref: "#/components/schemas/TeamRefused"}}}
    DnsRecords: {description: records, content: {application/external.dns.webhook+json;version=1: {schema: {$ref: "#/components/schemas/DnsRecords"}}}}
    Page: {description: HTML, content: {text/html: {}}}
    Text: {description: plain text, content: {text/plain: {}}}
    Status: {description: the report, content: {application/json: {schema: {$ref: "#/components/schemas/Status"}}}}
    Result: {description: accepted, content: {application/json: {schema: {$ref: "#/components/schemas/Result"}}}}
    Refused: {description: refused in the current state; `message` has the reason, content: {application/json: {schema: {$ref: "#/components/schemas/Result"}}}}
    Error: {description: "the request is invalid, unauthorized, names an unknown object, or timed out", content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
  schemas:
    TeamName:
      type: object
      properties:
        service: {type: object, additionalProperties: true, description: "the keys of `services.*` that docs/teams.md allows"}
        records: {type: array, items: {type: string, example: 300 MX 10 mail.example.com.}}
    TeamNames:
      type: object
      required: [team, generation, names, addresses, left_out]
      properties:
        team: {type: string}
        generation: {type: integer, description: grows with each write of the team}
        names: {type: object, additionalProperties: {$ref: "#/components/schemas/TeamName"}}
        addresses: {type: object, description: "the registered servers, by name", additionalProperties: {type: array, items: {type: string}}}
        left_out: {type: object, description: "why this name server does not serve a stored name or address", additionalProperties: {type: string}}
    TeamProblem:
      type: object
      required: [name, pointer, message]
      properties: {name: {type: string}, pointer: {type: string, description: a JSON pointer into the request}, message: {type: string}}
    TeamRefused:
      type: object
      required: [error]
      properties: {error: {type: string}, problems: {type: array, maxItems: 200, items: {$ref: "#/components/schemas/TeamProblem"}}}
    TeamWritten:
      type: object
      required: [generation, dry_run, changes, warnings, pending]
      properties:
        generation: {type: integer}
        dry_run: {type: boolean}
        changes:
          type: array
          items:
            type: object
            required: [name, change, keys]
            properties:
              name: {type: string}
              change: {type: string, enum: [created, changed, deleted]}
              keys:
                type: array
                items: {type: object, properties: {key: {type: string}, before: {type: string, nullable: true}, after: {type: string, nullable: true}}}
        warnings: {type: array, maxItems: 200, items: {$ref: "#/components/schemas/TeamProblem"}}
        pending: {type: array, items: {type: string}, description: the nodes that have not confirmed that they serve the write}
    Challenge:
      type: object
      required: [fqdn, value]
      properties: {fqdn: {type: string, example: _acme-challenge.www.shop.gtm.example.com.}, value: {type: string}}
    DnsRecords:
      type: array
      nullable: true
      items:
        type: object
        required: [dnsName, recordType]
        properties:
          dnsName: {type: string, maxLength: 4096}
          recordType: {type: string, example: A}
          targets: {type: array, items: {type: string, maxLength: 4096}}
          setIdentifier: {type: string}
          recordTTL: {type: integer}
          labels: {type: object, additionalProperties: {type: string}}
          providerSpecific: {type: array, items: {type: object, properties: {name: {type: string}, value: {type: string}}}}
    Measurement:
      type: object
      required: [prefix, datacenter, rtt_ms]
      properties:
        prefix: {type: string, description: "a network, or an address", example: 192.0.2.0/24}
        datacenter: {type: string}
        rtt_ms: {type: number, minimum: 0, exclusiveMinimum: true, maximum: 60000}
    Error: {type: object, required: [error], properties: {error: {type: string}}}
    Result:
      type: object
      required: [accepted, message, details]
      properties:
        accepted: {type: boolean}
        message: {type: string}
        details: {type: array, items: {type: string}}
        not_stored: {type: string, description: "present if the change could not be written to disk, with the reason. The change is in effect, but a restart may lose it"}
    Compared:
      type: object
      required: [loads, problems]
      properties:
        loads: {type: boolean, description: "whether the configuration is valid; if not, only `problems` is set"}
        problems: {type: array, items: {type: string}}
        restart: {type: [string, "null"], description: a key whose change needs a restart}
        loses: {type: [string, "null"], description: "why a reload has to be forced"}
        key_losses: {type: array, items: {type: string}, description: a warning for each signed zone whose key would be removed or replaced}
        keys:
          type: array
          items:
            type: object
            required: [change, key, before, after]
            properties: {change: {enum: [added, removed, changed]}, key: {type: string}, before: {type: [string, "null"]}, after: {type: [string, "null"]}}
        services:
          type: array
          description: "services whose answer would change, with one entry for each group of clients"
          items:
            type: object
            required: [service, clients, before, after, preferred_before, preferred_after, ttl_before, ttl_after, why]
            properties:
              service: {type: string}
              clients: {type: [string, "null"], description: "one network of the group, and the number of other networks"}
              before: {type: [string, "null"]}
              after: {type: [string, "null"]}
              preferred_before: {type: [string, "null"]}
              preferred_after: {type: [string, "null"]}
              ttl_before: {type: integer}
              ttl_after: {type: integer}
              why: {type: string}
        services_same: {type: integer}
        harms: {type: array, description: "the services that work now, and would fail", items: {type: object, properties: {service: {type: string}, text: {type: string}}}}
        names:
          type: array
          description: names whose static records would change
          items: {type: object, required: [change, name], properties: {change: {enum: [added, removed, changed]}, name: {type: string}}}
        assumed: {type: array, items: {type: string}, description: "targets that are not probed yet, and are assumed to be healthy"}
    Version:
      type: object
      required: [version, pid, started, configuration]
      properties: {version: {type: string}, pid: {type: integer}, started: {type: string}, configuration: {type: string}}
    Status:
      type: object
      required: [at, generation, doubt, alarms, services, members, overrides]
      properties:
        at: {type: string}
        generation: {type: integer, description: sequence number of the published answers; never decreases}
        doubt: {type: boolean, description: this node suspects that it is isolated (self-doubt)}
        headline: {type: string, description: the overall state in one sentence}
        incidents: {type: array, items: {$ref: "#/components/schemas/Incident"}, description: "the open incidents, the most severe first"}
        alarms: {type: array, items: {$ref: "#/components/schemas/Alarm"}}
        datacenters: {type: array, items: {$ref: "#/components/schemas/Datacenter"}, description: load and capacity of each datacenter}
        drill: {$ref: "#/components/schemas/Drill"}
        services: {type: array, items: {$ref: "#/components/schemas/Service"}}
        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
        cluster: {$ref: "#/components/schemas/Cluster"}
        clients: {$ref: "#/components/schemas/Clients"}
        ignored:
          type: array
          description: Kubernetes objects whose request to join a service is refused; absent if there are none
          items: {type: object, required: [object, why], properties: {object: {type: string}, why: {type: string}}}
        overrides: {type: array, items: {$ref: "#/components/schemas/Override"}}
    Alarm:
      type: object
      required: [id, severity, service, datacenter, text, since]
      properties: {id: {type: string}, severity: {enum: [info, warning, critical]}, service: {type: string}, datacenter: {type: string}, text: {type: string}, since: {type: string}, drill: {type: boolean, description: caused by a drill}, incident: {type: string, description: the incident that it belongs to}, planned: {type: boolean, description: caused by planned work}, offers: {$ref: "#/components/schemas/Offers"}}
    Offers:
      type: array
      description: commands, each with the condition under which to run it
      items: {type: object, required: [condition, command], properties: {condition: {type: string}, command: {type: string}}}
    Cluster:
      type: object
      description: the cluster of name servers; absent on a single node
      required: [name, node, cut_off_since, nodes]
      properties:
        name: {type: string}
        node: {type: string, description: the name of this node}
        pair: {type: boolean, description: "both nodes have `cluster.pair`, as far as this one knows"}
        cut_off_since: {type: string, nullable: true, description: this node reaches too few of the others}
        nodes:
          type: array
          items:
            type: object
            required: [name, datacenter, role, heard, since, why]
            properties:
              name: {type: string}
              datacenter: {type: string}
              role: {enum: [full, witness]}
              heard: {type: boolean, description: connected in both directions}
              since: {type: string}
              why: {type: string, description: the reason why it is unreachable}
              stopped: {type: boolean, description: "it shut down cleanly, and its last votes still count"}
              version: {type: string, description: as last reported; empty if it has never connected}
              configuration: {enum: [same, differs, unknown], description: compared with this node's}
              differing_sections: {type: array, items: {type: string}}
              differing_records: {type: array, items: {type: string}, description: the zones whose configured records differ}
              differing_keys: {type: array, items: {type: string}, description: the zones whose public keys differ}
              etcd: {enum: [ok, no_access, none, unknown]}
              clock_offset_ms: {type: integer, nullable: true, description: how far its clock is ahead of this node's}
        hooks:
          type: array
          description: which node would run the hooks if a datacenter were lost with its nodes
          items:
            type: object
            required: [datacenter, node, why, services, example]
            properties:
              datacenter: {type: string}
              node: {type: string, nullable: true, description: null if no hook would start automatically}
              why: {type: string, description: the reason why no hook would start}
              services: {type: integer, description: how many services this entry is about}
              example: {type: string, description: the first of them}
    Incident:
      type: object
      required: [id, severity, planned, text, outcome, since, datacenter, services, next]
      properties:
        id: {type: string, description: "identifies the cause, for example datacenter-east"}
        uid: {type: string, description: "identifies the stored incident, on all nodes of a cluster, from its first alarm to its end, through restarts; causes that it has absorbed share it"}
        severity: {enum: [info, warning, critical]}
        planned: {type: boolean, description: caused by planned work}
        text: {type: string, description: the cause}
        outcome: {type: string, description: the effect on services}
        since: {type: string}
        datacenter: {type: string, description: empty if the incident concerns no single datacenter}
        services: {type: array, items: {type: string}, description: the affected services}
        next: {type: array, items: {type: string}, description: the commands that an operator should run next}
        offers: {$ref: "#/components/schemas/Offers"}
    Datacenter:
      type: object
      required: [name, capacity, load, use, services, answers]
      properties:
        name: {type: string}
        capacity: {type: number, nullable: true}
        load: {type: number, nullable: true, description: "in the unit of the capacity, or a fraction if no capacity is configured"}
        use: {type: number, nullable: true, description: load as a fraction of the capacity}
        services: {type: number, description: the sum of its shares of all services}
        answers: {type: integer, description: the number of services that are served from it}
    Drill:
      type: object
      nullable: true
      description: the running or the most recent drill
      required: [datacenter, running, reason, operator, with_hooks, since, until, ended, seen_ms, decided_ms, published_ms, held]
      properties:
        datacenter: {type: string}
        running: {type: boolean}
        reason: {type: string}
        operator: {type: string}
        with_hooks: {type: boolean}
        since: {type: string}
        until: {type: string}
        ended: {type: string, description: why it ended}
        seen_ms: {type: number, nullable: true, description: from its start to the first probe that detected the loss}
        decided_ms: {type: number, nullable: true}
        published_ms: {type: number, nullable: true}
        held: {type: array, items: {type: string}, description: "services that did not fail over, with the reason"}
    Switch:
      type: object
      nullable: true
      required: [id, cause, step, from, to, reason, operator, started, step_since]
      properties:
        id: {type: string}
        cause: {type: string}
        step: {type: string, description: "prepare, fence, promote, await role, old answers, awaiting approval, ..."}
        from: {type: string}
        to: {type: string}
        reason: {type: string}
        operator: {type: string}
        started: {type: string}
        step_since: {type: string}
        resume: {type: string, description: the step at which an approval resumes}
        fence_begun: {type: boolean}
        approved: {type: boolean}
        while_frozen: {type: boolean}
        blind: {type: boolean, description: the replication lag of the target is unknown}
        by_window: {type: boolean, description: always false}
        by_primary: {type: boolean, description: "it waits because the primary is alive, and continues when the primary is gone"}
        data_judged: {type: boolean}
        announced: {type: integer, description: "for a switchover, the lifetime in ms of the answers given before it was requested"}
        failure: {type: string}
        no_loss: {type: boolean, description: it was requested while the primary was healthy and may lose no write}
        warnings: {type: array, items: {type: string}, description: what its hooks have reported without failing}
        progress_text: {type: string, description: the newest progress that the running hook has reported}
        fence_warning: {type: string, description: "set if its fence failed, was skipped, or keeps a healthy primary down"}
    Followed:
      type: object
      nullable: true
      required: [datacenter, system, epoch]
      properties: {datacenter: {type: string}, system: {type: string}, epoch: {type: integer, nullable: true}}
    Service:
      type: object
      required: [name, policy, state, active, preferred, reason, since, ttl, endpoints, survives, designed_to_survive]
      properties:
        name: {type: string, description: "with `families: independent` each address family is a service, such as www.example.com AAAA"}
        policy: {type: string}
        state: {type: string, description: "serving, undecided, frozen, held: no primary, all down: last_good, ..."}
        active: {type: string}
        preferred: {type: string}
        reason: {type: string}
        since: {type: string}
        ttl: {type: integer}
        endpoints: {type: array, items: {$ref: "#/components/schemas/Endpoint"}}
        switch: {$ref: "#/components/schemas/Switch"}
        switch_node: {type: string, description: the node that runs this switch; empty for this node}
        untested_commits: {type: string, description: why a full disk of the primary would go unseen; empty unless the check lacks a privilege}
        rejoin_progress: {type: string, description: the newest progress that a rejoin hook running on this node has reported}
        last_switch:
          type: object
          nullable: true
          description: how the latest switch of this process ended
          required: [id, cause, to, done, reason]
          properties:
            id: {type: string}
            cause: {type: string}
            to: {type: string}
            done: {type: boolean}
            reason: {type: string}
            promote_error: {type: string, description: the failure of the last hook that promotes; empty if it succeeded or refused}
        answer_pending: {type: boolean, description: "the DNS still has the previous answer, because the new one waits for a write to disk (at most 3 s)"}
        preflights:
          type: array
          description: the latest run of the preflight hook for each other datacenter
          items:
            type: object
            required: [datacenter, pending, ended, failure]
            properties:
              datacenter: {type: string}
              pending: {type: boolean}
              ended: {type: string, nullable: true}
              failure: {type: string}
              warnings: {type: array, items: {type: string}, description: what the hook has reported without failing}
        followed: {$ref: "#/components/schemas/Followed"}
        survives: {type: integer, description: the number of failure domains whose loss it would survive now}
        designed_to_survive: {type: integer, description: the same number if all datacenters were healthy}
        group: {type: string, description: the group with which it fails over; empty without one}
        diverging_since: {type: string, nullable: true, description: since when two datacenters of an eventually consistent store accept writes without replication}
        last_fault:
          type: object
          nullable: true
          required: [datacenter, at, lag_ms]
          properties: {datacenter: {type: string}, at: {type: string}, lag_ms: {type: number, nullable: true}}
        objectives_missed: {type: string}
        trouble: {enum: [info, warning, critical], description: the severity of its worst unplanned alarm}
        failing: {type: boolean, description: its checks show that its clients are failing}
        incident: {type: string, description: the incident of its worst alarm; empty without an alarm}
        state_since: {type: string, nullable: true, description: "when its current state began, which may differ from `since`; null while it is healthy"}
        team: {type: string, description: the team that owns its name; empty if none does}
        has_database: {type: boolean, description: "the service has a `stateful` check; without one, `stateful` of its endpoints is always `ready`"}
        automatic_failover:
          type: object
          nullable: true
          description: whether a failover would complete automatically if the primary's datacenter were lost now, with its name servers and etcd members; null without a promote hook
          properties:
            ready: {type: boolean}
            why_not: {type: string, description: empty if ready}
            node: {type: string, description: "only in a pair that is ready: the node that would run the failover"}
            approval_required: {type: boolean, description: "the service is configured with `failover: approval`"}
            pending:
              type: object
              description: "only while a failover waits for `failover.after` or `no_primary_hold`: it starts if the outage lasts"
              properties:
                to: {type: string}
                starts: {type: string, format: date-time}
    Endpoint:
      type: object
      required: [datacenter, application, stateful, fit, share, addresses, reason, since]
      properties:
        datacenter: {type: string}
        application: {enum: [ready, unready, undecided]}
        stateful: {enum: [ready, unready, undecided]}
        fit: {type: boolean}
        excluded: {type: boolean, description: "by an operator, by weight 0, or named by no branch"}
        braked: {type: boolean, description: "unhealthy, but kept in rotation by the brake"}
        cold: {type: boolean, description: "a cold standby, or a promoted one whose application has not passed yet"}
        suppressed: {type: boolean, description: out of rotation because it is flapping}
        degraded: {type: boolean, description: ranks behind the healthy endpoints}
        in_plan: {type: boolean}
        observed_share: {type: number, nullable: true, description: "of this name server's answers in the last minute, or since they changed"}
        observed_answers: {type: integer, description: the number of those answers that named this datacenter}
        role: {type: string, nullable: true, enum: [primary, standby, null]}
        epoch: {type: integer, nullable: true}
        lag_ms: {type: number, nullable: true}
        load: {type: number, nullable: true}
        capacity: {type: number, nullable: true}
        use: {type: number, nullable: true, description: load as a fraction of the capacity}
        limit: {type: number, description: the largest share of any group of clients that its load allows}
        cap: {enum: ["", load, drain, ramp, reported_weight, max_share], description: what keeps its share below that of the policy}
        share: {type: number, minimum: 0, maximum: 1}
        addresses: {type: array, items: {type: string}}
        source: {type: string, description: "the origin of the addresses, such as `ingress shop/web in east`; empty for the configuration"}
        reason: {type: string}
        since: {type: string}
    Member:
      type: object
      required: [id, check, kind, target, datacenter, verdict, requirements, held, passes, fails, since]
      properties:
        id: {type: integer}
        check: {type: string}
        kind: {type: string}
        target: {type: string}
        datacenter: {type: string}
        services: {type: array, items: {type: string}, description: the services that use this target}
        verdict: {enum: [ready, unready, undecided]}
        requirements: {enum: [ready, unready, undecided], description: whether its reported facts satisfy the check}
        cold: {type: boolean, description: "it is in a cold standby, where it may be down"}
        held: {type: boolean, description: "it times out, but is not marked down because this node may be isolated"}
        votes: {type: object, additionalProperties: {enum: [none, pass, refused, silent]}, description: "in a cluster, by node; absent if it passes on all nodes"}
        dispute:
          type: object
          description: "present while it fails for some nodes of a cluster and passes for others"
          required: [passing, failing]
          properties:
            passing: {type: array, items: {type: string}}
            failing: {type: array, items: {type: object, required: [node, error], properties: {node: {type: string}, error: {type: string}}}}
        last:
          type: object
          nullable: true
          required: [outcome, reason, detail, facts, begun, ended]
          properties: {outcome: {type: string}, reason: {type: string}, detail: {type: string}, facts: {type: string}, begun: {type: string}, ended: {type: string}}
        lag_ms: {type: number, nullable: true}
        passes: {type: integer}
        fails: {type: integer}
        since: {type: string}
    Override:
      type: object
      required: [id, kind, service, datacenter, tag, reason, operator, since, expires]
      properties:
        id: {type: string}
        kind: {enum: [drain, maintenance, force-up, force-down, freeze, drill, weight, partial-drain, address-drain]}
        detail: {type: string, description: "of the last three kinds: the weights, the share or the address as text"}
        open_ended: {type: boolean, description: "it lasts until it is ended, and `expires` has no meaning"}
        weights: {type: object, additionalProperties: {type: integer}}
        step: {type: integer, description: completed steps of a shift}
        steps: {type: integer}
        paused: {type: string, description: why the shift does not advance}
        share: {type: number, description: the part of the traffic that is drained}
        address: {type: string}
        with_hooks: {type: boolean}
        this_node: {type: boolean, description: it is not shared with a cluster}
        service: {type: string}
        datacenter: {type: string}
        tag: {type: string}
        reason: {type: string}
        operator: {type: string}
        since: {type: string}
        expires: {type: string}
    Explanation:
      type: object
      required: [name, client, ttl, lines, answer]
      properties:
        name: {type: string}
        client: {type: string}
        ttl: {type: integer}
        type: {type: string}
        lines:
          type: array
          items:
            type: object
            required: [stage, subject, verdict, reason]
            properties: {stage: {type: string}, subject: {type: string}, verdict: {type: string}, reason: {type: string}}
        answer:
          type: array
          items:
            type: object
            required: [datacenter, addresses, cname, probability]
            properties:
              datacenter: {type: string}
              addresses: {type: array, items: {type: string}}
              cname: {type: string}
              probability: {type: number, minimum: 0, maximum: 1}
        wire:
          type: object
          description: "the DNS response, with its records in zone file format"
          required: [rcode, authoritative, answer, authority, additional]
          properties:
            rcode: {type: string}
            authoritative: {type: boolean}
            answer: {type: array, items: {type: string}}
            authority: {type: array, items: {type: string}}
            additional: {type: array, items: {type: string}}
    Names:
      type: object
      properties:
        zones: {type: array, items: {type: string}, description: only if no name was given}
        secondary_limits: {type: object, additionalProperties: {type: string}, description: "with `zones`: by zone, what its secondaries cannot follow"}
        name: {type: string}
        names:
          type: array
          items:
            type: object
            required: [name, kind, records]
            properties:
              name: {type: string}
              kind: {enum: [records, service, delegated, hidden, empty]}
              records: {type: array, items: {type: string}, description: in zone file format}
        next: {type: string, nullable: true, description: "`after` of the next page; null: this is the last"}
    Intake:
      type: object
      required: [accepted, message, details]
      properties:
        accepted: {type: boolean}
        message: {type: string}
        details: {type: array, items: {type: string}}
        frozen: {type: boolean, description: "a freeze keeps the measurements out of the answers until it ends"}
        networks:
          type: array
          description: each network that was measured, or displaced from a full table
          items:
            type: object
            required: [network, use]
            properties: {network: {type: string}, use: {type: string, enum: [counts, few_samples, one_datacenter, not_kept]}}
    Clients:
      type: object
      required: [files, queries, unlocated, unlocated_share]
      properties:
        files:
          type: array
          items:
            type: object
            required: [file, kind, made, age_seconds]
            properties:
              file: {type: string}
              kind: {type: string, enum: [geoip, latency]}
              made: {type: string, format: date-time, description: "its modification time, or a database's build time if that is earlier"}
              age_seconds: {type: integer}
        queries: {type: integer, description: "answers since the start of the process that depended on the client's location"}
        unlocated: {type: integer, description: "those for which neither the subnet nor the resolver was located"}
        unlocated_share: {type: number}
    Latencies:
      type: object
      required: [networks]
      properties: {networks: {type: array, items: {$ref: "#/components/schemas/Latency"}}}
    Latency:
      type: object
      required: [network, sites]
      properties:
        network: {type: string, example: 192.0.2.0/24}
        sites:
          type: array
          items:
            type: object
            required: [datacenter, mean_ms, weight, at, used_ms]
            properties:
              datacenter: {type: string}
              mean_ms: {type: number, description: the weighted mean; newer measurements count more}
              median_ms: {type: number, description: "the weighted median, on which routing is based"}
              weight: {type: number, description: "the effective number of measurements, which decays over time"}
              at: {type: string, format: date-time, description: "the latest measurement"}
              used_ms: {type: integer, nullable: true, description: the value used for routing; null until there are enough measurements}
    Shares:
      type: array
      items: {type: object, required: [datacenter, share], properties: {datacenter: {type: string}, share: {type: number}}}
    WhatIf:
      type: object
      required: [services, datacenters, warnings]
      properties:
        services:
          type: array
          items:
            type: object
            required: [name, fate, before, after, why]
            properties:
              name: {type: string}
              fate: {type: string}
              observed: {type: boolean, description: the shares are derived from counted answers}
              estimate: {type: boolean, description: "the shares depend on where the clients are, and too few have asked"}
              before: {$ref: "#/components/schemas/Shares"}
              after: {$ref: "#/components/schemas/Shares"}
              why: {type: string}
        datacenters:
          type: array
          items:
            type: object
            required: [name, lost, services_before, services_after, capacity, load_before, load_after, use_after]
            properties:
              name: {type: string}
              lost: {type: boolean}
              services_before: {type: integer}
              services_after: {type: integer}
              capacity: {type: number, nullable: true}
              load_before: {type: number, nullable: true}
              load_after: {type: number, nullable: true}
              use_after: {type: number, nullable: true, description: load over capacity}
        warnings: {type: array, items: {type: string}}
    PastIncidents:
      type: object
      required: [incidents, more]
      properties:
        incidents: {type: array, items: {$ref: "#/components/schemas/PastIncident"}}
        more: {type: boolean, description: older incidents were omitted}
    PastIncident:
      type: object
      properties:
        id: {type: string}
        type: {enum: [incident, drill]}
        since: {type: string}
        ended: {type: string, nullable: true}
        duration_ms: {type: integer}
        severity: {type: string}
        planned: {type: boolean}
        datacenter: {type: string}
        services: {type: integer, nullable: true}
        cause: {type: string}
        result: {type: string, nullable: true, description: "of a drill: running, pass or fail"}
        result_reason: {type: string, nullable: true}
    Achievement:
      type: object
      nullable: true
      properties:
        objective_ms: {type: integer, nullable: true}
        achieved_ms: {type: integer, nullable: true}
        status: {enum: [met, missed, unknown, no_objective]}
    IncidentReport:
      type: object
      properties:
        type: {enum: [incident, drill, period]}
        id: {type: string, nullable: true}
        node: {type: string}
        generated: {type: string}
        since: {type: string}
        until: {type: string, nullable: true, description: "null: still open"}
        cause: {type: string, nullable: true}
        incident: {type: object, nullable: true, description: as it is stored}
        drill:
          type: object
          nullable: true
          properties:
            id: {type: string}
            datacenter: {type: string}
            operator: {type: string}
            reason: {type: string}
            with_hooks: {type: boolean}
            since: {type: string}
            ended: {type: string, nullable: true}
            ended_because: {type: string}
            result: {enum: [running, pass, fail]}
            result_reason: {type: string}
        incidents: {type: array, items: {$ref: "#/components/schemas/PastIncident"}, description: the other incidents in this period}
        services:
          type: array
          items:
            type: object
            properties:
              name: {type: string}
              outages: {type: integer}
              since: {type: string}
              until: {type: string, nullable: true}
              downtime_ms: {type: integer}
              ttl_ms: {type: integer}
              rto: {$ref: "#/components/schemas/Achievement"}
              rpo: {$ref: "#/components/schemas/Achievement"}
              partial: {type: boolean, description: only some clients were affected}
              spans_restart: {type: boolean}
              last_outage:
                type: object
                properties:
                  datacenter: {type: string}
                  cause: {enum: [application, database, no_answer]}
                  end: {enum: [open, failed_over, recovered, removed, drill_ended]}
                  to: {type: string}
                  planned: {type: boolean}
                  needs_hooks: {type: boolean}
        traffic: {$ref: "#/components/schemas/Traffic"}
        actions:
          type: array
          items:
            type: object
            properties:
              at: {type: string}
              operator: {type: string}
              from: {type: string}
              command: {type: string}
              service: {type: string}
              datacenter: {type: string}
              switch: {type: string}
              reason: {type: string}
              message: {type: string}
              details: {type: array, nullable: true, items: {type: string}}
        restarts:
          type: array
          items:
            type: object
            properties:
              kind: {enum: [crash, stop, upgrade, unknown]}
              last_alive: {type: string, nullable: true}
              started: {type: string}
              version: {type: string}
        crashes: {type: integer}
        timeline:
          type: array
          items:
            type: object
            properties:
              at: {type: string}
              what: {type: string}
              service: {type: string}
              datacenter: {type: string}
              operator: {type: string}
              drill: {type: boolean}
              count: {type: integer, description: the number of history entries that it summarizes}
              text: {type: string}
        notes: {type: array, items: {type: string}, description: what the report lacks}
    Traffic:
      type: object
      nullable: true
      description: as this name server has observed it; null in a report if it cannot be read
      required: [since, until, answers_since, answers_until, answers, datacenters]
      properties:
        since: {type: string}
        until: {type: string, description: "at the latest the time of the last sample, which is up to 15 s old"}
        answers_since: {type: string, description: "answers are counted in whole steps, of which the first begins here"}
        answers_until: {type: string, description: the end of the last step}
        answers: {type: integer}
        datacenters:
          type: array
          items:
            type: object
            properties:
              name: {type: string, description: "empty: the static addresses of on_all_down"}
              answers: {type: integer, description: an answer with several datacenters is split among them}
              share: {type: number}
              healthy_ms: {type: integer}
              degraded_ms: {type: integer}
              down_ms: {type: integer}
              taken_out_ms: {type: integer}
              unknown_ms: {type: integer}
    History:
      type: object
      required: [entries, next]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/Entry"}}
        next: {type: integer, nullable: true, description: "`before` of the next page; null: this is the last"}
    Entry:
      type: object
      required: [number, at, kind, what, service, datacenter, operator, from, answered, record]
      properties:
        number: {type: integer}
        at: {type: string}
        kind: {enum: [transition, command, hook, reload]}
        what: {type: string}
        service: {type: string}
        datacenter: {type: string}
        operator: {type: string}
        from: {type: string, description: "control socket, an address, SIGHUP"}
        team: {type: string, description: the team that owns the service now; absent if none does}
        transition: {type: integer}
        answered: {type: string, nullable: true, description: when the resulting answer was published}
        drill: {type: boolean, description: caused by a drill or its recovery}
        record: {type: object, nullable: true}
        result: {type: object}
