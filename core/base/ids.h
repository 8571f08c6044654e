// Every number and name that identifies something, each with a type of its own, so that a mix-up does not compile.
//
// A ConversationId has 16 bytes. If its first bit is 0, it is the ordered pair of a direct conversation's user IDs.
// The other IDs have these bits, from the top (docs/decisions/0055-cells.md):
//
//   User in cell 0     0, 10 zeros, 53 random
//   User elsewhere     0, 10 cell, 3 log2(shards), 34 random, 16 checksum
//   Group in cell 0    1, 10 zeros, 53 random, 64 proof
//   Group elsewhere    1, 10 cell, 3 log2(shards), 50 random, 32 proof, 32 checksum
//
// The proof is the start of BLAKE2b-256("group", the first 8 bytes, the creator's ID). Any ID without a valid checksum
// belongs to cell 0, whatever its other bits are. Released versions have stored such IDs.
#pragma once

#include <array>
#include <bit>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace chasqui {

template <class Tag>
class Number {
 public:
  constexpr Number() = default;  // 0: none, nothing yet
  constexpr explicit Number(std::uint64_t value) : value_(value) {}
  [[nodiscard]] constexpr std::uint64_t value() const { return value_; }
  [[nodiscard]] constexpr Number next() const { return Number(value_ + 1); }
  [[nodiscard]] constexpr explicit operator bool() const { return value_ != 0; }
  friend constexpr auto operator<=>(Number, Number) = default;
  template <class H>
  friend H AbslHashValue(H h, Number n) {
    return H::combine(std::move(h), n.value_);
  }

 private:
  std::uint64_t value_ = 0;
};

using UserId = Number<struct UserIdTag>;
using DeviceId = Number<struct DeviceIdTag>;    // counted per user, from 1; 32 bits
using Seq = Number<struct SeqTag>;              // place of an event in its conversation, from 1
using OutboxSeq = Number<struct OutboxSeqTag>;  // a device's own count of what it sent there, from 1
using Version = Number<struct VersionTag>;      // of a user's index; a Raft index of the user's shard
using HistoryEpoch = Number<struct HistoryEpochTag>;
using ShardId = Number<struct ShardIdTag>;  // 16 bits: 0..S-1 in cell 0, S for the cluster map, then the other cells
using CellId = Number<struct CellIdTag>;
using NodeId = Number<struct NodeIdTag>;
using ReplicaId = Number<struct ReplicaIdTag>;  // > 0, never used again
using RaftIndex = Number<struct RaftIndexTag>;
using RaftTerm = Number<struct RaftTermTag>;
using SessionId = Number<struct SessionIdTag>;  // given by the runtime, never used again by a running node
using CallId = Number<struct CallIdTag>;        // one HTTP request; likewise
using ReadId = Number<struct ReadIdTag>;
using AppendId = Number<struct AppendIdTag>;  // counts a node's LogAppends
using StreamId = Number<struct StreamIdTag>;  // a shard's state on its way out or in; counted by a running node

// A node is one replica of each of its shards, and another one for each store that it gets: who has lost a disk has
// forgotten what it promised. `since`: the version of the cluster map that brought the store, or the shard; 0: none
// did.
[[nodiscard]] constexpr ReplicaId replica_at(NodeId node, std::uint64_t since) {
  return ReplicaId(node.value() | since << 32);
}
[[nodiscard]] constexpr std::uint64_t since_of(ReplicaId replica) {
  return replica.value() >> 32;
}
[[nodiscard]] constexpr NodeId node_of(ReplicaId replica) {
  return NodeId(replica.value() & 0xffff'ffff);
}

// S, the number of shards in cell 0. It is fixed when the cluster is created.
struct ShardCount {
  std::uint32_t value = 64;
};
// One more, behind them, may hold the cluster map (core/meta/map_shard.h). Not where a key's two bytes cannot name it.
[[nodiscard]] constexpr ShardId map_shard_of(ShardCount shards) {
  return ShardId(shards.value);
}
constexpr std::uint64_t shard_ids_max = 65'536;

// Each cell after cell 0 has this many shard numbers, and uses the first 1, 2, 4, ... or 64 of them.
constexpr std::uint32_t cell_shards_max = 64;
// The highest cell whose number and shards fit into IDs and keys; 0 if there is no room for one.
[[nodiscard]] constexpr CellId last_cell_of(ShardCount first) {
  const std::uint64_t room = first.value < shard_ids_max ? (shard_ids_max - first.value - 1) / cell_shards_max : 0;
  return CellId(room < 1'022 ? room : 1'022);
}
[[nodiscard]] constexpr ShardId first_shard_of(CellId cell, ShardCount first) {
  return ShardId(cell ? first.value + 1 + (cell.value() - 1) * cell_shards_max : 0);
}
// The shard of the cluster map counts as cell 0.
[[nodiscard]] constexpr CellId cell_of(ShardId shard, ShardCount first) {
  return CellId(shard.value() <= first.value ? 0 : (shard.value() - first.value - 1) / cell_shards_max + 1);
}

// A client's network address: 16 bytes of IPv6, or of IPv4 mapped into it.
using Address = std::array<std::uint8_t, 16>;

class ConversationId {
 public:
  constexpr ConversationId() = default;
  // The conversation of two people, the same whichever comes first; of one person with oneself if both are equal.
  static ConversationId direct(UserId a, UserId b);
  // A group in its creator's cell. The ID has random bits, and bits that prove who may create it. So nobody can create,
  // or find out by trying to, a group whose id somebody else has made.
  static ConversationId group(UserId creator, std::uint64_t drawn);
  static ConversationId group_in_first_cell(UserId creator, std::uint64_t drawn);  // as released clients make it
  [[nodiscard]] bool is_group_of(UserId creator) const;
  // From exactly 16 bytes of the wire. A direct one must be an ordered pair of valid user ids. nullopt: it is none.
  static std::optional<ConversationId> parse(std::string_view bytes);
  static std::optional<ConversationId> from_hex(std::string_view hex);  // 32 lower-case digits

  [[nodiscard]] bool is_group() const { return (bytes_[0] & 0x80) != 0; }
  // Of a direct conversation; equal if with oneself.
  [[nodiscard]] UserId lower() const { return UserId(half(0)); }
  [[nodiscard]] UserId higher() const { return UserId(half(8)); }
  [[nodiscard]] bool is_with_oneself() const { return !is_group() && lower() == higher(); }
  // The other one of the two, seen from `user`; the same if it is with oneself.
  [[nodiscard]] UserId other_than(UserId user) const { return user == lower() ? higher() : lower(); }
  [[nodiscard]] bool has_direct_member(UserId user) const {
    return !is_group() && (user == lower() || user == higher());
  }
  // Of a group that is known where its rows are.
  [[nodiscard]] bool may_have_member(UserId user) const { return is_group() || has_direct_member(user); }
  [[nodiscard]] std::string_view bytes() const { return {reinterpret_cast<const char*>(bytes_.data()), bytes_.size()}; }
  [[nodiscard]] std::string str() const { return std::string(bytes()); }
  [[nodiscard]] std::string hex() const;
  // As the bytes are ordered; by two numbers, since every ordered map asks for it all the time.
  friend bool operator==(const ConversationId& a, const ConversationId& b) {
    return a.half(0) == b.half(0) && a.half(8) == b.half(8);
  }
  friend std::strong_ordering operator<=>(const ConversationId& a, const ConversationId& b) {
    const std::strong_ordering high = a.half(0) <=> b.half(0);
    return high != 0 ? high : a.half(8) <=> b.half(8);
  }
  template <class H>
  friend H AbslHashValue(H h, const ConversationId& c) {
    return H::combine(std::move(h), c.bytes_);
  }

 private:
  // Eight bytes from there, big-endian. As one load: GCC 12 makes eight of shifts and ors of bytes.
  [[nodiscard]] std::uint64_t half(std::size_t from) const {
    static_assert(std::endian::native == std::endian::little);
    std::uint64_t reversed = 0;
    std::memcpy(&reversed, bytes_.data() + from, sizeof(reversed));
    return __builtin_bswap64(reversed);
  }

  std::array<std::uint8_t, 16> bytes_{};
};

constexpr std::uint64_t user_id_max = (std::uint64_t{1} << 63) - 1;
// The sender of the changes that administrators and background jobs make to a group. No account can have this ID or
// this handle, but a lookup of the ID returns the handle, so clients of every version can name the sender.
constexpr UserId server_user(std::uint64_t{1'023} << 53);
constexpr const char* server_handle = "server-admin";
[[nodiscard]] constexpr bool is_valid(UserId user) {
  return user.value() != 0 && user.value() <= user_id_max;
}

// A user ID in a cell other than 0. `shards` is the cell's size, a power of two up to cell_shards_max.
[[nodiscard]] UserId user_in_cell(CellId cell, std::uint32_t shards, std::uint64_t random);

// The shard that stores it. This needs no cluster map, so the shard may not exist. A direct conversation is in the cell
// of its higher user ID.
[[nodiscard]] ShardId shard_of(UserId user, ShardCount count);
[[nodiscard]] ShardId shard_of(const ConversationId& conversation, ShardCount count);
[[nodiscard]] ShardId shard_of_handle(std::string_view folded_handle, ShardCount count);  // always in cell 0
[[nodiscard]] inline bool is_in_first_cell(UserId user, ShardCount count) {
  return !cell_of(shard_of(user, count), count);
}

// The shard for an ID of cell 0, and for every ID below feature level 15: XXH3-64 (seed 0) of its big-endian bytes with
// the first 11 bits zero, modulo S.
[[nodiscard]] ShardId first_cell_shard_of(UserId user, ShardCount count);
[[nodiscard]] ShardId first_cell_shard_of(const ConversationId& conversation, ShardCount count);

}  // namespace chasqui
