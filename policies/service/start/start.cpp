#include "policies/service/start/start.hpp"

#include <algorithm>

namespace fairway::policies {

void Start::recall_served(bool served) {
    if (warm()) past_ = served ? Past::served : Past::undecided;
    else past_ = served ? Past::served_long_ago : Past::unknown;
}

void Start::recall_answer() {
    if (was_served()) past_ = Past::resumed;
}

void Start::decide() {
    if (!served()) phase_ = Decided{};
}

void Start::keep_plan() {
    if (Opening* o = opening()) o->keeps_plan = true;
}

void Start::drop_plan() {
    if (Opening* o = opening()) o->keeps_plan = false;
}

bool Start::end_resumption() {
    if (!served() || !resumes()) return false;
    past_ = Past::served;
    return true;
}

void Start::reload(bool frozen) {
    if (has_answer()) past_ = std::max(past_, ever_served() ? Past::served : Past::undecided);
    if (served()) reopen(true);
    if (keeps_plan()) opening()->passed = opening()->provisional = std::nullopt;
    if (frozen) decide();
}

} // namespace fairway::policies
