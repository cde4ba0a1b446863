#include "dns/answers/ask.hpp"

#include "dns/wire/message.hpp"

namespace fairway::dns {

std::vector<std::uint8_t> ask(const Snapshot& snapshot, const Name& name, std::uint16_t type,
                              const IpAddress& client, Random& random) {
    const auto query = question_message(name.wire(), type, 0);
    std::vector<std::uint8_t> reply(65535); // the longest over TCP
    const Client asker{.address = client, .transport = Client::Transport::tcp};
    const std::size_t size = answer(query, snapshot, asker, random, reply);
    return {reply.data(), reply.data() + size}; // without the room: a listing keeps thousands
}

} // namespace fairway::dns
