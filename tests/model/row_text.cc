#include "tests/model/row_text.h"

#include <google/protobuf/message.h>

#include <memory>
#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/base/text.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::model {
namespace {

// nullptr: the key says it all.
std::unique_ptr<google::protobuf::Message> message_of(keys::Kind kind) {
  switch (kind) {
    case keys::Kind::Header: return std::make_unique<state::Header>();
    case keys::Kind::Event: return std::make_unique<client::Event>();
    case keys::Kind::Account: return std::make_unique<state::Account>();
    case keys::Kind::Device: return std::make_unique<state::Device>();
    case keys::Kind::Index: return std::make_unique<state::Index>();
    case keys::Kind::Version: return std::make_unique<state::Version>();
    case keys::Kind::Handle: return std::make_unique<state::Handle>();
    case keys::Kind::Feed: return std::make_unique<state::Feed>();
    case keys::Kind::Numbers: return std::make_unique<state::Shard>();
    case keys::Kind::Ingested: return std::make_unique<state::Ingested>();
    case keys::Kind::Parked: return std::make_unique<state::Parked>();
    case keys::Kind::Hidden: return std::make_unique<state::Hidden>();
    case keys::Kind::Record:
    case keys::Kind::Expiry:
    case keys::Kind::Revocations:
    case keys::Kind::Settings:
    case keys::Kind::Picture:
    case keys::Kind::UnnamedBlob: return nullptr;
    case keys::Kind::Blob: return std::make_unique<state::Blob>();
    case keys::Kind::Group: return std::make_unique<state::Group>();
    case keys::Kind::Floor: return std::make_unique<state::Floor>();
    case keys::Kind::GroupMarks: return std::make_unique<state::GroupMarks>();
    case keys::Kind::Former: return std::make_unique<state::FormerMember>();
    case keys::Kind::Sender: return std::make_unique<state::SenderRow>();
    case keys::Kind::MemberCounts: return std::make_unique<state::MemberCounts>();
    case keys::Kind::Gate: return std::make_unique<state::Gate>();
    case keys::Kind::ClusterMap: return std::make_unique<state::ClusterMap>();
  }
  return nullptr;
}

std::string hex(std::string_view bytes) {
  return absl::BytesToHexString(text(bytes));
}

std::string contents(const std::string& key, const std::string& bytes) {
  const auto parsed = keys::parse(key);
  const auto message = parsed ? message_of(parsed->kind) : nullptr;
  if (message == nullptr || !message->ParseFromString(bytes)) return hex(bytes);
  return absl::StrCat("{", message->ShortDebugString(), "}");
}

std::string name(const std::string& key) {
  const auto parsed = keys::parse(key);
  if (!parsed) return absl::StrCat("no key: ", hex(key));
  const auto message = message_of(parsed->kind);
  return absl::StrCat(message == nullptr ? "Row" : message->GetDescriptor()->name(), " of user ", parsed->user.value(),
                      ", conversation ", parsed->conversation.hex(), ", ", parsed->handle, " number ", parsed->number);
}

}  // namespace

std::string first_difference(const Rows& right, const Rows& found) {
  auto one = right.begin();
  auto other = found.begin();
  while (one != right.end() && other != found.end() && *one == *other) {
    ++one;
    ++other;
  }
  if (one == right.end() && other == found.end()) return "";
  const bool is_missing = other == found.end() || (one != right.end() && one->first < other->first);
  const bool is_more = one == right.end() || (other != found.end() && other->first < one->first);
  const std::string& key = is_more ? other->first : one->first;
  return absl::StrCat(name(key), "\nright: ", is_more ? "(none)" : contents(key, one->second),
                      "\nfound: ", is_missing ? "(none)" : contents(key, other->second));
}

}  // namespace chasqui::model
