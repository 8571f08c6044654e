#include "core/base/keys.h"

#include <array>
#include <cstring>

#include "core/base/check.h"

namespace chasqui::keys {
namespace {

constexpr std::size_t prefix_bytes = 2;
constexpr std::size_t conversation_bytes = 16;
constexpr std::size_t hash_bytes = 32;
static_assert(conversation_bytes == sizeof(ConversationId), "a key holds the whole id");

template <std::size_t Bytes>
std::array<char, Bytes> big_endian(std::uint64_t value) {
  static_assert(Bytes >= 1 && Bytes <= 8);
  std::array<char, Bytes> bytes{};
  for (std::size_t i = 0; i < Bytes; ++i) bytes[i] = static_cast<char>(value >> (8 * (Bytes - 1 - i)) & 0xff);
  return bytes;
}

template <std::size_t Bytes>
void put(std::string& key, std::uint64_t value) {
  key.append(big_endian<Bytes>(value).data(), Bytes);
}

std::uint64_t get(std::string_view bytes) {
  CHASQUI_ASSERT(bytes.size() <= 8, "a number in a key has at most 64 bits");
  std::uint64_t value = 0;
  for (const char c : bytes) value = value << 8 | static_cast<std::uint8_t>(c);
  return value;
}

// Returns the shard's prefix followed by the bytes of `parts`, with at most one allocation.
template <class... Parts>
std::string tagged(ShardId shard, const Parts&... parts) {
  static_assert(((alignof(Parts) == 1) && ...), "a number needs big_endian()");
  CHASQUI_ASSERT(shard.value() < 65'536, "a shard's prefix is two bytes");
  std::array<char, (prefix_bytes + ... + sizeof(Parts))> key{};
  char* end = key.data();
  const auto append = [&end](const auto& part) {
    std::memcpy(end, &part, sizeof part);
    end += sizeof part;
  };
  append(big_endian<prefix_bytes>(shard.value()));
  (append(parts), ...);
  return {key.data(), key.size()};
}

template <class... Parts>
std::string of_conversation(ShardId shard, const ConversationId& conversation, char part, const Parts&... rest) {
  return tagged(shard, 'C', conversation, part, rest...);
}

template <class... Parts>
std::string of_user(ShardId shard, UserId user, char part, const Parts&... rest) {
  return tagged(shard, 'U', big_endian<8>(user.value()), part, rest...);
}

}  // namespace

std::string shard_begin(ShardId shard) {
  std::string key;
  put<2>(key, shard.value());
  return key;
}

std::string shard_end(ShardId shard) {
  std::string key;
  if (shard.value() == 65'535) return "\xff\xff\xff";  // tags are ASCII: no key of the last shard is above
  put<2>(key, shard.value() + 1);
  return key;
}

std::string header(ShardId shard, const ConversationId& conversation) {
  return of_conversation(shard, conversation, 'h');
}
std::string event(ShardId shard, const ConversationId& conversation, Seq seq) {
  return of_conversation(shard, conversation, 'e', big_endian<8>(seq.value()));
}
std::string floor(ShardId shard, const ConversationId& conversation) {
  return of_conversation(shard, conversation, 'b');
}

std::string group(ShardId shard, const ConversationId& conversation) {
  return of_conversation(shard, conversation, 'g');
}
std::string group_marks(ShardId shard, const ConversationId& conversation) {
  return of_conversation(shard, conversation, 'w');
}
std::string former(ShardId shard, const ConversationId& conversation, UserId user) {
  return of_conversation(shard, conversation, 'l', big_endian<8>(user.value()));
}
std::string member_counts(ShardId shard, const ConversationId& conversation, UserId user) {
  return of_conversation(shard, conversation, 'n', big_endian<8>(user.value()));
}
std::string sender(ShardId shard, const ConversationId& conversation, UserId user, DeviceId device) {
  return of_conversation(shard, conversation, 'o', big_endian<8>(user.value()), big_endian<4>(device.value()));
}
std::string account(ShardId shard, UserId user) {
  return of_user(shard, user, 'h');
}
std::string revocations(ShardId shard, UserId user) {
  return of_user(shard, user, 'r');
}
std::string settings(ShardId shard, UserId user) {
  return of_user(shard, user, 's');
}
std::string picture(ShardId shard, UserId user) {
  return of_user(shard, user, 'p');
}
std::string device(ShardId shard, UserId user, DeviceId device) {
  return of_user(shard, user, 'd', big_endian<4>(device.value()));
}
std::string index(ShardId shard, UserId user, const ConversationId& conversation) {
  return of_user(shard, user, 'i', conversation);
}
std::string version(ShardId shard, UserId user, Version version) {
  return of_user(shard, user, 'v', big_endian<8>(version.value()));
}
std::string gate(ShardId shard, UserId user, UserId other) {
  return of_user(shard, user, 'b', big_endian<8>(other.value()));
}
std::string handle(ShardId shard, std::string_view handle) {
  std::string key = tagged(shard, 'H');
  key.append(handle);
  return key;
}
std::string feed(ShardId shard, RaftIndex index) {
  return tagged(shard, 'F', big_endian<8>(index.value()));
}
std::string hidden(ShardId shard, UserId user, const ConversationId& conversation) {
  return of_user(shard, user, 'x', conversation);
}
std::string expiry(ShardId shard, std::int64_t expires_ms, const ConversationId& conversation, Seq seq) {
  CHASQUI_ASSERT(expires_ms > 0, "keys are ordered by time");
  return tagged(shard, 'E', big_endian<8>(static_cast<std::uint64_t>(expires_ms)), conversation,
                big_endian<8>(seq.value()));
}
std::string expiry_begin(ShardId shard) {
  return tagged(shard, 'E');
}
std::string expiry_end(ShardId shard) {
  return tagged(shard, char{'E' + 1});
}
std::string blob(ShardId shard, std::string_view hash, const ConversationId& conversation) {
  CHASQUI_ASSERT(hash.size() == hash_bytes, "a blob is named by its hash");
  std::string key = tagged(shard, 'B');
  key.append(hash);
  key.append(conversation.bytes());
  return key;
}
std::string conversations_begin(ShardId shard) {
  return tagged(shard, 'C');
}
std::string blob_begin(ShardId shard) {
  return tagged(shard, 'B');
}
std::string blob_end(ShardId shard) {
  return tagged(shard, char{'B' + 1});
}
std::string unnamed_blob(ShardId shard, std::int64_t expires_ms, std::string_view hash,
                         const ConversationId& conversation) {
  CHASQUI_ASSERT(expires_ms > 0 && hash.size() == hash_bytes, "keys are ordered by time, and name a blob");
  std::string key = tagged(shard, 'D');
  put<8>(key, static_cast<std::uint64_t>(expires_ms));
  key.append(hash);
  key.append(conversation.bytes());
  return key;
}
std::string unnamed_blob_begin(ShardId shard) {
  return tagged(shard, 'D');
}
std::string unnamed_blob_end(ShardId shard) {
  return tagged(shard, char{'D' + 1});
}
std::string parked_begin(ShardId shard, std::uint64_t destination) {
  CHASQUI_ASSERT(destination <= 65'536, "a destination is a shard, or the one behind the last");
  if (destination == 65'536) return tagged(shard, char{'P' + 1});
  return tagged(shard, 'P', big_endian<2>(destination));
}
std::string parked(ShardId shard, ShardId destination, UserId user, const ConversationId& conversation) {
  std::string key = parked_begin(shard, destination.value());
  put<8>(key, user.value());
  key.append(conversation.bytes());
  return key;
}
std::string record(ShardId shard, char table, std::string_view name) {
  std::string key = tagged(shard, 'A');
  key.push_back(table);
  key.append(name);
  return key;
}

std::string prefix_end(std::string prefix) {
  while (prefix.back() == '\xff') prefix.pop_back();
  prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

std::string numbers(ShardId shard) {
  return tagged(shard, 'R');
}
std::string cluster_map(ShardId shard) {
  return tagged(shard, 'M');
}
std::string ingested(ShardId shard) {
  std::string key = tagged(shard, 'L');
  key.push_back('i');
  return key;
}

std::optional<ShardId> shard_of(std::string_view key) {
  if (key.size() < prefix_bytes) return std::nullopt;
  return ShardId(get(key.substr(0, prefix_bytes)));
}

namespace {

// What stands behind a conversation's id: a part, and its fields.
std::optional<Parsed> parse_part(Parsed parsed, char part, std::string_view rest) {
  if (part == 'h' || part == 'g' || part == 'w') {
    if (!rest.empty()) return std::nullopt;
    parsed.kind = part == 'h' ? Kind::Header : part == 'g' ? Kind::Group : Kind::GroupMarks;
    return parsed;
  }
  if (part == 'b') {
    parsed.kind = Kind::Floor;
    return rest.empty() ? std::optional(parsed) : std::nullopt;
  }
  if (part == 'e') {
    if (rest.size() != 8) return std::nullopt;
    parsed.kind = Kind::Event;
    parsed.number = get(rest);
    return parsed;
  }
  if (part != 'l' && part != 'n' && part != 'o') return std::nullopt;
  if (rest.size() != (part == 'o' ? 12 : 8)) return std::nullopt;
  parsed.kind = part == 'l' ? Kind::Former : part == 'n' ? Kind::MemberCounts : Kind::Sender;
  parsed.user = UserId(get(rest.substr(0, 8)));
  parsed.number = get(rest.substr(8));
  return is_valid(parsed.user) ? std::optional(parsed) : std::nullopt;
}

}  // namespace

std::optional<Parsed> parse(std::string_view key) {
  if (key.size() <= prefix_bytes) return std::nullopt;
  Parsed parsed;
  parsed.shard = ShardId(get(key.substr(0, prefix_bytes)));
  const char tag = key[prefix_bytes];
  std::string_view rest = key.substr(prefix_bytes + 1);
  const auto take = [&rest](std::size_t bytes) {
    CHASQUI_ASSERT(bytes <= rest.size(), "a key's length is checked before its fields are read");
    const std::string_view taken = rest.substr(0, bytes);
    rest.remove_prefix(bytes);
    return taken;
  };
  if (tag == 'C') {
    if (rest.size() < conversation_bytes + 1) return std::nullopt;
    const auto conversation = ConversationId::parse(take(conversation_bytes));
    if (!conversation) return std::nullopt;
    parsed.conversation = *conversation;
    const char part = take(1)[0];
    return parse_part(parsed, part, rest);
  }
  if (tag == 'U') {
    if (rest.size() < 9) return std::nullopt;
    parsed.user = UserId(get(take(8)));
    if (!is_valid(parsed.user)) return std::nullopt;
    const char part = take(1)[0];
    if (part == 'i' || part == 'x') {
      const auto conversation = ConversationId::parse(rest);
      if (!conversation) return std::nullopt;
      parsed.kind = part == 'i' ? Kind::Index : Kind::Hidden;
      parsed.conversation = *conversation;
      return parsed;
    }
    if ((part == 'h' || part == 'p' || part == 'r') && rest.empty()) {
      parsed.kind = part == 'h' ? Kind::Account : part == 'p' ? Kind::Picture : Kind::Revocations;
      return parsed;
    }
    if (part == 's' && rest.empty()) {
      parsed.kind = Kind::Settings;
      return parsed;
    }
    if (part == 'd' && rest.size() == 4) {
      parsed.kind = Kind::Device;
    } else if (part == 'v' && rest.size() == 8) {
      parsed.kind = Kind::Version;
    } else if (part == 'b' && rest.size() == 8 && is_valid(UserId(get(rest)))) {
      parsed.kind = Kind::Gate;
    } else {
      return std::nullopt;
    }
    parsed.number = get(rest);
    return parsed;
  }
  if (tag == 'A' && !rest.empty()) {
    parsed.kind = Kind::Record;
    parsed.table = take(1)[0];
    parsed.name = std::string(rest);
    return parsed;
  }
  if (tag == 'H') {
    if (rest.empty()) return std::nullopt;
    parsed.kind = Kind::Handle;
    parsed.handle = std::string(rest);
    return parsed;
  }
  if (tag == 'F' && rest.size() == 8) {
    parsed.kind = Kind::Feed;
    parsed.number = get(rest);
    return parsed;
  }
  if (tag == 'E' && rest.size() == 8 + conversation_bytes + 8) {
    const std::uint64_t expires_ms = get(take(8));
    const auto conversation = ConversationId::parse(take(conversation_bytes));
    if (!conversation || expires_ms == 0 || expires_ms > std::uint64_t{1} << 62) return std::nullopt;
    parsed.kind = Kind::Expiry;
    parsed.conversation = *conversation;
    parsed.expires_ms = static_cast<std::int64_t>(expires_ms);
    parsed.number = get(rest);
    return parsed;
  }
  if (tag == 'B' && rest.size() == hash_bytes + conversation_bytes) {
    parsed.hash = std::string(take(hash_bytes));
    const auto conversation = ConversationId::parse(rest);
    if (!conversation) return std::nullopt;
    parsed.kind = Kind::Blob;
    parsed.conversation = *conversation;
    return parsed;
  }
  if (tag == 'D' && rest.size() == 8 + hash_bytes + conversation_bytes) {
    const std::uint64_t expires_ms = get(take(8));
    parsed.hash = std::string(take(hash_bytes));
    const auto conversation = ConversationId::parse(rest);
    if (!conversation || expires_ms == 0 || expires_ms > std::uint64_t{1} << 62) return std::nullopt;
    parsed.kind = Kind::UnnamedBlob;
    parsed.conversation = *conversation;
    parsed.expires_ms = static_cast<std::int64_t>(expires_ms);
    return parsed;
  }
  if (tag == 'P' && rest.size() == 2 + 8 + conversation_bytes) {
    parsed.number = get(take(2));
    parsed.user = UserId(get(take(8)));
    const auto conversation = ConversationId::parse(rest);
    if (!is_valid(parsed.user) || !conversation) return std::nullopt;
    parsed.kind = Kind::Parked;
    parsed.conversation = *conversation;
    return parsed;
  }
  if (tag == 'R' && rest.empty()) {
    parsed.kind = Kind::Numbers;
    return parsed;
  }
  if (tag == 'M' && rest.empty()) {
    parsed.kind = Kind::ClusterMap;
    return parsed;
  }
  if (tag == 'L' && rest == "i") {
    parsed.kind = Kind::Ingested;
    return parsed;
  }
  return std::nullopt;
}

}  // namespace chasqui::keys
