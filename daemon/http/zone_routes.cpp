// /v1/zone: what is served, zone by zone and name by name. The control thread only hands the snapshot over.
#include "config/secondary_limits.hpp"
#include "config/text.hpp"
#include "daemon/http/control_api.hpp"
#include "daemon/json/explained.hpp"
#include "daemon/json/parts.hpp"
#include "dns/answers/random.hpp"
#include "dns/transfer/zone_listing.hpp"

#include <algorithm>
#include <mutex>
#include <random>

namespace fairway::daemon {

namespace {

using parts::Json;

constexpr std::size_t usual = 200, most = 1000; // names a page

const char* word(dns::ListedName::Kind kind) {
    switch (kind) {
        using enum dns::ListedName::Kind;
    case records: return "records";
    case service: return "service";
    case delegated: return "delegated";
    case hidden: return "hidden";
    case empty: return "empty";
    }
    return "";
}

Json records_of(const dns::ListedName& listed) {
    Json records = Json::array();
    for (const auto& message : listed.messages)
        if (const auto text = dns_text(message))
            for (const auto& record : text->answer) records.push_back(record);
    return records;
}

HttpResponse zones(const dns::NameOrder& order, ControlThread& control, const Controller& controller) {
    Json names = Json::array();
    for (const Name& zone : order.zones()) names.push_back(zone.to_string());
    const auto limits = control.ask([&controller] {
        Json by_zone = Json::object();
        const Model& model = controller.engine().model();
        const std::vector<std::string> texts = secondary_limits(model);
        for (std::size_t z = 0; z < texts.size(); ++z)
            if (!texts[z].empty()) by_zone[model.zones[z].name.to_string()] = texts[z];
        return by_zone;
    });
    if (!limits) return error(503, "the daemon did not respond in time. Try again");
    return {200, Json{{"zones", names}, {"secondary_limits", *limits}}.dump()};
}

/// Keeps the order of the names for as long as their configuration is served.
class NameOrderCache {
  public:
    std::shared_ptr<const dns::NameOrder> of(const dns::Snapshot& served) {
        const std::lock_guard lock(mutex_);
        if (!order_ || ordered_.lock() != served.fixed) {
            order_ = std::make_shared<dns::NameOrder>(*served.fixed);
            ordered_ = served.fixed;
        }
        return order_;
    }

  private:
    std::mutex mutex_;
    std::weak_ptr<const dns::StaticPart> ordered_;
    std::shared_ptr<const dns::NameOrder> order_;
};

/// Without `name` the zones there are. With it, names at and below it in pages of `limit`, from behind
/// `after` on; `client` is whom services' answers are shown for.
HttpResponse list_zone(const HttpRequest& request, ControlThread& control, const DnsFront& front,
                       const Controller& controller, NameOrderCache& orders) {
    const auto client = IpAddress::parse(request.argument("client"));
    if (!client && !request.argument("client").empty())
        return error(400, "client must be an address, such as 192.0.2.1");
    const std::string asked = request.argument("limit");
    const std::size_t limit = asked.empty() ? usual : exact_integer<std::size_t>(asked).value_or(0);
    if (limit < 1 || limit > most)
        return error(400, "limit must be a number from 1 to " + std::to_string(most));
    const std::string name = request.argument("name"), behind = request.argument("after");
    const auto top = Name::parse(name.empty() ? "." : name),
               after = Name::parse(behind.empty() ? "." : behind);
    if (!top || !after) return error(400, "name and after must be domain names");

    const auto served = control.ask([&front] { return front.snapshot(); });
    if (!served) return error(503, "the daemon did not respond in time. Try again");
    const auto order = orders.of(**served);
    if (name.empty()) return zones(*order, control, controller);
    if (std::ranges::none_of(order->zones(), [&](auto& zone) { return top->is_under(zone); }))
        return error(404, top->to_string() + " is not in any served zone");

    dns::Random random{std::random_device{}()};
    const auto listing = dns::list_names(**served, *order, *top, behind.empty() ? std::nullopt : after, limit,
                                         client.value_or(IpAddress{}), random);
    Json names = Json::array();
    for (const auto& listed : listing.names)
        names.push_back({{"name", listed.name.to_string()},
                         {"kind", word(listed.kind)},
                         {"records", records_of(listed)}});
    Json page = {{"name", top->to_string()}, {"names", names}, {"next", nullptr}};
    if (listing.more) page["next"] = listing.names.back().name.to_string();
    return {200, parts::dump(page)};
}

} // namespace

void add_zone_route(Routes& routes, ControlThread& control, const DnsFront& front,
                    const Controller& controller) {
    routes.add("GET /v1/zone", {.parameters = {"name", "after", "limit", "client"}},
               [&, orders = std::make_shared<NameOrderCache>()](auto& request, auto&) {
                   return list_zone(request, control, front, controller, *orders);
               });
}

} // namespace fairway::daemon
