// The least a DNS answer over a UDP socket can cost: batches are received, each query gets its own bytes and
// one fixed record back, nothing is looked up. What a server costs beyond this is its own.
//
//   echo ADDRESS:PORT    IPv4, until it is ended
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

namespace {

constexpr unsigned batch = 64; // as dns/server/udp_worker.cpp
constexpr int buffer_octets = 4 << 20;
constexpr std::size_t longest = 512;
constexpr std::uint8_t record[16] = {0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 192, 0, 2, 1};

int open_port(const std::string& text) {
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_octets, sizeof buffer_octets);
    const auto colon = text.find(':');
    sockaddr_in a{};
    a.sin_family = AF_INET;
    a.sin_port = htons(static_cast<std::uint16_t>(std::atoi(text.c_str() + colon + 1)));
    if (inet_pton(AF_INET, text.substr(0, colon).c_str(), &a.sin_addr) != 1 ||
        bind(fd, reinterpret_cast<sockaddr*>(&a), sizeof a)) {
        std::perror("echo: bind");
        std::exit(1);
    }
    return fd;
}

// Turns a query into its answer where it lies; 0: not one we can answer.
std::size_t answer(std::uint8_t* p, std::size_t size) {
    if (size < 17 || size > longest - sizeof record) return 0;
    std::size_t end = 12;
    while (end < size && p[end]) end += p[end] + 1u;
    end += 5;
    if (end > size) return 0;
    const std::uint8_t header[10] = {0x84, 0, 0, 1, 0, 1, 0, 0, 0, 0};
    std::memcpy(p + 2, header, sizeof header);
    std::memcpy(p + end, record, sizeof record);
    return end + sizeof record;
}

std::uint8_t buffers[batch][longest];
sockaddr_in peers[batch];
iovec data[batch];
mmsghdr messages[batch];

unsigned answer_all(unsigned received) {
    unsigned answers = 0;
    for (unsigned i = 0; i < received; ++i) {
        const std::size_t size = answer(buffers[i], messages[i].msg_len);
        if (size == 0) continue;
        data[i].iov_len = size;
        messages[answers++] = messages[i];
    }
    return answers;
}

void serve(int fd) {
    for (;;) {
        for (unsigned i = 0; i < batch; ++i) {
            data[i] = {buffers[i], longest};
            messages[i] = {};
            messages[i].msg_hdr.msg_name = &peers[i];
            messages[i].msg_hdr.msg_namelen = sizeof peers[i];
            messages[i].msg_hdr.msg_iov = &data[i];
            messages[i].msg_hdr.msg_iovlen = 1;
        }
        const int received = recvmmsg(fd, messages, batch, MSG_WAITFORONE, nullptr);
        if (received <= 0) continue;
        const unsigned answers = answer_all(static_cast<unsigned>(received));
        for (unsigned sent = 0; sent < answers;) {
            const int n = sendmmsg(fd, messages + sent, answers - sent, 0);
            sent += n > 0 ? static_cast<unsigned>(n) : 1;
        }
    }
}

} // namespace

int main(int argc, char** argv) {
    if (argc != 2) return std::fputs("usage: echo ADDRESS:PORT\n", stderr), 2;
    serve(open_port(argv[1]));
}
