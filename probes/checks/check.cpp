#include "probes/checks/check.hpp"

#include "probes/checks/tools.hpp"

namespace fairway::probes {

namespace {
constexpr std::size_t detail_limit = 200; // bytes; Observation's bound
}

std::string printable(std::string_view text) {
    std::string out(text.substr(0, detail_limit));
    for (char& c : out) {
        const auto octet = static_cast<unsigned char>(c);
        if (octet < 0x20 || octet == 0x7f) c = ' ';
        if (octet > 0x7f) c = '?'; // it may be any encoding, or none, and is cut anywhere
    }
    while (!out.empty() && out.back() == ' ') out.pop_back();
    return out;
}

std::string host_and_port(std::string_view host, std::string_view port) {
    const std::string name(host);
    return printable((name.find(':') == name.npos ? name : '[' + name + ']') + ':' + std::string(port));
}

bool is_own_fault(Reason r) {
    return r == Reason::resolve_failure || r == Reason::no_route || r == Reason::local_limit ||
           r == Reason::no_data || r == Reason::internal;
}

Finding pass(std::string detail, Facts facts) {
    return {Outcome::pass, Reason::ok, printable(detail), std::move(facts)};
}

Finding because(Reason reason, std::string detail, Facts facts) {
    return {is_own_fault(reason) ? Outcome::unknown : Outcome::fail, reason, printable(detail),
            std::move(facts)};
}

Finding about_us(Reason reason, std::string detail) {
    return {Outcome::unknown, reason, printable(detail), {}};
}

Finding beside_certificate(Finding found, std::optional<WallTime> ends, const TlsSettings& tls, Loop& loop) {
    if (found.outcome != Outcome::pass || !ends) return found;
    found.facts.certificate_ends = ends;
    const Duration left = *ends - loop.now().wall;
    if (left >= tls.expiry_warning) return found;
    const bool over = left <= Duration::zero();
    found.reason = over ? Reason::expired_certificate : Reason::expiring_certificate;
    found.detail =
        printable(found.detail + (over ? ", its certificate expired at " + fairway::to_string(*ends)
                                       : ", the certificate expires in " + brief(left)));
    return found;
}

Finding beside_name(Finding found, bool in_cn_alone, const TlsSettings& tls) {
    if (found.outcome != Outcome::pass || !in_cn_alone || tls.verify != TlsSettings::Verify::full)
        return found;
    if (found.reason == Reason::ok) found.reason = Reason::wrong_name;
    found.detail =
        printable(found.detail + ", the certificate has its name in the CN alone, which no browser accepts");
    return found;
}

Loop& Look::loop() const { return tools.loop; }

Route Look::route() const { return {source(), spec.check->proxy, spec.check->proxy_protocol}; }

std::optional<IpAddress> Look::source() const { return source_for(address.ip, spec.check->source); }

std::string Look::url(bool tls, std::string name, const std::string& path) const {
    if (name.empty()) name = address.ip.to_string();
    if (name.find(':') != std::string::npos) name = "[" + name + "]";
    return (tls ? "https://" : "http://") + name + ":" + std::to_string(address.port) + path;
}

Task<void> hold_connection(Look at) {
    return hold_open(at.loop(), at.address, at.route(), at.spec.check->timing.timeout);
}

} // namespace fairway::probes
