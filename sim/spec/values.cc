#include "sim/spec/values.h"

#include <google/protobuf/text_format.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/api/field_limits.h"
#include "core/base/check.h"
#include "core/shard/records.h"
#include "sim/spec/accounts.h"
#include "sim/spec/value_table.h"

namespace chasqui::sim::spec {
namespace {

using api::FieldLimit;
using google::protobuf::Reflection;

// Sets a singular field, or appends to a repeated one.
void store_value(Message& message, const Field& field, const std::string& text) {
  const auto store = [&](auto set, auto add, auto value) {
    (message.GetReflection()->*(field.is_repeated() ? add : set))(&message, &field, value);
  };
  const Field::CppType type = field.cpp_type();
  if (type == Field::CPPTYPE_STRING)
    return field.is_repeated() ? message.GetReflection()->AddString(&message, &field, text)
                               : message.GetReflection()->SetString(&message, &field, text);
  std::uint64_t number = 0;
  if (!absl::SimpleAtoi(text, &number))
    throw Mismatch{absl::StrCat(field.full_name(), " needs a number, but gets ", text)};
  if (type == Field::CPPTYPE_BOOL) return store(&Reflection::SetBool, &Reflection::AddBool, number != 0);
  if (type == Field::CPPTYPE_ENUM)
    return store(&Reflection::SetEnumValue, &Reflection::AddEnumValue, static_cast<int>(number));
  if (type == Field::CPPTYPE_UINT32)
    return store(&Reflection::SetUInt32, &Reflection::AddUInt32, static_cast<std::uint32_t>(number));
  if (type == Field::CPPTYPE_INT64)
    return store(&Reflection::SetInt64, &Reflection::AddInt64, static_cast<std::int64_t>(number));
  store(&Reflection::SetUInt64, &Reflection::AddUInt64, number);
}

std::string alternatives_for(const Field& field) {
  for (const auto& [key, alternatives] : value_table) {
    if (field.full_name().ends_with(key)) return std::string(alternatives);
  }
  if (field.cpp_type() == Field::CPPTYPE_BOOL) return "0|1";
  if (field.message_type() != nullptr) return "{}";
  if (field.enum_type() == nullptr)
    throw Mismatch{absl::StrCat(field.full_name(), " has no values: add them to sim/spec/value_table.h")};
  std::string numbers;
  for (int i = 0; i < field.enum_type()->value_count(); ++i)
    absl::StrAppend(&numbers, i == 0 ? "" : "|", field.enum_type()->value(i)->number());
  return numbers;
}

std::string encoded_payload(const std::string& text) {
  client::Payload payload;
  const bool is_parsed = google::protobuf::TextFormat::ParseFromString(text, &payload);
  CHASQUI_ASSERT(is_parsed, "the table's payloads are in the text format");
  payload.set_nonce(std::string(bounds::nonce_bytes, 'n'));
  return payload.SerializeAsString();
}

// Prefers the latest items. Returns a default item if there is none.
template <class Item>
Item recent_of(Dice& dice, const std::vector<Item>& items) {
  return items.empty() ? Item() : items[items.size() - dice.log_roll(1, items.size())];
}

}  // namespace

const Values::Pool& Values::pool_of(const Field& field) {
  Pool& pool = pools_[field.full_name()];
  if (!pool.common.empty()) return pool;
  const std::vector<std::string> alternatives = absl::StrSplit(alternatives_for(field), '|');
  for (const std::string& one : alternatives)
    one.starts_with('~') ? pool.rare.push_back(one.substr(1)) : pool.common.push_back(one);
  for (const FieldLimit& limit : api::field_limits()) {
    if (limit.measure == FieldLimit::Measure::Items && limit.field == field.name() &&
        limit.applies_to(*field.containing_type()))
      pool.items_min = limit.min.constant;
  }
  return pool;
}

void Values::fill(Message& message, const Focus& focus) {
  const auto& type = *message.GetDescriptor();
  const std::uint64_t present_ppm = dice_.roll(200'000, 1'100'000);
  for (int i = 0; i < type.field_count(); ++i) {
    const Field& field = *type.field(i);
    std::uint64_t count = field.is_required() || !field.has_presence() || dice_.chance(present_ppm) ? 1 : 0;
    if (field.is_repeated()) count = pool_of(field).items_min + dice_.roll(0, pool_of(field).common.size() + 2);
    for (; count > 0; --count) add_value(message, field, focus);
  }
}

void Values::add_value(Message& message, const Field& field, const Focus& focus) {
  const Pool& pool = pool_of(field);
  std::string text = any_of(dice_, !pool.rare.empty() && dice_.chance(70'000) ? pool.rare : pool.common);
  if (text == "-") return;
  if (field.message_type() != nullptr) {
    const Reflection& reflection = *message.GetReflection();
    return fill(
        field.is_repeated() ? *reflection.AddMessage(&message, &field) : *reflection.MutableMessage(&message, &field),
        focus);
  }
  for (std::size_t begin = 0; (begin = text.find('<', begin)) != std::string::npos;) {
    const std::size_t length = text.find('>', begin) - begin + 1;
    const std::string value = expand(text.substr(begin + 1, length - 2), focus, field);
    text.replace(begin, length, value);
    begin += value.size();
  }
  store_value(message, field, field.name() == "payload" ? encoded_payload(text) : text);
}

std::string Values::name_of(const Account& user, const Field& field) {
  if (field.type() != Field::TYPE_STRING) return absl::StrCat(user.id.value());
  const std::uint64_t form = dice_.roll(0, 4);
  if (form == 0) return " @" + absl::AsciiStrToUpper(user.handle());
  return form == 1 ? absl::StrCat("id:", user.id.value()) : user.handle();
}

std::string Values::expand(const std::string& variable, const Focus& focus, const Field& field) {
  const ConversationId& id = focus.conversation;
  if (variable == "conversation") {
    if (field.type() == Field::TYPE_BYTES) return id.str();
    const bool has_peer = focus.login != nullptr && id.has_direct_member(focus.login->user);
    if (has_peer && dice_.chance(500'000)) return name_of(state_.accounts.at(id.other_than(focus.login->user)), field);
    return dice_.chance(900'000) ? id.hex() : absl::AsciiStrToUpper(id.hex()) + "\n";
  }
  if (variable == "seq") return absl::StrCat(focus.seq);
  if (variable == "user") return name_of(*focus.user, field);
  if (variable == "id") return absl::StrCat(focus.user->id.value());
  if (variable == "handle") return focus.user->handle();
  if (variable == "other") return name_of(any_of(dice_, state_.accounts).second, field);
  if (variable == "bot") {
    const Account* bot = state_.find_account([&](const Account& one) { return one.is_bot() && dice_.chance(600'000); });
    return name_of(bot != nullptr ? *bot : *focus.user, field);
  }
  if (variable == "new_handle")
    return absl::StrCat(state_.accounts.size() % 2 == 0 ? "ana" : "Beto", state_.accounts.size());
  if (variable == "person") return absl::StrCat("person", dice_.roll(1, 4), "x");
  if (variable == "subject") return state_.policy.sso_subject_claim + "-" + expand("person", focus, field);
  if (variable == "head") return absl::StrCat(state_.model.head(id).value());
  if (variable == "number") return absl::StrCat(dice_.bits());
  if (variable == "upload") return "u" + hash_of(absl::StrCat(dice_.bits())).substr(1);
  if (variable == "long") return std::string(1'001, 'a');
  if (variable == "later") return absl::StrCat(state_.now_ms + 351'000);
  if (variable == "earlier")
    return absl::StrCat(state_.now_ms - 500 - step_ms * static_cast<std::int64_t>(dice_.roll(0, 100)));
  return credential(variable, focus);
}

std::string Values::credential(const std::string& variable, const Focus& focus) {
  const Account& own = focus.login != nullptr ? state_.accounts.at(focus.login->user) : *focus.user;
  const DeviceId device(focus.login != nullptr ? focus.login->id : 0);
  if (variable == "login") return absl::StrCat(own.id.value(), ".", device.value());
  if (variable == "outbox_seq") return absl::StrCat(state_.model.taken(focus.conversation, own.id, device).value() + 1);
  if (variable == "settings_version") return absl::StrCat(own.settings_version);
  if (variable == "password") return own.password.empty() ? "guess" : own.password;
  if (variable == "ticket") return own.identity_ticket.token;
  if (variable == "reset_token") return own.reset_link.token;
  if (variable == "totp") {
    if (own.totp.secret.empty()) return "000000";
    if (!own.totp.recovery_codes.empty() && dice_.chance(300'000))
      return absl::AsciiStrToUpper(own.totp.recovery_codes.back());
    return totp_code(own.totp, state_.now_ms + 30'000 * (static_cast<std::int64_t>(dice_.roll(0, 4)) - 2));
  }
  if (variable != "secret_hash") return record(variable, focus);
  const std::string secret = absl::StrCat("0123456789abcdef", absl::Hex(dice_.bits(), absl::kZeroPad16));
  return state_.secrets.emplace(hash_of(secret), secret).first->first;
}

std::string Values::record(const std::string& variable, const Focus& focus) {
  const Account& user = *focus.user;
  if (variable == "device") return absl::StrCat(user.logins.empty() ? 1 : any_of(dice_, user.logins).first);
  if (variable == "provisioned") {
    const Account* found =
        state_.find_account([&](const Account& one) { return one.scim.bot && dice_.chance(500'000); });
    return absl::StrCat((found != nullptr ? *found : user).id.value());
  }
  if (variable == "scim_group") {
    const auto found = std::ranges::find_if(
        state_.conversations, [&](const auto& one) { return one.second.scim.bot && dice_.chance(500'000); });
    return (found != state_.conversations.end() ? found->first : focus.conversation).hex();
  }
  if (variable == "report") return recent_of(dice_, state_.reports).id();
  if (variable == "invitation") return recent_of(dice_, state_.invitations).token;
  if (variable == "invitation_id") return recent_of(dice_, state_.invitations).shown.id();
  if (variable == "invitation_hex") return state_.invitations.empty() ? "x" : hex(record("invitation_id", focus));
  if (variable == "link_hash") return hash_of(record("link_secret", focus));
  if (variable == "link_secret") {
    const auto known = state_.conversations.find(focus.conversation);
    return known == state_.conversations.end() || known->second.link_secrets.empty()
               ? "sixteen bytes..."
               : recent_of(dice_, known->second.link_secrets);
  }
  CHASQUI_ASSERT(variable == "grant", "the table uses only known variables");
  constexpr api::Grant::Kind kinds[] = {api::Grant::PASSWORD, api::Grant::IDENTITY, api::Grant::RESET_LINK,
                                        api::Grant::OUTGOING_WEBHOOK};
  if (user.logins.empty() || dice_.chance(600'000)) return grant_id(any_of(dice_, kinds), user.id, 0);
  const Login& login = any_of(dice_, user.logins).second;
  return grant_id(login.push ? api::Grant::PUSH_SUBSCRIPTION : login.kind(), user.id, login.id);
}

// The ID is built here, and not by the code that routes it.
void Values::create_old_group(UserId creator, client::Send& send) {
  const std::string first = shard::big_endian_64(dice_.bits() | std::uint64_t{1} << 63);
  send.Clear();
  send.set_conversation(first + hash_of("group" + first + shard::big_endian_64(creator.value())).substr(0, 8));
  send.set_outbox_seq(1);
  send.set_payload(encoded_payload("change {create {title: 'Team'}}"));
}

bool Values::exceed_a_limit(Message& message) {
  const auto& type = *message.GetDescriptor();
  const Reflection& reflection = *message.GetReflection();
  std::vector<const Field*> present;
  reflection.ListFields(message, &present);
  if (present.empty()) return false;
  const Field& field = *any_of(dice_, present);
  if (field.message_type() != nullptr)
    return exceed_a_limit(field.is_repeated() ? *reflection.MutableRepeatedMessage(&message, &field, 0)
                                              : *reflection.MutableMessage(&message, &field));
  if (absl::StrContains(field.name(), "password")) return false;  // The core never sees one.
  for (const FieldLimit& limit : api::field_limits()) {
    if (limit.field != field.name() || !limit.applies_to(type) || dice_.chance(200'000)) continue;
    const std::uint64_t least = limit.min.in(Limits());
    const std::uint64_t most = limit.max.in(Limits());
    const std::uint64_t size =
        least > 0 && (most == FieldLimit::unbounded || dice_.chance(500'000)) ? least - 1 : most + 1;
    if (limit.measure == FieldLimit::Measure::Items) {
      reflection.ClearField(&message, &field);
      for (std::uint64_t i = 0; i < size; ++i) store_value(message, field, absl::StrCat(i));
    } else {
      store_value(message, field,
                  limit.measure == FieldLimit::Measure::Value ? absl::StrCat(size) : std::string(size, 'a'));
    }
    return true;
  }
  return false;
}

}  // namespace chasqui::sim::spec
