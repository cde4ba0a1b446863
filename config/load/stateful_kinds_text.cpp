#include "config/load/kind_readers.hpp"

namespace fairway::load {

RedisCheck read_redis(const Mapping& m) {
    using Mode = RedisCheck::Mode;
    RedisCheck c;
    m.choose("mode", c.mode,
             {{"server", Mode::server}, {"sentinel", Mode::sentinel}, {"cluster", Mode::cluster}});
    m.read("group", c.group);
    m.read("user", c.user);
    read_secret_file(m, "password_file", c.password_file);
    read_session(m, c);
    if (c.mode == Mode::sentinel && !m.has("group"))
        m.problems().error(m.place(),
                           "`mode: sentinel` needs a `group`, which is Sentinel's name for the master");
    if (c.mode != Mode::sentinel && m.has("group"))
        m.problems().error(m.place_of("group"), "`group` only has a meaning with `mode: sentinel`");
    if (c.group.find_first_of(" \t\r\n") != c.group.npos) m.refuse("group", "a name without spaces");
    if (m.has("user") && !m.has("password_file"))
        m.problems().error(m.place_of("user"), "a `user` needs a `password_file`");
    return c;
}

} // namespace fairway::load
