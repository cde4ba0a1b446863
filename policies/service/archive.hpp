// Three ways through one description of fields: to what is stored, back from it, and to other numbers of the
// sites.
//
// A description is a template `describe(archive, value)` that calls `archive(name, field)` for each field, or
// `archive(name, current, set)` where a field is stored in another form than it is kept in. A site is stored
// by the name of its datacenter. Private to policies/service.
#pragma once

#include "policies/answer_plan.hpp"
#include "policies/packed.hpp"
#include "policies/service/layout.hpp"
#include "policies/switch.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <concepts>
#include <optional>
#include <type_traits>

namespace fairway::policies {

/// An endpoint of the service whose fields are described.
struct Site {
    EndpointIndex endpoint = 0;
};
/// The same, or no endpoint: that is what is left of a datacenter that is no longer configured.
struct SiteIfAny {
    EndpointIndex endpoint = no_endpoint;
};

struct LostSite {};     ///< thrown where what is read is of a datacenter that the service does not have
struct UnknownValue {}; ///< thrown where what is read has a form, or a word, that this version does not know

// ---- the words that enumerations are stored as

constexpr std::array<std::string_view, 5> plan_kinds{"servfail", "nodata", "draw", "by_client", "pooled"};
constexpr std::array<std::string_view, 3> pool_kinds{"draw", "stick", "all"};
constexpr std::array<std::string_view, 4> hook_results{"none", "succeeded", "failed", "lost"};
inline std::string_view word_of(HookRun::Result r) { return hook_results[static_cast<std::size_t>(r)]; }
inline std::string_view word_of(AnswerPlan::Kind k) { return plan_kinds[static_cast<std::size_t>(k)]; }
inline std::string_view word_of(Pool::How h) { return pool_kinds[static_cast<std::size_t>(h)]; }
inline std::string_view word_of(SwitchCause c) { return to_string(c); }
inline std::string_view word_of(SwitchStep s) { return to_string(s); }
constexpr AnswerPlan::Kind last_of(AnswerPlan::Kind) { return AnswerPlan::Kind::pooled; }
constexpr Pool::How last_of(Pool::How) { return Pool::How::all; }
constexpr HookRun::Result last_of(HookRun::Result) { return HookRun::Result::lost; }
constexpr SwitchCause last_of(SwitchCause) { return SwitchCause::requested_move; }
constexpr SwitchStep last_of(SwitchStep) { return SwitchStep::obsolete; }

template<class T> struct IsOptional : std::false_type {};
template<class T> struct IsOptional<std::optional<T>> : std::true_type {};
template<class T> struct IsVector : std::false_type {};
template<class T> struct IsVector<std::vector<T>> : std::true_type {};

/// Where the fields belong, and when they are written or read: moments are stored as those of the wall clock.
struct ArchiveContext {
    const Model* model = nullptr; ///< null: it is only asked whether this version knows all of it
    ServiceIndex service = 0;
    Now now{};
    const Renamed* names = nullptr; ///< of what was written under another configuration

    const std::string& name_of(EndpointIndex e) const {
        return model->datacenter_of(model->services[service], e).name;
    }
    std::optional<EndpointIndex> site_in(std::string_view datacenter) const;
};

/// Takes what a Packed takes, and keeps only a hash of the values.
struct ValueHash {
    std::uint64_t value = 0;

    void reserve(std::size_t) {}
    void add(Packed::FieldName) {}
    void add(std::nullptr_t) { mix(0x6e756c6c6e756c6c); }
    void add(Packed::Bracket bracket) { mix(~static_cast<std::uint64_t>(bracket)); }
    void add(std::integral auto number) { mix(static_cast<std::uint64_t>(number)); }
    void add(double number) { mix(std::bit_cast<std::uint64_t>(number)); }
    void add(std::string_view text) { mix(std::hash<std::string_view>{}(text)); }

  private:
    void mix(std::uint64_t word) {
        value = (value + word + 1) * 0x9e3779b97f4a7c15;
        value ^= value >> 32;
    }
};

template<class Out> class WriterTo {
  public:
    static constexpr bool reads = false, renumbers = false;
    explicit WriterTo(const ArchiveContext& at, std::size_t expected_size = 256) : at_(at) {
        out_.reserve(expected_size);
        out_.add(Bracket::fields);
    }

    template<class T> void operator()(std::string_view name, const T& value) {
        out_.add(Packed::FieldName{name});
        put(value);
    }
    template<class T, class Set> void operator()(std::string_view name, const T& current, const Set&) {
        (*this)(name, current);
    }
    /// A list with the fields of some endpoints, in the order of `which`.
    template<class E, class Describe>
    void each(std::string_view name, const std::vector<E>& endpoints, const std::vector<EndpointIndex>& which,
              const Describe& fields) {
        out_.add(Packed::FieldName{name});
        out_.add(Bracket::list);
        for (const EndpointIndex e : which) {
            out_.add(Bracket::fields);
            (*this)("datacenter", Site{e});
            fields(*this, endpoints[e]);
            out_.add(Bracket::end_of_fields);
        }
        out_.add(Bracket::end_of_list);
    }
    Out all() && {
        out_.add(Bracket::end_of_fields);
        return std::move(out_);
    }

  private:
    using Bracket = Packed::Bracket;

    template<class T> void put(const T& v) {
        if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, double> ||
                      std::is_same_v<T, std::string> || std::is_same_v<T, Packed>)
            out_.add(v);
        else if constexpr (std::is_enum_v<T>) out_.add(word_of(v));
        else if constexpr (std::unsigned_integral<T>) out_.add(std::uint64_t{v});
        else if constexpr (std::is_same_v<T, Duration>)
            out_.add(std::int64_t{std::chrono::floor<std::chrono::milliseconds>(v).count()});
        else if constexpr (std::is_same_v<T, WallTime>) out_.add(std::int64_t{v.time_since_epoch().count()});
        else if constexpr (std::is_same_v<T, Instant>) put(at_.now.wall_at(v));
        else if constexpr (std::is_same_v<T, Site>) put(at_.name_of(v.endpoint));
        else if constexpr (std::is_same_v<T, SiteIfAny>)
            put(v.endpoint == no_endpoint ? std::string() : at_.name_of(v.endpoint));
        else if constexpr (std::is_same_v<T, IpAddress>) put(v.to_string());
        else if constexpr (IsOptional<T>::value) v ? put(*v) : out_.add(nullptr);
        else if constexpr (IsVector<T>::value) {
            out_.add(Bracket::list);
            for (const auto& one : v) put(one);
            out_.add(Bracket::end_of_list);
        } else {
            out_.add(Bracket::fields);
            describe(*this, v);
            out_.add(Bracket::end_of_fields);
        }
    }

    const ArchiveContext& at_;
    Out out_;
};
using Writer = WriterTo<Packed>;
using Digester = WriterTo<ValueHash>;

class Reader {
  public:
    static constexpr bool reads = true, renumbers = false;
    /// `whole`: is set to false if there is more than this version knows. Null: what is not known ends the
    /// reading.
    Reader(const ArchiveContext& at, const Stored& from, bool* whole = nullptr)
        : at_(at), from_(from), whole_(whole) {}

    /// A field that is missing, or null where it must not be, stays as it is.
    template<class T> void operator()(std::string_view name, T& value) {
        (*this)(name, value, [&](T read) { value = std::move(read); });
    }
    template<class T, class Set> void operator()(std::string_view name, const T&, const Set& set) {
        const Stored* found = from_.find(name);
        if (!found || (found->is_null() && !IsOptional<T>::value)) return;
        tolerant([&] {
            T read{};
            get(*found, read);
            set(std::move(read));
        });
    }
    template<class E, class Describe>
    void each(std::string_view name, std::vector<E>& endpoints, const std::vector<EndpointIndex>&,
              const Describe& fields) {
        const Stored* found = from_.find(name);
        if (!found || found->is_null()) return;
        tolerant([&] {
            for (const Stored& one : as<Stored::List>(*found)) {
                Site site;
                Reader inner(at_, one);
                try {
                    inner("datacenter", site);
                } catch (const LostSite&) { continue; }
                fields(inner, endpoints[site.endpoint]);
            }
        });
    }

  private:
    template<class F> void tolerant(const F& read) {
        if (!whole_) return read();
        try {
            read();
        } catch (const LostSite&) {
        } catch (const UnknownValue&) { *whole_ = false; }
    }
    template<class T> static const T& as(const Stored& s) {
        if (const T* v = std::get_if<T>(&s.value)) return *v;
        throw UnknownValue{};
    }
    template<class N> static N number(const Stored& s) {
        if (const auto* v = std::get_if<std::uint64_t>(&s.value)) return static_cast<N>(*v);
        if (const auto* v = std::get_if<std::int64_t>(&s.value)) return static_cast<N>(*v);
        if (const auto* v = std::get_if<double>(&s.value)) return static_cast<N>(*v);
        throw UnknownValue{};
    }
    template<class E> static E word(const std::string& text) {
        for (int i = 0; i <= static_cast<int>(last_of(E{})); ++i)
            if (word_of(static_cast<E>(i)) == text) return static_cast<E>(i);
        throw UnknownValue{};
    }
    template<class T> void get(const Stored& s, T& v) const {
        if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, std::string>) v = as<T>(s);
        else if constexpr (std::is_enum_v<T>) v = word<T>(as<std::string>(s));
        else if constexpr (std::is_arithmetic_v<T>) v = number<T>(s);
        else if constexpr (std::is_same_v<T, Duration>)
            v = std::chrono::milliseconds(number<std::int64_t>(s));
        else if constexpr (std::is_same_v<T, WallTime>)
            v = WallTime(std::chrono::milliseconds(number<std::int64_t>(s)));
        else if constexpr (std::is_same_v<T, Instant>) {
            WallTime wall;
            get(s, wall);
            v = at_.now.at(wall);
        } else if constexpr (std::is_same_v<T, Site>) {
            const auto e = at_.site_in(as<std::string>(s));
            if (!e) throw LostSite{};
            v.endpoint = *e;
        } else if constexpr (std::is_same_v<T, SiteIfAny>)
            v.endpoint = at_.site_in(as<std::string>(s)).value_or(no_endpoint);
        else if constexpr (std::is_same_v<T, IpAddress>) {
            const auto address = IpAddress::parse(as<std::string>(s));
            if (!address) throw UnknownValue{};
            v = *address;
        } else if constexpr (IsOptional<T>::value) {
            v.reset();
            if (s.is_null()) return;
            try {
                get(s, v.emplace());
            } catch (const LostSite&) { v.reset(); }
        } else if constexpr (IsVector<T>::value) {
            v.clear();
            for (const Stored& one : as<Stored::List>(s)) try {
                    get(one, v.emplace_back());
                } catch (const LostSite&) { v.pop_back(); }
        } else {
            as<Stored::Fields>(s);
            Reader inner(at_, s);
            describe(inner, v);
        }
    }

    const ArchiveContext& at_;
    const Stored& from_;
    bool* whole_;
};

/// A record with one field.
template<class T> Packed stored_field(const char* name, const T& value, const ArchiveContext& at = {}) {
    Writer writer(at);
    writer(name, value);
    return std::move(writer).all();
}

/// Unset: it is missing, or this version does not understand it.
template<class T>
std::optional<T> field_in(const Stored& from, const char* name, const ArchiveContext& at = {}) {
    std::optional<T> value;
    bool whole = true;
    Reader reader(at, from, &whole);
    reader(name, value);
    return value;
}

/// After a reload: the same datacenters have other numbers, and some are gone. Everything else stays as it
/// is.
class Renumberer {
  public:
    static constexpr bool reads = false, renumbers = true;
    /// `number[e]`: what endpoint e is now; unset: the service does not have it any more.
    explicit Renumberer(const std::vector<std::optional<EndpointIndex>>& number) : number_(number) {}

    template<class T> void operator()(std::string_view, T& value) { renumber(value); }
    template<class T, class Set> void operator()(std::string_view, T current, const Set& set) {
        if constexpr (has_site<T>()) {
            renumber(current);
            set(std::move(current));
        }
    }
    template<class E, class Describe>
    void each(std::string_view, std::vector<E>&, const std::vector<EndpointIndex>&, const Describe&) {}

  private:
    template<class T> static constexpr bool has_site() {
        if constexpr (IsOptional<T>::value || IsVector<T>::value) return has_site<typename T::value_type>();
        else return std::is_same_v<T, Site> || std::is_same_v<T, SiteIfAny>;
    }
    template<class T> void renumber(T& v) {
        if constexpr (std::is_same_v<T, Site>) {
            const auto now = number_.at(v.endpoint);
            if (!now) throw LostSite{};
            v.endpoint = *now;
        } else if constexpr (std::is_same_v<T, SiteIfAny>) {
            if (v.endpoint != no_endpoint) v.endpoint = number_.at(v.endpoint).value_or(no_endpoint);
        } else if constexpr (IsOptional<T>::value) {
            if (v) try {
                    renumber(*v);
                } catch (const LostSite&) { v.reset(); }
        } else if constexpr (IsVector<T>::value) {
            T left;
            for (auto& one : v) try {
                    renumber(one);
                    left.push_back(std::move(one));
                } catch (const LostSite&) {}
            v = std::move(left);
        } else if constexpr (requires { describe(*this, v); }) describe(*this, v);
    }

    const std::vector<std::optional<EndpointIndex>>& number_;
};

} // namespace fairway::policies
