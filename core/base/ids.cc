#include "core/base/ids.h"

#include "core/base/check.h"
#include "core/base/digest.h"

namespace chasqui {
namespace {

constexpr std::uint64_t hashed_bits = (std::uint64_t{1} << 53) - 1;  // below kind bit and home

void put_big_endian(std::uint64_t value, std::uint8_t* out) {
  for (int i = 0; i < 8; ++i) out[i] = static_cast<std::uint8_t>(value >> (56 - 8 * i));
}

constexpr int cell_shift = 53;
constexpr int size_shift = 50;
constexpr std::uint64_t group_bit = std::uint64_t{1} << 63;
constexpr std::uint64_t below_size = (std::uint64_t{1} << size_shift) - 1;
constexpr std::uint64_t user_checksum_bits = 0xffff;
constexpr std::uint64_t group_checksum_bits = 0xffff'ffff;

// The low bits of the result are the ID's checksum, and the high bits select its shard in the cell.
std::uint64_t hash_of_user(std::uint64_t id) {
  std::uint8_t bytes[8];
  put_big_endian(id & ~user_checksum_bits, bytes);
  return xxh3_64({reinterpret_cast<const char*>(bytes), sizeof(bytes)});
}

std::uint64_t hash_of_group(const ConversationId& group) {
  return xxh3_64(group.bytes().substr(0, 12));
}

// `id` is a user ID or the first half of a group ID.
CellId cell_bits_of(std::uint64_t id) {
  return CellId(id >> cell_shift & 1'023);
}

std::uint32_t cell_size_of(std::uint64_t id) {
  return std::uint32_t{1} << (id >> size_shift & 7);
}

bool names_cell(std::uint64_t id, ShardCount count) {
  return cell_bits_of(id) && cell_bits_of(id) <= last_cell_of(count) && cell_size_of(id) <= cell_shards_max;
}

bool has_user_checksum(std::uint64_t id) {
  return ((id ^ hash_of_user(id)) & user_checksum_bits) == 0;
}

ShardId shard_in_cell(std::uint64_t id, std::uint64_t hash, ShardCount count) {
  return ShardId(first_shard_of(cell_bits_of(id), count).value() + (hash >> 32) % cell_size_of(id));
}

// That the creator of a group has made its id.
std::uint64_t proof_of(std::uint64_t first, UserId creator) {
  std::uint8_t bytes[21] = {'g', 'r', 'o', 'u', 'p'};
  put_big_endian(first, bytes + 5);
  put_big_endian(creator.value(), bytes + 13);
  const Digest digest = blake2b_256({reinterpret_cast<const char*>(bytes), sizeof(bytes)});
  return first_8(view(digest));
}

ShardId spread(std::string_view bytes, ShardCount count) {
  CHASQUI_ASSERT(count.value > 0, "a cluster has at least one shard");
  return ShardId(xxh3_64(bytes) % count.value);
}

}  // namespace

ConversationId ConversationId::direct(UserId a, UserId b) {
  CHASQUI_ASSERT(is_valid(a) && is_valid(b), "a direct conversation is between valid user ids");
  ConversationId id;
  put_big_endian(std::min(a, b).value(), id.bytes_.data());
  put_big_endian(std::max(a, b).value(), id.bytes_.data() + 8);
  CHASQUI_ASSERT(id.has_direct_member(a) && id.has_direct_member(b), "a direct conversation's id names both members");
  return id;
}

ConversationId ConversationId::group(UserId creator, std::uint64_t drawn) {
  if (!cell_bits_of(creator.value()) || !has_user_checksum(creator.value())) return group_in_first_cell(creator, drawn);
  ConversationId id;
  const std::uint64_t first = group_bit | (creator.value() & ~below_size) | (drawn & below_size);
  const std::uint64_t proof = proof_of(first, creator) & ~group_checksum_bits;
  put_big_endian(first, id.bytes_.data());
  put_big_endian(proof, id.bytes_.data() + 8);
  put_big_endian(proof | (hash_of_group(id) & group_checksum_bits), id.bytes_.data() + 8);
  return id;
}

ConversationId ConversationId::group_in_first_cell(UserId creator, std::uint64_t drawn) {
  CHASQUI_ASSERT(is_valid(creator), "a group has a creator");
  ConversationId id;
  const std::uint64_t first = group_bit | (drawn & hashed_bits);
  put_big_endian(first, id.bytes_.data());
  put_big_endian(proof_of(first, creator), id.bytes_.data() + 8);
  CHASQUI_ASSERT(id.is_group(), "the kind bit tells a group from a pair of users");
  return id;
}

bool ConversationId::is_group_of(UserId creator) const {
  if (!is_group()) return false;
  return half(8) == proof_of(half(0), creator) || (cell_bits_of(creator.value()) && *this == group(creator, half(0)));
}

std::optional<ConversationId> ConversationId::parse(std::string_view bytes) {
  if (bytes.size() != 16) return std::nullopt;
  ConversationId id;
  for (std::size_t i = 0; i < 16; ++i) id.bytes_[i] = static_cast<std::uint8_t>(bytes[i]);
  if (id.is_group()) return id;
  if (!is_valid(id.lower()) || !is_valid(id.higher()) || id.lower() > id.higher()) return std::nullopt;
  return id;
}

std::optional<ConversationId> ConversationId::from_hex(std::string_view hex) {
  if (hex.size() != 32) return std::nullopt;
  const auto digit = [](char c) { return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1; };
  std::string bytes;
  for (std::size_t i = 0; i < 32; i += 2) {
    const int high = digit(hex[i]);
    const int low = digit(hex[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    bytes.push_back(static_cast<char>(high * 16 + low));
  }
  return parse(bytes);
}

std::string ConversationId::hex() const {
  constexpr char digits[] = "0123456789abcdef";
  std::string text;
  text.reserve(32);
  for (const std::uint8_t byte : bytes_) {
    text.push_back(digits[byte >> 4]);
    text.push_back(digits[byte & 15]);
  }
  return text;
}

UserId user_in_cell(CellId cell, std::uint32_t shards, std::uint64_t random) {
  CHASQUI_ASSERT(cell && cell <= last_cell_of({1}), "the cell's number fits into an ID");
  CHASQUI_ASSERT(std::has_single_bit(shards) && shards <= cell_shards_max, "the cell's size fits into an ID");
  const auto size = static_cast<std::uint64_t>(std::countr_zero(shards));
  const std::uint64_t id =
      cell.value() << cell_shift | size << size_shift | (random & below_size & ~user_checksum_bits);
  return UserId(id | (hash_of_user(id) & user_checksum_bits));
}

ShardId shard_of(UserId user, ShardCount count) {
  const std::uint64_t id = user.value();
  if (!names_cell(id, count)) return first_cell_shard_of(user, count);
  const std::uint64_t hash = hash_of_user(id);
  const bool has_checksum = ((id ^ hash) & user_checksum_bits) == 0;
  return has_checksum ? shard_in_cell(id, hash, count) : first_cell_shard_of(user, count);
}

ShardId shard_of(const ConversationId& conversation, ShardCount count) {
  const std::uint64_t first = conversation.lower().value();
  const std::uint64_t second = conversation.higher().value();
  if (!conversation.is_group()) {
    if (!names_cell(second, count) || !has_user_checksum(second)) return first_cell_shard_of(conversation, count);
    return shard_in_cell(second, xxh3_64(conversation.bytes()), count);
  }
  if (!names_cell(first, count)) return first_cell_shard_of(conversation, count);
  const std::uint64_t hash = hash_of_group(conversation);
  const bool has_checksum = ((second ^ hash) & group_checksum_bits) == 0;
  return has_checksum ? shard_in_cell(first, hash, count) : first_cell_shard_of(conversation, count);
}

ShardId first_cell_shard_of(UserId user, ShardCount count) {
  std::uint8_t bytes[8];
  put_big_endian(user.value() & hashed_bits, bytes);
  return spread({reinterpret_cast<const char*>(bytes), 8}, count);
}

ShardId first_cell_shard_of(const ConversationId& conversation, ShardCount count) {
  std::string bytes = conversation.str();
  bytes[0] = 0;
  bytes[1] = static_cast<char>(bytes[1] & 0x1f);
  return spread(bytes, count);
}

ShardId shard_of_handle(std::string_view folded_handle, ShardCount count) {
  return spread(folded_handle, count);
}

}  // namespace chasqui
