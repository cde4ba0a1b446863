// The input is what a web server sends before it closes the connection.
#include "probes/glue/encoding.hpp"
#include "probes/glue/http_response.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {
namespace {

constexpr std::size_t body_limit = 256; // small, so that short inputs exceed it

probes::HttpAnswer http_response(const Segments& input, const char* method) {
    probes::HttpRequest request;
    request.method = method;
    request.body_limit = body_limit;
    request.keep = {"x-load"};
    request.judge = [](int status) { return status == 200 ? Reason::ok : Reason::wrong_status; };
    Reason silence = Reason::timeout_first_byte;
    probes::HttpResponseReader reader(request, silence);
    for (const std::string_view segment : input) reader.take(segment);
    const bool drained = reader.is_reusable();
    reader.take("");
    require(!reader.expects_more(), "the end of the connection ends the response");
    const probes::HttpAnswer& answer = reader.answer();
    require(answer.body.size() <= body_limit, "the body is within the limit");
    require(answer.reason != Reason::ok || answer.status != 0, "a successful response has a status");
    require(!drained || (answer.reason == Reason::ok && !answer.cut), "only a drained connection is reused");
    return answer;
}

} // namespace

std::size_t check_http(std::string_view input) {
    const probes::HttpAnswer whole = http_response(unsplit(input), "GET");
    const probes::HttpAnswer split = http_response(segments(input, 1), "GET");
    http_response(segments(input, 1), "HEAD");
    require(probes::decode(whole.body, whole.encoding, body_limit).body.size() <= body_limit,
            "the decompressed body is within the limit");
    require((whole.reason == Reason::ok) == (split.reason == Reason::ok),
            "segmentation does not change the verdict");
    if (whole.reason != Reason::ok) return 0;
    require(whole.status == split.status && whole.body == split.body && whole.cut == split.cut,
            "segmentation does not change the status or the body");
    require(whole.location == split.location && whole.encoding == split.encoding && whole.kept == split.kept,
            "segmentation does not change the headers");
    return 1;
}

} // namespace fairway::fuzz
