#include "config/clients.hpp"

#include <utility>

namespace fairway {

ClientClasses::ClientClasses(std::initializer_list<ClientClass> classes) {
    for (const ClientClass& c : classes) push_back(c);
}

ClientClasses::ClientClasses(std::vector<Parts> parts, std::vector<ClientClass> places, LatencyRows rows)
    : parts_(std::move(parts)),
      places_(std::move(places)),
      shared_places_(places_.size()),
      rows_(std::make_shared<const LatencyRows>(std::move(rows))) {}

ClientClass ClientClasses::operator[](std::size_t k) const {
    ClientClass c = place(k);
    if (parts_[k].row == 0) return c;
    c.rtt_ms.reserve(rows_->width);
    for (const std::uint32_t cell : rows_->row(parts_[k].row)) c.rtt_ms.push_back(rows_->values[cell]);
    return c;
}

ClientClass& ClientClasses::edit(std::size_t k) {
    if (parts_[k].place < shared_places_) {
        places_.push_back((*this)[k]);
        parts_[k] = {static_cast<std::uint32_t>(places_.size() - 1)};
    }
    return places_[parts_[k].place];
}

void ClientClasses::push_back(ClientClass c) {
    parts_.push_back({static_cast<std::uint32_t>(places_.size())});
    places_.push_back(std::move(c));
}

} // namespace fairway
