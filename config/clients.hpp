// Where clients are: networks of them, and what is known of each.
#pragma once

#include "config/address.hpp"
#include "config/time.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway {

struct Coordinates {
    double latitude = 0;
    double longitude = 0;
    bool operator==(const Coordinates&) const = default;
};

using ClientClassIndex = std::uint32_t;

/// What is known of a set of client networks: how far each datacenter is, by time or by map, and what a
/// policy may ask about them.
struct ClientClass {
    std::vector<std::optional<double>> rtt_ms; ///< of the latency map, per datacenter; empty: it has no row
    std::optional<Coordinates> coordinates;
    std::string region;                    ///< the operator's word, or ISO 3166-2 from a database: "US-CA"
    std::string country, continent;        ///< ISO 3166-1 "DE"; "EU"
    std::uint32_t asn = 0;                 ///< autonomous system; 0: unknown
    std::vector<std::uint16_t> lists;      ///< those of Clients::lists that hold them, ascending
    std::vector<std::string> subregions{}; ///< further subdivisions, within `region`: "GB-LND" in "GB-ENG"
    /// The medians of reported samples, per datacenter. They include the access line, so they are compared
    /// only with each other.
    std::vector<std::optional<double>> reported_ms{};
    bool country_center = false;   ///< `coordinates` are only those of their country
    bool elsewhere = false;        ///< a database locates them, but in no place that a policy names
    ClientClassIndex unlisted = 0; ///< if it has `lists`: the class of the same place without them
    /// The country of its source, even if no policy names that. Empty once the sources have been merged.
    std::string source_country{};
    bool operator==(const ClientClass&) const = default;

    /// Whether a branch of `geo` can tell them from unknown clients.
    bool is_named() const noexcept {
        return !region.empty() || !country.empty() || !continent.empty() || asn != 0 || !lists.empty();
    }
    /// Whether more is known of them than round trips.
    bool has_place() const noexcept { return coordinates || elsewhere || is_named(); }
};
inline constexpr std::size_t most_client_classes = std::size_t{1}
                                                   << 24; ///< the DNS tables have 24 bits for it

/// The round trips of a latency map. A row has a cell for each datacenter, and row 0 has no measurement.
struct LatencyRows {
    std::size_t width = 0;
    std::vector<std::uint32_t> cells{};                      ///< indices into `values`
    std::vector<std::optional<double>> values{std::nullopt}; ///< milliseconds

    std::span<const std::uint32_t> row(std::size_t n) const { return {&cells[n * width], width}; }
};

/// A list of classes. A latency map may make millions that differ only in `rtt_ms`, so a class is stored as
/// the numbers of a place and of a row.
class ClientClasses {
  public:
    struct Parts {
        std::uint32_t place = 0, row = 0;
    };

    ClientClasses(std::initializer_list<ClientClass> classes);
    ClientClasses(std::vector<Parts> parts, std::vector<ClientClass> places, LatencyRows rows);

    std::size_t size() const noexcept { return parts_.size(); }
    ClientClass operator[](std::size_t k) const;
    /// The class without the cost of a copy, for readers that do not need its `rtt_ms`.
    const ClientClass& place(std::size_t k) const noexcept { return places_[parts_[k].place]; }

    /// A class that is edited or added shares no memory with the others.
    ClientClass& edit(std::size_t k);
    void push_back(ClientClass c);

  private:
    std::vector<Parts> parts_;
    std::vector<ClientClass> places_;
    std::size_t shared_places_ = 0; ///< each later place is one whole class
    std::shared_ptr<const LatencyRows> rows_;
};

/// A latency map or a GeoIP database.
struct DataFile {
    std::string path;
    bool geoip = false;
    WallTime made{}; ///< its modification time, or a database's build time if that is earlier
};

/// A data file that was unusable when the configuration was loaded.
struct DataFault {
    std::string path;
    std::string text; ///< the cause, and what is used instead
    bool geoip = false;
    bool has_copy = false; ///< its last good copy is used
};

/// Where clients are. Networks that say the same share a class; class 0 is "nothing known". What no policy
/// asks about tells no classes apart.
struct Clients {
    struct Network {
        Prefix prefix;
        ClientClassIndex client_class;
        bool operator==(const Network&) const = default;
    };
    std::vector<Network> networks; ///< sorted by prefix; the longest match wins
    ClientClasses classes{ClientClass{}};
    std::vector<std::vector<Prefix>> lists; ///< networks that branches of policies name
    /// By class, a hash of its addresses. The sum for some classes depends only on the addresses that they
    /// have together, and not on how these are divided (config/enclosing.hpp).
    std::vector<std::uint64_t> extents{};
    std::vector<DataFile> files{}; ///< from which this was read
    std::vector<DataFault> faults{};
};

/// How much is remembered of the round trips that are measured elsewhere and told to us.
struct LearnedSettings {
    std::size_t networks = 4096; ///< remembered at most
    Duration half_life = 1h;     ///< a measurement of this age counts half as much as a new one
    bool operator==(const LearnedSettings&) const = default;
};

} // namespace fairway
