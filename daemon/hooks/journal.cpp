#include "daemon/hooks/journal.hpp"

#include "daemon/json/serialize.hpp"

namespace fairway::daemon {

void HookJournal::run(const Hook& hook, const Service& service, const policies::HookRequest& marked,
                      Done done) {
    policies::HookRequest request = marked;
    request.reason = unmarked(request.reason);
    JournalEntry entry{.kind = JournalEntry::Kind::hook,
                       .what = std::string(step_name(request.step)),
                       .service = service.name.to_string(),
                       .datacenter = request.to,
                       .record = hook_json(service, marked)};
    runner_.run(hook, service, request,
                [this, entry = std::move(entry), begun = loop_.now().mono,
                 done = std::move(done)](policies::HookResult result) mutable {
                    const Now now = loop_.now();
                    entry.at = now.wall;
                    entry.result = hook_result_json(result, now.mono - begun);
                    tell_(std::move(entry));
                    result.detail = foreign_text(result.detail);
                    result.cannot_fence = foreign_text(result.cannot_fence);
                    for (std::string& warning : result.warnings) warning = foreign_text(warning);
                    if (auto& lost = result.lost_writes; lost && !lost->path.empty())
                        lost->path = foreign_text(lost->path);
                    done(std::move(result));
                });
}

} // namespace fairway::daemon
