// The input is what a Redis server sends.
#include "probes/checks/resp.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

using probes::RespReply;

std::string describe(const RespReply& reply) {
    require(reply.text.starts_with(reply.word()), "an error code is a prefix of the error");
    require(reply.value("runid").empty() || reply.items.size() >= 2, "only a list has values");
    std::string text = std::to_string(static_cast<int>(reply.kind)) + reply.text + "(";
    for (const RespReply& item : reply.items) text += describe(item);
    return text + ")";
}

std::vector<std::string> resp_replies(const Segments& input) {
    probes::RespReader reader;
    std::vector<std::string> replies;
    for (const std::string_view segment : input) {
        require(reader.feed(segment), "input within the limit is accepted");
        while (const auto reply = reader.next()) replies.push_back(describe(*reply));
        if (reader.broken()) break;
    }
    return replies;
}

} // namespace

std::size_t check_resp(std::string_view input) {
    input = input.substr(0, probes::RespReader::longest);
    const auto replies = resp_replies(unsplit(input));
    require(replies == resp_replies(segments(input, 1)), "segmentation does not change the replies");
    return replies.size();
}

} // namespace fairway::fuzz
