// The names of rapidcheck that the client core's tests use, for WebAssembly. The library itself needs exceptions, which
// wasm32-wasi has not. Values are drawn from a seed; a case that fails is not shrunk.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <random>
#include <tuple>

namespace rc {

inline std::mt19937_64 draws;

template <class T>
struct Gen {
  std::function<T()> draw;
  T operator*() const { return draw(); }
};

namespace gen {

template <class T>
Gen<T> just(T value) {
  return {[=] { return value; }};
}
template <class T>
Gen<T> arbitrary() {
  return {[] { return static_cast<T>(draws() >> (draws() % 64)); }};  // of every magnitude
}
template <class T>
Gen<T> inRange(T first, T end) {
  return {[=] { return static_cast<T>(first + draws() % static_cast<std::uint64_t>(end - first)); }};
}
template <class T, class... More>
Gen<T> oneOf(Gen<T> first, More... more) {
  return {[all = std::array{first, more...}] { return *all[draws() % all.size()]; }};
}
template <class T, class... More>
Gen<T> element(T first, More... more) {
  return oneOf(just(first), just<T>(more)...);
}
template <class... T>
Gen<std::tuple<T...>> tuple(Gen<T>... parts) {
  return {[=] { return std::tuple<T...>{*parts...}; }};
}
template <class Container, class T>
Gen<Container> container(std::size_t size, Gen<T> item) {
  return {[=] {
    Container all;
    while (all.size() < size) all.push_back(*item);
    return all;
  }};
}
template <class Container, class T>
Gen<Container> container(Gen<T> item) {
  return {[=] { return *container<Container>(draws() % 100, item); }};
}

}  // namespace gen
}  // namespace rc
