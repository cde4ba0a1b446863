#include "dns/answers/introduction.hpp"
#include "dns/server/tcp_loop.hpp"

#include <ctime>

namespace fairway::dns {
namespace {

// No query is longer, with room for padding (RFC 8467) and options to come.
constexpr std::size_t max_query = 4096;
// Answers waiting for one slow reader, a message or so; beyond it nothing more is read from that client.
constexpr std::size_t backlog = 64 * 1024;
// The same for all of them: beyond it who cannot take its answers is dropped. Some hundred such readers.
constexpr std::size_t most_waiting = 32 << 20;

} // namespace

// ------------------------------------------------------------ reading and answering

void TcpFront::Loop::read(Connection& c) {
    if (c.reading || c.ended || c.closing) return;
    c.reading = true;
    const auto allocate = [](uv_handle_t* h, std::size_t, uv_buf_t* buf) {
        auto& b = static_cast<Connection*>(h->data)->loop->read_buffer;
        *buf = uv_buf_init(reinterpret_cast<char*>(b.data()), static_cast<unsigned>(b.size()));
    };
    uv_read_start(stream(c), allocate, [](uv_stream_t* s, ssize_t n, const uv_buf_t* buf) {
        auto& from = *static_cast<Connection*>(s->data);
        const auto* const bytes = reinterpret_cast<std::uint8_t*>(buf->base);
        if (n > 0) from.loop->answer_all(from, {bytes, static_cast<std::size_t>(n)});
        else if (n < 0) from.loop->end(from, n == UV_EOF);
    });
}

// The client sends no more. What it has been promised it still gets.
void TcpFront::Loop::end(Connection& c, bool orderly) {
    c.ended = true;
    pause(c);
    if (!orderly || (c.waiting == 0 && c.undecided == 0)) close(c);
}

void TcpFront::Loop::pause(Connection& c) {
    uv_read_stop(stream(c));
    c.reading = false;
}

// Answers each whole query in what is left of earlier reads and in `bytes` (RFC 7766 section 6.2.1.1:
// they may come back to back), as long as the client takes the answers; keeps the rest.
void TcpFront::Loop::answer_all(Connection& c, Bytes bytes) {
    handover.refresh(snapshot);
    unix_time = static_cast<std::uint32_t>(time(nullptr));
    if (!c.partial.empty()) {
        c.partial.insert(c.partial.end(), bytes.begin(), bytes.end());
        bytes = c.partial;
    }
    if (c.introduces) {
        const std::size_t header = introduce(c, bytes);
        if (c.closing) return;
        if (header == 0) return void(c.partial = std::vector<std::uint8_t>(bytes.begin(), bytes.end()));
        bytes = bytes.subspan(header);
    }
    bool junk = false;
    while (!c.closing && !c.transfer && c.waiting <= backlog && bytes.size() >= prefix_size) {
        const std::size_t length = get16(bytes.data());
        const bool says_for_whom = length == 0x0d0a && Introduction(bytes).size; // which it may not
        junk = length > max_query || says_for_whom;
        if (junk || bytes.size() < prefix_size + length) break;
        junk = !answer_one(c, bytes.subspan(prefix_size, length));
        if (junk) break;
        bytes = bytes.subspan(prefix_size + length);
        if (out.size() - used < prefix_size + max_message) write(c);
    }
    if (!c.closing && used) write(c);
    used = 0;
    if (c.closing) return;
    if (junk) return end_junk(c);
    c.partial =
        bytes.empty() ? std::vector<std::uint8_t>() : std::vector<std::uint8_t>(bytes.begin(), bytes.end());
    if (c.waiting > backlog || c.transfer) pause(c);
    if (c.transfer && c.waiting == 0) go_on(c);
}

Client TcpFront::Loop::client_at(const Connection& c) const {
    const auto idle = static_cast<std::uint16_t>(std::min<long>(limits().idle / 100ms, 0xffff));
    return {*c.peer, Client::Transport::tcp, idle, unix_time};
}

// False: it is no query.
bool TcpFront::Loop::answer_one(Connection& c, Bytes message) {
    Query query;
    Reply reply;
    const Client client = client_at(c);
    const std::span<std::uint8_t> room(&out[used + prefix_size], max_message);
    counters.queries.add(1);
    if (read_query(message, query)) {
        c.transfer = Transfer::begin(query, message, snapshot->fixed->transfers, client);
        if (c.transfer) return true;
        reply = answer(query, message, *snapshot, client, random, room);
    }
    if (reply.waits && undecided.take(query, room.data(), &c)) {
        ++c.undecided;
        if (!uv_is_active(reinterpret_cast<uv_handle_t*>(&glance)))
            uv_timer_start(
                &glance, [](uv_timer_t* t) { static_cast<Loop*>(t->data)->answer_undecided(); },
                undecided.glance.count(), undecided.glance.count());
        touch(c);
        return true;
    }
    counters.count(reply, query, client);
    if (reply.size == 0) return false;
    put16(&out[used], reply.size);
    used += prefix_size + reply.size;
    touch(c);
    return true;
}

// Those whose service is decided by now, and those who have waited for long enough. Answers may come in
// another order than queries (RFC 7766 section 6.2.1.1).
void TcpFront::Loop::answer_undecided() {
    handover.refresh(snapshot);
    const auto clock = undecided.clock();
    if (undecided.empty()) uv_timer_stop(&glance);
    if (!undecided.due(snapshot->generation, clock)) return;
    unix_time = static_cast<std::uint32_t>(time(nullptr));
    std::vector<std::pair<Connection*, std::vector<std::uint8_t>>>
        ready; // writing may close, and forget guests
    undecided.review(snapshot->generation, [&](const auto& guest) {
        Connection& c = *guest.whose;
        const Client client = client_at(c);
        const std::span<std::uint8_t> room(&out[prefix_size], max_message);
        const Reply reply = answer(guest.query, guest.message(), *snapshot, client, random, room);
        if (reply.waits && clock < guest.until) return false;
        counters.count(reply, guest.query, client);
        put16(out.data(), reply.size);
        ready.emplace_back(&c, std::vector(out.data(), out.data() + prefix_size + reply.size));
        return true;
    });
    for (const auto& [c, message] : ready) {
        --c->undecided;
        if (c->closing) continue;
        std::copy(message.begin(), message.end(), out.begin());
        used = message.size();
        touch(*c);
        write(*c);
        used = 0;
        if (!c->closing && c->ended && c->waiting == 0 && c->undecided == 0) close(*c);
    }
}

// Whoever speaks no DNS need not go on; what it asked before that it still gets.
void TcpFront::Loop::end_junk(Connection& c) {
    counters.closed[static_cast<std::size_t>(TcpEnd::junk)].add(1);
    c.partial.clear();
    end(c, true);
}

// ------------------------------------------------------------ writing

// All of `out`: at once as far as the kernel takes it, the rest when it can.
void TcpFront::Loop::write(Connection& c) {
    std::size_t sent = 0;
    if (c.waiting == 0) {
        const uv_buf_t buf = uv_buf_init(reinterpret_cast<char*>(out.data()), static_cast<unsigned>(used));
        const int n = uv_try_write(stream(c), &buf, 1);
        if (n < 0 && n != UV_EAGAIN) return close(c);
        sent = n > 0 ? static_cast<std::size_t>(n) : 0;
    }
    if (sent < used) write_later(c, {&out[sent], used - sent});
    used = 0;
}

void TcpFront::Loop::write_later(Connection& c, Bytes bytes) {
    auto write = std::make_unique<Write>();
    write->connection = &c;
    write->bytes.assign(bytes.begin(), bytes.end());
    write->request.data = write.get();
    const uv_buf_t buf =
        uv_buf_init(reinterpret_cast<char*>(write->bytes.data()), static_cast<unsigned>(bytes.size()));
    const auto done = [](uv_write_t* request, int status) {
        const std::unique_ptr<Write> owner(static_cast<Write*>(request->data));
        owner->connection->loop->written(*owner->connection, owner->bytes.size(), status);
    };
    if (waiting + bytes.size() > most_waiting) return close_by(TcpEnd::slow, c);
    if (uv_write(&write->request, stream(c), &buf, 1, done)) return close(c);
    static_cast<void>(write.release()); // `done` has it
    c.waiting += bytes.size();
    waiting += bytes.size();
}

// The next messages of a zone. Others have their turn before it is called again, however fast this one takes
// them.
void TcpFront::Loop::go_on(Connection& c) {
    while (c.transfer->has_more() && out.size() - used >= prefix_size + max_message) {
        const std::span<std::uint8_t> room(&out[used + prefix_size], max_message);
        const std::size_t size = c.transfer->write(room, unix_time);
        put16(&out[used], size);
        used += prefix_size + size;
    }
    write_later(c, {out.data(), used});
    used = 0;
}

void TcpFront::Loop::written(Connection& c, std::size_t bytes, int status) {
    c.waiting -= bytes;
    waiting -= bytes;
    if (c.closing) return;
    if (status) return close(c);
    touch(c);
    if (c.waiting == 0 && c.transfer) {
        if (c.transfer->has_more()) return go_on(c);
        c.transfer.reset();
        c.opened = uv_now(&uv); // a large zone may take longer than a connection may live
    }
    if (c.waiting == 0) answer_all(c, {});
    if (c.waiting > 0 || c.closing) return;
    if (!c.ended) read(c);
    else if (c.undecided == 0) close(c);
}

} // namespace fairway::dns
