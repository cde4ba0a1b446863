// A large value that takes no memory in the many places where it has its default.
#pragma once

#include <memory>
#include <utility>

namespace fairway {

/// Copies are independent. An assignment or edit() invalidates references to the value.
template<class T> class Sparse {
  public:
    Sparse() = default;
    Sparse(T value) : value_(value == blank() ? nullptr : std::make_unique<T>(std::move(value))) {}
    Sparse(const Sparse& other) { *this = other; }
    Sparse(Sparse&&) noexcept = default;
    ~Sparse() = default;

    Sparse& operator=(const Sparse& other) {
        if (this == &other) return *this;
        if (other.value_) edit() = *other.value_;
        else value_.reset();
        return *this;
    }
    Sparse& operator=(Sparse&&) noexcept = default;

    const T& operator*() const { return value_ ? *value_ : blank(); }
    const T* operator->() const { return &**this; }
    bool operator==(const Sparse& other) const { return **this == *other; }
    bool is_allocated() const { return value_ != nullptr; } ///< if not, it has the default

    T& edit() {
        if (!value_) value_ = std::make_unique<T>();
        return *value_;
    }

  private:
    static const T& blank() {
        static const T value{};
        return value;
    }

    std::unique_ptr<T> value_;
};

} // namespace fairway
