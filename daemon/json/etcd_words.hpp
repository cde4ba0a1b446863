// What an etcd is asked and answers, as its JSON gateway has it: keys and values in base64, 64-bit numbers as
// texts, and zero and false left out (etcd, api/etcdserverpb/rpc.proto and
// Documentation/dev-guide/api_grpc_gateway).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::daemon::etcd {

struct Put {
    std::string key, value;  ///< without a value: delete it
    std::uint64_t stood = 0; ///< mod_revision that it must have; 0: it must not exist
    bool compares = true;    ///< false: `stood` is ignored
};
struct KeyValue {
    std::string key, value;
    std::uint64_t changed = 0; ///< mod_revision
};
struct Reply {
    bool understood = false;
    bool succeeded = false; ///< of a transaction
    std::uint64_t revision = 0;
    std::string cluster; ///< its id
    std::vector<KeyValue> all;
};

/// /v3/kv/range, of all keys that begin with `prefix` and have changed after this revision.
std::string range(std::string_view prefix, std::uint64_t after);
std::string transaction(const std::vector<Put>& all); ///< /v3/kv/txn
/// /v3/watch, of all keys that begin with `prefix`, from now on.
std::string watch(std::string_view prefix);
/// Reads a line of a watch. An `error` ends a watch, and so does `canceled`, although the connection stays
/// open.
bool watch_goes_on(std::string_view json);
std::string login(std::string_view user, std::string_view password);
Reply reply(std::string_view json);
std::string token(std::string_view json);   ///< of a login
std::string problem(std::string_view json); ///< as an error says it; empty: it says nothing

} // namespace fairway::daemon::etcd
