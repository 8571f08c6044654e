// Order-independent checksums over the rows of a shard. They are part of the format on disk and must never change.
//
// Applying an entry updates them row by row, without any scan. A scan that skips, repeats or alters a row therefore
// produces different checksums.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "core/base/digest.h"
#include "proto/state.pb.h"

namespace chasqui::wire {

[[nodiscard]] inline std::uint64_t hash_pair(std::uint64_t first, std::uint64_t second) {
  std::array<char, 16> bytes;
  for (std::size_t i = 0; i < 8; ++i) {
    bytes[i] = static_cast<char>(first >> (8 * i));
    bytes[8 + i] = static_cast<char>(second >> (8 * i));
  }
  return xxh3_64({bytes.data(), bytes.size()});
}

// Adds a row to `sums` if `sign` is 1, and removes it if `sign` is -1. `value_hash` is xxh3_64() of its value.
inline void count_row(std::string_view key, std::uint64_t value_hash, int sign, state::Checksums& sums) {
  const auto factor = static_cast<std::uint64_t>(sign);
  const std::uint64_t hash = factor * hash_pair(xxh3_64(key), value_hash);
  sums.set_rows(sums.rows() + factor);
  sums.set_hash(sums.hash() + hash);
  const bool is_blob_row = key.size() > 2 && key[2] == 'B';  // core/base/keys.h
  if (is_blob_row) sums.set_blob_hash(sums.blob_hash() + hash);
}

// Adds `other` to `sums` if `sign` is 1, and subtracts it if `sign` is -1.
inline void add_checksums(const state::Checksums& other, int sign, state::Checksums& sums) {
  const auto factor = static_cast<std::uint64_t>(sign);
  sums.set_rows(sums.rows() + factor * other.rows());
  sums.set_hash(sums.hash() + factor * other.hash());
  sums.set_blob_hash(sums.blob_hash() + factor * other.blob_hash());
}

[[nodiscard]] inline bool same_checksums(const state::Checksums& a, const state::Checksums& b) {
  return a.rows() == b.rows() && a.hash() == b.hash() && a.blob_hash() == b.blob_hash();
}

}  // namespace chasqui::wire
