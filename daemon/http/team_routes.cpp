// The routes by which teams manage their names: /v1/names and /v1/acme.
#include "daemon/http/control_api.hpp"

#include "config/load/idna.hpp"
#include "config/load/teams/json_tree.hpp"
#include "config/load/writing.hpp"
#include "config/text.hpp"
#include "daemon/json/writer.hpp"
#include "daemon/teams/team_admission.hpp"
#include "daemon/teams/team_writer.hpp"

#include <algorithm>

namespace fairway::daemon {
namespace {

constexpr std::string_view names_route = "/v1/names";
constexpr std::size_t most_listed_problems = 200;

/// Ends a request early.
struct TeamRequestRefused {
    HttpResponse response;
};

[[noreturn]] void refuse_team_request(int status, std::string_view why) {
    throw TeamRequestRefused{error(status, why)};
}

Name requested_name(const std::string& text) {
    std::string why;
    const auto name = load::parse_host(text, why);
    if (!name || name->is_root())
        refuse_team_request(400, "`" + presentable(text) + "` is not a domain name");
    return *name;
}

Written written_body(const std::string& body) {
    TeamProblems ignored;
    return load::written_in(load::read_json_tree(body, load::limits_of_name, ignored).value_or(load::Node()));
}

void write_problems(JsonWriter& json, const char* key, const TeamProblems& problems, bool of_list) {
    json.key(key).open('[');
    for (const TeamProblem& p : std::span(problems).first(std::min(problems.size(), most_listed_problems))) {
        const std::string prefix = of_list && !p.name.empty() ? "/names" + load::pointer_step(p.name) : "";
        json.open('{')
            .field("name", p.name)
            .field("pointer", prefix + p.pointer)
            .field("message", p.message)
            .close('}');
    }
    json.close(']');
}

HttpResponse team_write_response(const TeamWriteResult& result, bool of_list, bool dry_run) {
    JsonWriter json;
    json.open('{');
    if (result.status != 200) {
        write_problems(json.field("error", result.error), "problems", result.problems, of_list);
        return {result.status, json.close('}').take()};
    }
    json.field("generation", result.generation).field("dry_run", dry_run).key("changes").open('[');
    for (const auto& change : result.changes) {
        json.open('{').field("name", change.name).field("change", change.what).key("keys").open('[');
        if (!change.before.empty() && !change.after.empty())
            for (const KeyChange& key : differences(written_body(change.before), written_body(change.after)))
                json.open('{')
                    .field("key", key.key)
                    .field("before", key.before)
                    .field("after", key.after)
                    .close('}');
        json.close(']').close('}');
    }
    write_problems(json.close(']'), "warnings", result.warnings, of_list);
    HttpResponse response{200, json.field("pending", result.pending).close('}').take()};
    for (const std::string& node : result.pending) {
        std::string& header = response.headers["Fairway-Pending"];
        header += (header.empty() ? "" : ", ") + presentable(node);
    }
    return response;
}

class TeamRequest {
  public:
    TeamRequest(const TeamRouteParts& parts, TeamAdmission& admission, const HttpRequest& request,
                Asker asker)
        : parts_(parts), admission_(admission), request_(request), asker_(std::move(asker)) {}

    HttpResponse list() {
        if (!request_.reads() && request_.method != "POST") return not_allowed("GET, HEAD, POST");
        choose_team(nullptr);
        return request_.reads() ? read_list() : write_list();
    }

    HttpResponse name() {
        constexpr std::string_view addresses = "/addresses/";
        const std::string rest = request_.path.substr(names_route.size() + 1);
        const std::size_t slash = std::min(rest.find('/'), rest.size());
        const bool is_put = request_.method == "PUT", writes = is_put || request_.method == "DELETE";
        if (slash < rest.size() && !rest.substr(slash).starts_with(addresses))
            return error(400, "the path must be /v1/names/NAME or /v1/names/NAME/addresses/ADDRESS");
        const Name name = requested_name(rest.substr(0, slash));
        if (slash < rest.size())
            return writes ? write_address(name, rest.substr(slash + addresses.size()), is_put)
                          : not_allowed("PUT, DELETE");
        if (!writes && !request_.reads()) return not_allowed("GET, HEAD, PUT, DELETE");
        choose_team(&name);
        if (request_.reads()) return read_name(name);
        admit("names");
        policies::TeamChange change{policies::DeleteName{name}, header("if-match"), header("if-none-match")};
        if (!is_put) return write(std::move(change));
        const std::string body = load::json_of_tree(read_tree(request_.body, load::limits_of_name));
        change.what = policies::PutNames{{{name, body}}};
        HttpResponse response = write(std::move(change));
        if (response.status == 200 && !flag("dry_run")) response.headers["ETag"] = policies::entity_tag(body);
        return response;
    }

    /// The protocol of lego's provider `httpreq`, in its default mode.
    HttpResponse challenge(bool present) {
        constexpr std::string_view base64url =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        constexpr std::size_t longest_value = 255;
        const load::Node body = read_tree(request_.body, load::limits_of_name);
        const load::Node *fqdn = body.find("fqdn"), *value = body.find("value");
        if (!fqdn || !value || body.members.size() != 2)
            return error(400, "the body must have `fqdn` and `value`, and nothing else");
        const Name name = requested_name(fqdn->text);
        if (!name.to_string().starts_with("_acme-challenge."))
            return error(400, "`fqdn` must begin with _acme-challenge");
        if (value->text.empty() || value->text.size() > longest_value ||
            value->text.find_first_not_of(base64url) != std::string::npos)
            return error(400, "`value` must have 1 to 255 letters, digits, `-` and `_`");
        choose_team(&name);
        admit("acme");
        return write({policies::SetChallenge{name, value->text, present}});
    }

  private:
    static HttpResponse not_allowed(const std::string& methods) {
        HttpResponse response = error(405, "the methods here are " + methods);
        response.headers["Allow"] = methods;
        return response;
    }

    std::string header(const std::string& name) const {
        const auto found = request_.headers.find(name);
        return found == request_.headers.end() ? "" : found->second;
    }

    bool flag(const std::string& name) const {
        const std::string value = request_.query.contains(name) ? request_.argument(name) : "false";
        if (value != "true" && value != "false" && !value.empty())
            refuse_team_request(400, name + " must be true or false");
        return value != "false";
    }

    TeamReplica& replica() const { return *teams_->replicas.at(team_->name); }

    /// The team of the token, of the parameter `team`, or of the name. A team may also read and delete what
    /// it has stored outside its present names.
    void choose_team(const Name* name) {
        if (!teams_->served) refuse_team_request(403, "the configuration has no `teams`");
        const Model& settings = teams_->served->binder->settings();
        const std::string &own = asker_.permissions.team, said = request_.argument("team");
        if (!own.empty() && !said.empty() && said != own)
            refuse_team_request(403, "this token belongs to the team " + own);
        const std::string wanted = own.empty() ? said : own;
        if (wanted.empty() && !name) refuse_team_request(400, "the parameter team is missing");
        team_ = wanted.empty() ? settings.team_of(*name) : settings.find_team(wanted);
        if (!team_)
            refuse_team_request(403, wanted.empty() ? "no team owns " + name->to_string()
                                                    : "there is no team " + presentable(wanted));
        if (!name || team_->owns(*name)) return;
        if (const TeamDocumentPtr copy = replica().state().document; !copy || !copy->entries.contains(*name))
            refuse_team_request(403, name->to_string() + " does not belong to the team " + team_->name);
    }

    /// Without a permission, it only takes a ticket.
    void admit(std::string_view permission = {}) {
        if (const std::string denial =
                permission.empty() ? "" : policies::route_denial(asker_.permissions, permission);
            !denial.empty())
            refuse_team_request(403, denial);
        // Every token may read, and must not use up the requests of a team to which it does not belong.
        const bool is_own = !permission.empty() || !asker_.permissions.team.empty();
        if (!ticket_.emplace(admission_, is_own ? team_->name : ""))
            refuse_team_request(429,
                                "the team " + team_->name +
                                    " sends too many requests. The limits are 10 a second and 24 at a time");
        constexpr double bytes_per_request = 4096;
        ticket_->charge(static_cast<double>(request_.body.size()) / bytes_per_request);
    }

    static load::Node read_tree(const std::string& text, const load::JsonLimits& limits) {
        if (text.size() > limits.bytes)
            refuse_team_request(413, "the request is too large: the limit is " +
                                         std::to_string(limits.bytes) + " bytes");
        TeamProblems problems;
        auto tree = load::read_json_tree(text, limits, problems);
        if (!tree)
            throw TeamRequestRefused{team_write_response(team_refusal(std::move(problems)), false, false)};
        return std::move(*tree);
    }

    /// A copy that lacks the name may be outdated, and a client would create the name again after a 404.
    HttpResponse read_name(const Name& name) {
        TeamDocumentPtr copy = replica().state().document;
        if (!copy || policies::entry_at(copy->entries, name).body.empty()) {
            admit();
            const auto newest = replica().write({}, [](const TeamEntries&) { return std::nullopt; });
            if (!newest.document)
                return error(503, "it is not known whether " + name.to_string() + " exists: " + newest.why);
            copy = newest.document;
        }
        const std::string& body = policies::entry_at(copy->entries, name).body;
        if (body.empty()) return error(404, "there is no name " + name.to_string());
        return {.body = body, .headers = {{"ETag", policies::entity_tag(body)}}};
    }

    HttpResponse read_list() {
        admit();
        const TeamDocumentPtr copy = replica().state().document;
        if (!copy) return error(503, "this name server has no copy of the team's names yet");
        JsonWriter json;
        json.open('{')
            .field("team", team_->name)
            .field("generation", copy->version.stamp.generation)
            .key("names")
            .open('{');
        for (const auto& [name, entry] : copy->entries)
            if (!entry.body.empty()) json.key(name.to_string()).raw(entry.body);
        json.close('}').key("addresses").open('{');
        for (const auto& [name, entry] : copy->entries)
            if (!entry.addresses.empty())
                json.field(name.to_string(), std::vector(entry.addresses.begin(), entry.addresses.end()));
        json.close('}').key("left_out").open('{');
        if (const auto left_out = teams_->served->left_out.find(team_->name);
            left_out != teams_->served->left_out.end())
            for (const auto& [what, why] : left_out->second) json.field(what, why);
        return {200, json.close('}').close('}').take()};
    }

    HttpResponse write_list() {
        admit("names");
        if (!(header("if-match") + header("if-none-match")).empty())
            return error(400, "If-Match and If-None-Match apply only to a single name");
        const load::Node body = read_tree(request_.body, load::limits_of_list);
        const load::Node* names = body.find("names");
        if (!names || names->kind != load::Node::Kind::mapping || body.members.size() != 1)
            return error(400, "the body must have the object `names`, and nothing else");
        policies::PutNames put{.bodies = {}, .prune = flag("prune")};
        for (const auto& [key, value] : names->members)
            if (!put.bodies.emplace(requested_name(key.text), load::json_of_tree(value)).second)
                return error(400, "the name " + key.text + " is given twice");
        return write({std::move(put)});
    }

    HttpResponse write_address(const Name& name, const std::string& text, bool present) {
        const auto address = IpAddress::parse(text);
        if (!address) return error(400, "`" + presentable(text) + "` is not an IP address");
        choose_team(&name);
        admit("addresses");
        if (present && !team_->permits_anywhere(*address))
            return error(403, address->to_string() + " is outside the `networks` of the team " + team_->name);
        return write({policies::SetAddress{name, *address, present}});
    }

    HttpResponse write(policies::TeamChange change) {
        constexpr std::size_t longest_reason = 1000;
        constexpr double targets_per_request = 10;
        const bool of_list = request_.path == names_route;
        change.force = flag("force");
        change.dry_run = flag("dry_run");
        change.hand_over = flag("hand_over");
        asker_.reason = request_.argument("reason");
        if (asker_.reason.size() > longest_reason)
            return error(400, "reason must be a text of at most 1000 characters");
        if (change.hand_over && !asker_.permissions.team.empty())
            return error(403, "only an operator may hand a name over");
        const TeamWriteResult result =
            write_team_change({*teams_, parts_.control, parts_.controller}, *team_, change, asker_);
        ticket_->charge(static_cast<double>(result.probed) / targets_per_request);
        return team_write_response(result, of_list, change.dry_run);
    }

    const TeamRouteParts& parts_;
    TeamAdmission& admission_;
    const HttpRequest& request_;
    Asker asker_;
    const std::shared_ptr<const TeamStore::Snapshot> teams_ = parts_.store.snapshot();
    const Team* team_ = nullptr;
    std::optional<TeamAdmission::Ticket> ticket_;
};

} // namespace

void add_team_routes(Routes& routes, const TeamRouteParts& parts) {
    const auto options = [](std::vector<std::string_view> parameters, std::size_t max_body = 0) {
        parameters.insert(parameters.end(), {"team", "dry_run", "force", "reason"});
        return RouteOptions{.queue = RouteOptions::Queue::none,
                            .parameters = std::move(parameters),
                            .max_body = max_body,
                            .idempotency_key = false,
                            .of_teams = true};
    };
    const auto admission = std::make_shared<TeamAdmission>();
    const auto handler = [&](HttpResponse (*answer)(TeamRequest&)) {
        return [parts, admission, answer](const HttpRequest& request, const Asker& asker) {
            try {
                TeamRequest own(parts, *admission, request, asker);
                return answer(own);
            } catch (const TeamRequestRefused& refused) { return refused.response; }
        };
    };
    routes.add("/v1/names", options({"prune", "hand_over"}, load::limits_of_list.bytes),
               handler([](TeamRequest& r) { return r.list(); }));
    routes.add("/v1/names/*", options({"hand_over"}), handler([](TeamRequest& r) { return r.name(); }));
    routes.add("POST /v1/acme/present", options({}),
               handler([](TeamRequest& r) { return r.challenge(true); }));
    routes.add("POST /v1/acme/cleanup", options({}),
               handler([](TeamRequest& r) { return r.challenge(false); }));
}

} // namespace fairway::daemon
