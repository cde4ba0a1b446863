#include "daemon/files/remote_files.hpp"

#include "config/system/text_file.hpp"
#include "daemon/files/tokens.hpp"
#include "probes/glue/key_pair.hpp"

#include <set>
#include <stdexcept>

namespace fairway::daemon {

namespace {

struct PemFiles {
    std::string ca, cert, key;
    auto operator<=>(const PemFiles&) const = default;
};

/// Of kinds that have them, wherever they stand there.
PemFiles files_of(const CheckKind& kind) {
    return std::visit(
        [](const auto& k) -> PemFiles {
            const auto of = [](const TlsSettings& t) { return PemFiles{t.ca_file, t.cert_file, t.key_file}; };
            if constexpr (requires { k.tls_settings; }) return of(k.tls_settings);
            else if constexpr (requires { k.api.tls_settings; }) return of(k.api.tls_settings);
            else if constexpr (requires { k.cert_file; }) return {k.ca_file, k.cert_file, k.key_file};
            else if constexpr (requires { k.ca_file; }) return {k.ca_file, {}, {}};
            else return {};
        },
        kind);
}

/// What cannot be read is told, or left open, by who looked for it.
std::optional<std::string> text_or_nothing(const std::string& file) {
    std::string why;
    return file.empty() ? std::nullopt : read_octets(file, Kinds::regular, why);
}

} // namespace

void check_remote_files(const ControlSettings& settings, Diagnostics& problems) {
    if (settings.listen.empty()) return;
    const std::string certificate = text_or_nothing(settings.cert_file).value_or("");
    const auto wrong = probes::wrong_with(certificate, text_or_nothing(settings.key_file).value_or(""));
    if (!wrong.text.empty())
        problems.error({wrong.of_key ? settings.key_file : settings.cert_file}, "control.tls: " + wrong.text);
    const auto ends = probes::end_of(certificate);
    const auto now = std::chrono::system_clock::now();
    if (ends && *ends < now + certificate_ends_soon)
        problems.warning({settings.cert_file}, "control.tls: this certificate " +
                                                   std::string(*ends < now ? "expired at " : "expires at ") +
                                                   to_string(*ends));
    try {
        if (Tokens::read(settings.tokens_file).empty())
            problems.warning(
                {settings.tokens_file},
                "control.tokens: there is no token in it, so remote control refuses all operators");
    } catch (const std::runtime_error& e) { problems.error({}, std::string("control.tokens: ") + e.what()); }
}

void check_certificates(const Model& model, Diagnostics& problems) {
    std::set<PemFiles> all; // many checks have the same
    for (const CheckPtr& c : model.checks) all.insert(files_of(c->kind));
    for (const PemFiles& f : all) {
        const auto ca = text_or_nothing(f.ca), cert = text_or_nothing(f.cert), key = text_or_nothing(f.key);
        if (ca)
            if (const std::string why = probes::wrong_with_authorities(*ca); !why.empty())
                problems.error({f.ca}, "checks: " + why);
        if (!cert || !key) continue;
        const auto wrong = probes::wrong_with(*cert, *key);
        if (!wrong.text.empty()) problems.error({wrong.of_key ? f.key : f.cert}, "checks: " + wrong.text);
    }
}

} // namespace fairway::daemon
