#include "probes/glue/dns_message.hpp"

#include <doctest/doctest.h>

// LeakSanitizer judges the leak. ldns skips one record for each TSIG record that it reads, so it takes three.
TEST_CASE("a DNS reply with repeated TSIG records is read without a leak, and only if it is complete") {
    using namespace fairway::probes;
    const DnsQuestion question{"www.example.com", "A", 7};
    const std::string signature("\0\0\xfa\0\xff\0\0\0\0\0\0", 11);
    std::string reply = dns_query(question) + signature + signature + signature;
    reply[2] = '\x80'; // QR
    reply[11] = 3;     // ARCOUNT
    CHECK(read_dns_reply(reply, question, {}).has_value());
    for (std::size_t size = 0; size < reply.size(); ++size)
        CHECK_FALSE(read_dns_reply(reply.substr(0, size), question, {}).has_value());
}
