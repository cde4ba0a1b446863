#include "policies/packed.hpp"

namespace fairway::policies {

namespace {

class Unpacker {
  public:
    explicit Unpacker(Stored& root) : root_(root) {}

    void operator()(Packed::Bracket bracket) {
        if (bracket == Packed::Bracket::list) open_.push_back(&place({Stored::List()}));
        else if (bracket == Packed::Bracket::fields) open_.push_back(&place({Stored::Fields()}));
        else open_.pop_back();
    }
    void operator()(Packed::FieldName name) { name_ = name.text; }
    void operator()(std::string_view text) { place({std::string(text)}); }
    template<class Scalar> void operator()(Scalar value) { place({value}); }

  private:
    Stored& place(Stored value) {
        if (open_.empty()) return root_ = std::move(value);
        auto& parent = open_.back()->value;
        if (auto* list = std::get_if<Stored::List>(&parent)) return list->emplace_back(std::move(value));
        auto& fields = std::get<Stored::Fields>(parent);
        fields.push_back({std::string(name_), std::move(value)});
        return fields.back().value;
    }

    Stored& root_;
    std::vector<Stored*> open_; ///< only the last one grows, so the others do not move
    std::string_view name_;
};

} // namespace

void Packed::add(const Stored& value) {
    const auto pack = [this]<class T>(const T& content) {
        if constexpr (std::same_as<T, Stored::List>) {
            add(Bracket::list);
            for (const Stored& item : content) add(item);
            add(Bracket::end_of_list);
        } else if constexpr (std::same_as<T, Stored::Fields>) {
            add(Bracket::fields);
            for (const Stored::Field& field : content) {
                add(FieldName{field.name});
                add(field.value);
            }
            add(Bracket::end_of_fields);
        } else {
            add(content);
        }
    };
    std::visit(pack, value.value);
}

Stored Packed::unpacked() const {
    Stored root;
    replay(Unpacker(root));
    return root;
}

} // namespace fairway::policies
