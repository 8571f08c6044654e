// Runs each core/shard/cases/NAME.txt as a test of its own. core/shard/cases/README.md describes their syntax.
// Over 400 lines because it is one language: its words, and how answers and rows are shown.
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/base/direct_object.h"
#include "core/base/keys.h"
#include "core/base/text.h"
#include "core/shard/access.h"
#include "core/shard/apply.h"
#include "core/shard/group_grants.h"
#include "core/shard/read_set.h"
#include "core/shard/records.h"
#include "core/shard/state_verifier.h"
#include "core/shard/totp.h"
#include "core/testing/case_runner.h"
#include "core/testing/mem_store.h"
#include "google/protobuf/text_format.h"

namespace chasqui::shard::cases_test {
namespace {

constexpr char folder[] = "core/shard/cases";
constexpr ShardId here{0};

UserId user_of(std::string_view name) {
  std::uint64_t id = 0;
  for (std::size_t i = 0; i < 7; ++i) id = id << 8 | (i < name.size() ? static_cast<std::uint8_t>(name[i]) : 0U);
  return UserId(id);
}

std::string name_of(UserId user) {
  std::string name;
  for (int i = 6; i >= 0; --i) {
    const auto letter = static_cast<char>(user.value() >> (8 * i) & 0xff);
    if (letter != 0) name.push_back(letter);
  }
  return name;
}

// Names of groups, which cannot be told from their ids.
std::map<std::string, std::string>& group_names() {
  static std::map<std::string, std::string> names;
  return names;
}

// "ana-beto", "ana#1", or "group": the id of a group that nobody can have made.
std::string conversation_bytes(std::string_view name) {
  if (name == "group") return "\x80" + std::string(15, 'g');
  if (const std::size_t sign = name.find('#'); sign != std::string_view::npos) {
    std::uint64_t drawn = 0;
    EXPECT_TRUE(absl::SimpleAtoi(text(name.substr(sign + 1)), &drawn)) << name;
    std::string bytes = ConversationId::group(user_of(name.substr(0, sign)), drawn).str();
    group_names()[bytes] = std::string(name);
    return bytes;
  }
  const std::vector<std::string> pair = absl::StrSplit(text(name), '-');
  if (pair.size() != 2) return std::string(name);  // no conversation at all
  return ConversationId::direct(user_of(pair[0]), user_of(pair[1])).str();
}

std::string name_of(std::string_view bytes) {
  const auto conversation = ConversationId::parse(bytes);
  if (!conversation) return "group";
  if (conversation->is_group()) {
    const auto known = group_names().find(std::string(bytes));
    return known == group_names().end() ? "group" : known->second;
  }
  return absl::StrCat(name_of(conversation->lower()), "-", name_of(conversation->higher()));
}

std::string hash_of(std::string_view secret) {
  return std::string(view(blake2b_256(secret)));
}

// Words that blobs were made of, by their hash.
std::map<std::string, std::string>& blob_words() {
  static std::map<std::string, std::string> words;
  return words;
}
std::string blob_hash(const std::string& word) {
  blob_words()[hash_of(word)] = word;
  return hash_of(word);
}
std::string blob_name(const std::string& hash) {
  const auto known = blob_words().find(hash);
  return known == blob_words().end() ? "unknown" : known->second;
}

// One line, taken apart: words, key=value options, and what stands in quotes.
struct Line {
  std::vector<std::string> words;
  std::map<std::string, std::string> options;
  std::string quoted;
  bool has_quoted = false;

  explicit Line(std::string_view line) {
    const std::size_t quote = line.find('"');
    std::string head(line.substr(0, quote));
    if (quote != std::string_view::npos) {
      const std::size_t end = line.rfind('"');
      quoted = std::string(line.substr(quote + 1, end - quote - 1));
      has_quoted = true;
      head += line.substr(end + 1);
    }
    for (const auto& word : absl::StrSplit(head, ' ', absl::SkipEmpty())) {
      const std::vector<std::string> parts = absl::StrSplit(word, absl::MaxSplits('=', 1));
      if (parts.size() == 2) {
        options[parts[0]] = parts[1];
      } else {
        words.push_back(parts[0]);
      }
    }
  }
  [[nodiscard]] std::uint64_t number(const std::string& key) const {
    std::uint64_t value = 0;
    const auto it = options.find(key);
    if (it == options.end()) return 0;
    EXPECT_TRUE(absl::SimpleAtoi(it->second, &value)) << it->second;
    return value;
  }
  [[nodiscard]] std::string option(const std::string& key) const {
    const auto it = options.find(key);
    return it == options.end() ? "" : it->second;
  }
  [[nodiscard]] std::string word(std::size_t i) const { return i < words.size() ? words[i] : ""; }
  [[nodiscard]] UserId user(std::size_t i) const {
    return user_of(std::vector<std::string>(absl::StrSplit(word(i), '/'))[0]);
  }
  [[nodiscard]] std::uint32_t device(std::size_t i) const {
    const std::vector<std::string> parts = absl::StrSplit(word(i), '/');
    std::uint32_t device = 0;
    if (parts.size() != 2) return 0;
    EXPECT_TRUE(absl::SimpleAtoi(parts[1], &device)) << parts[1];
    return device;
  }
};

std::string describe(const Reply& reply) {
  struct Visitor {
    std::string operator()(const Done&) const { return "done"; }
    std::string operator()(const AccountCreated& r) const {
      return absl::StrCat("account ", name_of(r.user), "/", r.device.value(), r.is_link ? ", a link" : "");
    }
    std::string operator()(const Accepted& r) const {
      return absl::StrCat("accepted seq=", r.seq.value(), " time=", r.time.ms);
    }
    std::string operator()(const Marked& r) const {
      return absl::StrCat("marked delivered=", r.delivered.value(), " read=", r.read.value());
    }
    std::string operator()(const HiddenNow& r) const {
      client::ChatSettings settings;
      EXPECT_TRUE(settings.ParseFromString(r.settings));
      return absl::StrCat("hidden hides=", r.hides, " ranges ", absl::StrJoin(r.ranges, " "),
                          settings.ByteSizeLong() == 0 ? "" : "{" + settings.ShortDebugString() + "}",
                          r.is_conflict ? " conflict" : "");
    }
    std::string operator()(const PrivacyNow& r) const {
      return absl::StrCat("presence for ", client::Audience_Name(r.presence),
                          r.adds == client::EVERYONE ? "" : absl::StrCat(", adds by ", client::Audience_Name(r.adds)),
                          r.profile == client::EVERYONE
                              ? ""
                              : absl::StrCat(", name and picture for ", client::Audience_Name(r.profile)),
                          r.reads_private ? ", reading is private" : "");
    }
    std::string operator()(const SettingsResult& r) const {
      client::SettingsUpdate update;
      EXPECT_TRUE(update.ParseFromString(r.update));
      return absl::StrCat(update.has_change() ? "change " : "conflict with change ", update.version() >> 32);
    }
    std::string operator()(const ProfileNow& r) const {
      return absl::StrCat("profile \"", r.name, "\", ",
                          r.picture_hash.empty() ? "no picture" : absl::StrCat("picture ", blob_name(r.picture_hash)));
    }
    std::string operator()(const GateNow& r) const {
      return absl::StrCat("gate ", client::Gate_Name(r.gate), ", ",
                          state::Stance_Name(static_cast<state::Stance>(r.stance)), " as of ", r.version.value());
    }
    std::string operator()(const Refused& r) const {
      return absl::StrCat("refused ", client::Code_Name(r.code), r.next ? absl::StrCat(" next=", r.next.value()) : "",
                          ": ", r.message);
    }
  };
  return std::visit(Visitor{}, reply);
}

// What is told of the messages that are unread: "(3 - 1 messages)", and of mentions likewise, where there are any.
template <class Message>
std::string describe_counts(const Message& message) {
  const Counts counts = counts_of(message);
  if (counts == Counts()) return "";
  std::string words = absl::StrCat(" (", counts.messages, " - ", counts.messages_read, " messages");
  if (counts.mentions != 0) absl::StrAppend(&words, ", ", counts.mentions, " - ", counts.mentions_read, " mentions");
  return words + ")";
}

std::string describe_stance(std::uint32_t stance, std::uint64_t version) {
  return absl::StrCat(state::Stance_Name(static_cast<state::Stance>(stance)), "@", version);
}

// All but head, read and counts.
template <class Row>
std::string describe_owed(const Row& row) {
  std::string line;
  if (row.opened()) absl::StrAppend(&line, " opened");
  if (row.invited() != 0) absl::StrAppend(&line, " invited=", row.invited());
  if (row.invitation_ended() != 0) absl::StrAppend(&line, " invitation_ended=", row.invitation_ended());
  if (row.join_request() != 0) absl::StrAppend(&line, " join_request=", row.join_request());
  if (row.stance_version() != 0) {
    absl::StrAppend(&line, " says ", describe_stance(row.stance(), row.stance_version()));
  }
  return line;
}

std::string describe(const state::Feed& feed) {
  std::string line;
  for (const auto& item : feed.items()) {
    const std::string who = item.user() == 0 ? "all" : name_of(UserId(item.user()));
    absl::StrAppend(&line, line.empty() ? "" : "; ", who, " ", name_of(item.conversation()));
    if (item.head() != 0) absl::StrAppend(&line, " head=", item.head());
    if (item.read() != 0) absl::StrAppend(&line, " read=", item.read());
    absl::StrAppend(&line, describe_counts(item));
    absl::StrAppend(&line, describe_owed(item));
  }
  return line;
}

std::string names_of(const std::vector<UserId>& users) {
  std::string line;
  for (const UserId user : users) absl::StrAppend(&line, " ", name_of(user));
  return line;
}

std::string describe(const client::GroupChange& change) {
  using client::GroupChange;
  const auto name = [](std::uint64_t user) { return absl::StrCat(" ", name_of(UserId(user))); };
  std::string line;
  switch (change.what_case()) {
    case GroupChange::kCreate:
      line = absl::StrCat("create \"", change.create().title(), "\"");
      for (const std::uint64_t user : change.create().members()) line += name(user);
      if (!change.create().invited().empty()) line += ", invited";
      for (const std::uint64_t user : change.create().invited()) line += name(user);
      break;
    case GroupChange::kAdd:
      line = "add";
      for (const std::uint64_t user : change.add().users()) line += name(user);
      if (!change.add().invited().empty()) line += ", invited";
      for (const std::uint64_t user : change.add().invited()) line += name(user);
      break;
    case GroupChange::kRemove: line = (change.remove().ban() ? "ban" : "remove") + name(change.remove().user()); break;
    case GroupChange::kLeave: line = "leave"; break;
    case GroupChange::kEdit: line = absl::StrCat("edit \"", change.edit().title(), "\""); break;
    case GroupChange::kSetRole:
      line =
          absl::StrCat("role", name(change.set_role().user()), " ", client::GroupRole_Name(change.set_role().role()));
      break;
    case GroupChange::kSetPermissions: line = "permissions"; break;
    case GroupChange::kMute:
      line = absl::StrCat("mute", name(change.mute().user()), " ", change.mute().until_ms());
      break;
    case GroupChange::kLiftBan: line = "unban" + name(change.lift_ban().user()); break;
    case GroupChange::kCreateLink: line = "link"; break;
    case GroupChange::kRevokeLink: line = "unlink"; break;
    case GroupChange::kJoin: line = change.join().secret().empty() ? "join" : "join with its secret"; break;
    case GroupChange::kAnswer:
      line = (change.answer().admit() ? "admit" : "deny") + name(change.answer().user());
      break;
    case GroupChange::kDeleteGroup: line = "delete"; break;
    case GroupChange::WHAT_NOT_SET: line = "nothing known"; break;
  }
  if (change.new_owner() != 0) absl::StrAppend(&line, ", owned by", name(change.new_owner()));
  return line;
}

std::string describe_body(const client::Event& event) {
  if (event.withdraws_invitation()) return describe(event.change()) + " (only invited)";
  return event.has_change() ? describe(event.change()) : absl::StrCat("\"", event.payload(), "\"");
}

std::string describe(const state::Interval& interval) {
  std::string line = absl::StrCat(" [", interval.from());
  if (interval.joined() != interval.from()) absl::StrAppend(&line, " joined ", interval.joined());
  return absl::StrCat(line, " ", interval.left() == 0 ? "on" : absl::StrCat(interval.left()), "]");
}

template <class Grant>
std::string describe_issuer(const Grant& grant) {
  return absl::StrCat(" by ", name_of(UserId(grant.by())),
                      grant.time_ms() == 0 ? "" : absl::StrCat("/", grant.device(), " at ", grant.time_ms()));
}

std::string describe(const state::Group& group) {
  const auto role = [](std::uint32_t number) { return client::GroupRole_Name(static_cast<client::GroupRole>(number)); };
  const state::GroupPermissions& may = group.permissions();
  std::string line = absl::StrCat("group \"", group.title(), "\" send=", role(may.send()), " edit=", role(may.edit()),
                                  " add=", role(may.add()), may.history_to_newcomers() ? " history" : "");
  for (const state::Member& member : group.members()) {
    absl::StrAppend(&line, "\nmember ", name_of(UserId(member.user())), " ", role(member.role()));
    for (const state::Interval& interval : member.intervals()) line += describe(interval);
    if (member.muted_until_ms() != 0) absl::StrAppend(&line, " muted until ", member.muted_until_ms());
  }
  for (const std::uint64_t user : group.banned()) absl::StrAppend(&line, "\nbanned ", name_of(UserId(user)));
  for (const std::uint64_t user : group.requests()) absl::StrAppend(&line, "\nasks to join: ", name_of(UserId(user)));
  for (const std::uint64_t user : group.invited()) {
    absl::StrAppend(&line, "\ninvited: ", name_of(UserId(user)));
    if (const auto* invitation = find_invitation(group, UserId(user))) line += describe_issuer(*invitation);
  }
  for (const state::Link& link : group.links()) {
    absl::StrAppend(&line, "\nlink", describe_issuer(link), " uses=", link.uses());
    if (link.expires_ms() != 0) absl::StrAppend(&line, " until ", link.expires_ms());
  }
  return line;
}

std::string describe(const Consequence& consequence) {
  struct Visitor {
    std::string operator()(const EventStored& c) const {
      client::Event event;
      EXPECT_TRUE(event.ParseFromString(c.event));
      return absl::StrCat("event ", name_of(c.conversation.bytes()), " ", c.seq.value(), " ",
                          c.event.empty() ? "unlike to both" : describe_body(event),
                          c.audience == nullptr ? "" : absl::StrCat(" to", names_of(*c.audience)));
    }
    std::string operator()(const FeedOwed& c) const {
      return absl::StrCat("feed @", c.index.value(), ": ", describe(c.feed));
    }
    std::string operator()(const MarksMoved& c) const {
      return absl::StrCat("marks ", name_of(c.conversation.bytes()), " of ", name_of(c.user),
                          " delivered=", c.delivered.value(), " read=", c.read.value(),
                          c.read_told == c.read ? "" : absl::StrCat(", told ", c.read_told.value()),
                          c.is_private ? " to themselves" : "");
    }
    std::string operator()(const GateMoved& c) const {
      return absl::StrCat("gate of ", name_of(c.user), " towards ", name_of(c.other), ": ",
                          state::Stance_Name(static_cast<state::Stance>(c.stance)));
    }
    std::string operator()(const IndexMoved& c) const {
      return absl::StrCat("index of ", name_of(c.user), " ", name_of(c.conversation.bytes()), " head=", c.marks.head,
                          " read=", c.marks.read, " version=", c.version.value(),
                          c.hides == 0 ? "" : absl::StrCat(" hides=", c.hides),
                          c.gate == client::OPEN ? "" : absl::StrCat(" ", client::Gate_Name(c.gate)),
                          c.is_invitation ? " invitation" : "");
    }
    std::string operator()(const PrivacyMoved& c) const {
      return absl::StrCat("reading of ", name_of(c.user), c.reads_private ? " is private" : " is told", ", change ",
                          c.changes);
    }
    std::string operator()(const BlobStored& c) const {
      return absl::StrCat("blob ", blob_name(c.hash), " of ", c.size_bytes);
    }
    std::string operator()(const ClusterMapMoved& c) const { return absl::StrCat("map ", c.version); }
    std::string operator()(const ScrubApplied& c) const {
      return c.command.has_result() ? "scrub ends" : "scrub starts";
    }
    std::string operator()(const ErasureScheduled& c) const { return absl::StrCat("erasure at ", c.expires_ms); }
    std::string operator()(const WorkQueued& c) const {
      return absl::StrCat("wakes ", std::string(spec_of(c.key.job).name),
                          c.key.user ? absl::StrCat(" for ", name_of(c.key.user)) : "");
    }
    std::string operator()(const PassiveChanged& /*c*/) const { return "passive members change"; }
    std::string operator()(const SettingsResult& c) const { return absl::StrCat("settings of ", name_of(c.user)); }
    std::string operator()(const QuietChanged& c) const { return absl::StrCat("quiet of ", name_of(c.user)); }
    std::string operator()(const PresenceMoved& c) const { return absl::StrCat("presence of ", name_of(c.user)); }
    std::string operator()(const DeviceGone& c) const {
      return absl::StrCat("gone ", name_of(c.user), "/", c.device.value());
    }
  };
  return std::visit(Visitor{}, consequence);
}

// A shard and its store, and the language.
class World {
 public:
  std::string run(std::string_view input) {
    log::Entry entry;
    std::string raw;
    bool is_command = true;
    std::int64_t time_ms = time_ms_ + 1'000;
    for (const auto& text_line : absl::StrSplit(text(input), '\n', absl::SkipEmpty())) {
      const Line line(std_view(text_line));
      const std::string what = line.word(0);
      if (what == "show" && line.word(1) == "grants") return show_grants();
      if (what == "show") return show(line.word(1));
      if (what == "lose") lose(line);
      if (what == "restart" || what == "lose") {
        machine_ = std::make_unique<Machine>(here, ShardCount{1}, store_);
        return absl::StrCat("applied=", machine_->applied_index().value(), "\n");
      }
      if (what == "program") {
        std::uint32_t level = 0;
        EXPECT_TRUE(absl::SimpleAtoi(line.word(1), &level)) << line.word(1);
        machine_ = std::make_unique<Machine>(here, ShardCount{1}, store_, level);
        return absl::StrCat("level=", machine_->level(), "\n");
      }
      if (what == "at") {
        EXPECT_TRUE(absl::SimpleAtoi(line.word(1), &time_ms)) << line.word(1);
      } else if (what == "corrected") {
        entry.set_corrects_time(true);
      } else if (what == "scrub-result") {
        *entry.add_commands()->mutable_scrub()->mutable_result() = scan();
      } else if (what == "garbage") {
        raw = "\xff\xff\xff";
      } else if (what == "barrier") {
        is_command = false;
      } else {
        add(line, entry);
      }
    }
    entry.set_log_time_ms(time_ms);
    if (raw.empty() && is_command) raw = entry.SerializeAsString();
    return apply(is_command, raw);
  }

 private:
  // Empties the store's cache and fetches the entry's rows, as a replica does. This must change no result. Returns true
  // if the search is exact, as it is for a single command with a dry run.
  bool prefetch(const std::string& bytes) {
    store_.evict_all();
    std::vector<std::string> missing;
    do {
      for (const std::string& key : std::exchange(missing, {})) store_.prefetch(key);
      machine_->find_uncached_in_entry(bytes, missing);
    } while (!missing.empty());
    log::Entry entry;
    return entry.ParseFromString(bytes) && entry.commands_size() == 1 && needs_dry_run(entry.commands(0));
  }

  std::string apply(bool is_command, const std::string& bytes) {
    const bool has_all_rows = is_command && prefetch(bytes);
    const std::size_t blocking_reads = store_.blocking_reads().size();
    const Applied applied = machine_->apply(machine_->applied_index().next(), RaftTerm(1), is_command, bytes);
    EXPECT_TRUE(!has_all_rows || store_.blocking_reads().size() == blocking_reads) << "the dry run has missed a row";
    WriteBatch batch;
    machine_->write_out(batch, 1 << 20);
    store_.write(batch);
    time_ms_ = machine_->log_time().ms;
    if (applied.malformed) return "malformed: nothing but its place is recorded\n";
    if (applied.replies.empty()) return "applied\n";
    std::string out;
    if (applied.replies.size() > 8) {
      return absl::StrCat(applied.replies.size(), " replies, the last: ", describe(applied.replies.back()), "\n");
    }
    for (const Reply& reply : applied.replies) absl::StrAppend(&out, describe(reply), "\n");
    for (const Consequence& consequence : applied.consequences) {
      absl::StrAppend(&out, "  ", describe(consequence), "\n");
    }
    if (applied.differs) absl::StrAppend(&out, "  differs from the leader at @", applied.differs->index.value(), "\n");
    return out;
  }

  static void add_transaction(const Line& line, log::Transaction& body) {
    if (line.has_quoted) {
      EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(line.quoted, body.mutable_account()));
      body.mutable_account()->set_user(user_of(line.word(1)).value());
    }
    if (line.options.contains("secret")) {
      log::AccountChange& change = *body.mutable_account();
      const std::string hash = hash_of(line.option("secret"));
      change.has_keep() ? change.mutable_keep()->set_secret_hash(hash)
                        : change.mutable_add_token()->set_secret_hash(hash);
    }
    if (line.options.contains("actor")) {  // NAME/DEVICE
      const Line actor{line.option("actor")};
      state::Issuer& issuer = *body.mutable_account()->mutable_actor();
      issuer.set_credential(state::Issuer::DEVICE);
      issuer.set_user(actor.user(0).value());
      issuer.set_handle(name_of(actor.user(0)));
      issuer.set_device(actor.device(0));
      issuer.add_authorities()->set_user(issuer.user());
    }
    if (line.options.contains("code"))
      body.mutable_account()->mutable_totp_code()->set_code_hash(totp_code_hash(line.option("code")));
    const std::string key = line.option("key");
    if (key.empty()) return;
    const auto record = [&](const char* option) {
      records::Record value;
      if (line.number(option) != 0) value.set_retention_s(static_cast<std::uint32_t>(line.number(option)));
      return value.SerializeAsString();
    };
    log::RecordWrite& write = *body.add_writes();
    write.set_key(keys::record(here, key[0], key.substr(1)));
    write.set_value(record("value"));
    if (line.options.contains("expect")) write.set_expected(record("expect"));
  }

  void add(const Line& line, log::Entry& entry) const {
    const std::string what = line.word(0);
    if (what == "send") return add_sends(line, entry);
    if (what == "change") return add_change(line, entry);
    log::Command& command = *entry.add_commands();
    if (what == "create") {
      auto& body = *command.mutable_create_account();
      body.set_handle(line.word(1));
      const std::string id = line.option("id");
      body.set_user(id == "0" ? 0 : user_of(id.empty() ? line.word(1) : id).value());
      body.set_credential("argon2id");
      body.set_device_name(line.option("name"));
      body.set_secret_hash(hash_of(line.option("secret")));
    } else if (what == "transaction") {
      add_transaction(line, *command.mutable_transaction());
    } else if (what == "finish") {
      command.mutable_finish_work()->set_user(user_of(line.word(1)).value());
      command.mutable_finish_work()->set_conversation(conversation_bytes(line.word(2)));
      command.mutable_finish_work()->set_done(line.number("done"));
      command.mutable_finish_work()->set_poll_epoch(static_cast<std::uint32_t>(line.number("epoch")));
    } else if (what == "chat") {
      client::ChangeChat change;
      EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(line.quoted, &change));
      change.set_conversation(conversation_bytes(line.word(2)));
      command.mutable_change_chat()->set_user(user_of(line.word(1)).value());
      command.mutable_change_chat()->set_change(change.SerializeAsString());
    } else if (what == "quiet") {
      client::Quiet quiet;
      EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(line.quoted, &quiet));
      command.mutable_set_quiet()->set_user(user_of(line.word(1)).value());
      command.mutable_set_quiet()->set_quiet(quiet.SerializeAsString());
    } else if (what == "decline") {
      log::Decline& body = *command.mutable_decline();
      body.set_user(user_of(line.word(1)).value());
      body.set_conversation(conversation_bytes(line.word(2)));
      body.set_seq(line.number("seq"));
      if (line.options.contains("by")) body.set_sender(user_of(line.option("by")).value());
    } else if (what == "subscribe") {
      command.mutable_set_push()->set_user(user_of(line.word(1)).value());
      command.mutable_set_push()->set_device(1);
      if (line.has_quoted) command.mutable_set_push()->mutable_subscription()->set_endpoint(line.quoted);
    } else if (what == "pushed") {
      log::FinishPush& body = *command.mutable_finish_push();
      EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(line.quoted, &body));
      body.set_user(user_of(line.word(1)).value());
      body.set_device(1);
      for (auto& done : *body.mutable_done()) done.set_conversation(conversation_bytes(line.word(2)));
    } else if (what == "reserve") {
      const auto in_cell = [](std::uint64_t number) {
        return number == 0 ? 0 : user_in_cell(CellId(1), 1, number << 16).value();
      };
      log::ReserveHandle& body = *command.mutable_reserve_handle();
      body.set_handle(line.word(1));
      body.set_user(line.options.contains("id") ? user_of(line.option("id")).value() : in_cell(line.number("for")));
      body.set_replaces(in_cell(line.number("replaces")));
    } else if (what == "passive" || what == "active") {
      log::FlagPassive& body = *command.mutable_flag_passive();
      (what == "passive" ? body.mutable_passive() : body.mutable_active())->Add(user_of(line.word(1)).value());
      body.set_conversation(conversation_bytes(line.word(2)));
    } else if (what == "flag") {
      command.mutable_flag_leaver()->set_user(user_of(line.word(1)).value());
      command.mutable_flag_leaver()->set_conversation(conversation_bytes(line.word(2)));
    } else if (what == "retain") {
      command.mutable_apply_retention()->set_conversation(conversation_bytes(line.word(1)));
      command.mutable_apply_retention()->set_before_ms(static_cast<std::int64_t>(line.number("before")));
    } else if (what == "login") {
      if (line.options.contains("checked"))
        command.mutable_add_device()->set_verified_credential(credential_hash(line.option("checked")));
      auto& body = *command.mutable_add_device();
      body.set_user(line.user(1).value());
      body.set_device_name(line.option("name"));
      body.set_secret_hash(line.options.contains("secret") ? hash_of(line.option("secret")) : "short");
      body.set_ends_device(static_cast<std::uint32_t>(line.number("ends")));
      body.set_verified_identity(line.option("identity"));
      body.set_linked_by(static_cast<std::uint32_t>(line.number("by")));
      body.set_link_s(static_cast<std::uint32_t>(line.number("link")));
    } else if (what == "logout") {
      auto& body = *command.mutable_remove_device();
      body.set_user(line.user(1).value());
      body.set_device(line.device(1));
    } else if (what == "renew") {
      auto& body = *command.mutable_renew_device();
      body.set_user(line.user(1).value());
      body.set_device(line.device(1));
      body.set_secret_hash(line.options.contains("secret") ? hash_of(line.option("secret")) : "short");
    } else if (what == "password") {
      auto& body = *command.mutable_set_credential();
      body.set_user(line.user(1).value());
      body.set_credential(line.quoted);
      body.set_keeps_device(static_cast<std::uint32_t>(line.number("keeps")));
    } else if (what == "unregister") {
      command.mutable_delete_account()->set_user(line.user(1).value());
    } else if (what == "touch") {
      auto& body = *command.mutable_touch_device();
      body.set_user(line.user(1).value());
      body.set_network(line.option("network"));
      body.set_device(line.device(1));
    } else if (what == "mark") {
      auto& body = *command.mutable_mark();
      body.set_user(line.user(1).value());
      body.set_conversation(conversation_bytes(line.word(3)));
      body.set_delivered(line.number("delivered"));
      body.set_read(line.number("read"));
      body.set_history_epoch(static_cast<std::uint32_t>(line.number("epoch")));
      body.set_read_is_private(line.number("private") != 0);
    } else if (what == "notify") {
      add_mark(line, *command.mutable_notify());
    } else if (what == "park") {
      add_mark(line, *command.mutable_park());
    } else if (what == "unpark") {
      add_mark(line, *command.mutable_unpark());
    } else if (what == "expire") {
      for (std::size_t i = 2; i < line.words.size(); ++i) {
        log::DueEvent& due = *command.mutable_expire()->add_events();
        std::uint64_t seq = 0;
        EXPECT_TRUE(absl::SimpleAtoi(line.word(i), &seq)) << line.word(i);
        due.set_conversation(conversation_bytes(line.word(1)));
        due.set_seq(seq);
        due.set_expires_ms(static_cast<std::int64_t>(line.number("due")));
      }
    } else if (what == "hide") {
      auto& body = *command.mutable_hide();
      std::uint64_t first = 0;
      std::uint64_t last = 0;
      EXPECT_TRUE(absl::SimpleAtoi(line.word(3), &first) && absl::SimpleAtoi(line.word(4), &last));
      body.set_user(line.user(1).value());
      body.set_conversation(conversation_bytes(line.word(2)));
      body.set_first_seq(first);
      body.set_last_seq(last);
    } else if (what == "privacy") {
      auto& body = *command.mutable_set_privacy();
      body.set_user(line.user(1).value());
      if (line.options.contains("presence")) body.set_presence(static_cast<std::uint32_t>(line.number("presence")));
      if (line.options.contains("adds")) body.set_adds(static_cast<std::uint32_t>(line.number("adds")));
      if (line.options.contains("profile")) body.set_profile(static_cast<std::uint32_t>(line.number("profile")));
      if (line.options.contains("receipts")) body.set_read_receipts(line.number("receipts") != 0);
    } else if (what == "profile") {
      auto& body = *command.mutable_set_profile();
      body.set_user(line.user(1).value());
      if (line.has_quoted) body.set_name(line.quoted);
      if (line.options.contains("picture")) {
        body.set_picture(line.option("picture"));
        (void)blob_hash(line.option("picture"));  // so that it is known by its word
      }
    } else if (what == "gate") {
      auto& body = *command.mutable_set_gate();
      body.set_user(line.user(1).value());
      body.set_other(line.user(2).value());
      body.set_stance(stance_of(line.word(3)));
    } else if (what == "cursor") {
      std::uint64_t index = 0;
      EXPECT_TRUE(absl::SimpleAtoi(line.word(1), &index)) << line.word(1);
      command.mutable_move_cursor()->set_index(index);
    } else if (what == "scrub") {
      auto& body = *command.mutable_scrub();
      for (std::size_t i = 1; i < line.words.size(); ++i)
        body.mutable_result()->add_deleted_groups(conversation_bytes(line.word(i)));
    } else if (what == "level") {
      std::uint32_t level = 0;
      EXPECT_TRUE(absl::SimpleAtoi(line.word(1), &level)) << line.word(1);
      command.mutable_raise_level()->set_level(level);
    } else if (what == "replace") {  // replace NODE:STORE ..., a store being a letter, sixteen times
      for (std::size_t i = 1; i < line.words.size(); ++i) {
        const std::vector<std::string> parts = absl::StrSplit(line.word(i), ':');
        std::uint64_t node = 0;
        EXPECT_TRUE(parts.size() == 2 && absl::SimpleAtoi(parts[0], &node)) << line.word(i);
        log::NodeStore& one = *command.mutable_replace_stores()->add_stores();
        one.set_node(node);
        one.set_store(parts[1].size() == 1 ? std::string(16, parts[1][0]) : parts[1]);
      }
    } else if (what == "map") {  // map VERSION NODE ...: shard 0 shall lie at these
      state::ClusterMap delta;
      state::ShardPlace& place = *delta.add_places();
      for (std::size_t i = 1; i < line.words.size(); ++i) {
        std::uint64_t number = 0;
        EXPECT_TRUE(absl::SimpleAtoi(line.word(i), &number)) << line.word(i);
        i == 1 ? delta.set_version(number) : place.add_replicas()->set_node(number);
      }
      command.mutable_change_map()->set_delta(delta.SerializeAsString());
    } else if (what == "store") {
      auto& body = *command.mutable_store_blob();
      body.set_conversation(conversation_bytes(line.word(1)));
      body.set_hash(blob_hash(line.word(2)));
      body.set_size_bytes(line.options.contains("size") ? line.number("size") : line.word(2).size());
      body.set_user(user_of(line.option("by")).value());
      if (line.options.contains("direct"))
        body.set_direct_id(make_direct_id(static_cast<std::int64_t>(line.number("direct")), 0));
    } else if (what == "forget") {
      log::DueBlob& due = *command.mutable_forget_blobs()->add_blobs();
      due.set_conversation(conversation_bytes(line.word(1)));
      due.set_hash(blob_hash(line.word(2)));
      due.set_expires_ms(static_cast<std::int64_t>(line.number("due")));
    } else if (what == "move") {
      log::MovedBlob& moved = *command.mutable_move_blobs()->add_blobs();
      moved.set_conversation(conversation_bytes(line.word(1)));
      moved.set_hash(blob_hash(line.word(2)));
      moved.set_stored_index(line.number("stored"));
    } else if (what == "hash") {
      std::uint64_t index = 0;
      EXPECT_TRUE(absl::SimpleAtoi(line.word(1), &index)) << line.word(1);
      const std::uint64_t ours = machine_->hash_at(RaftIndex(index)).value_or(0);
      command.mutable_check_hash()->set_index(index);
      command.mutable_check_hash()->set_hash(line.word(2) == "right" ? ours : ours + 1);
    } else if (const auto* kind = log::Command::descriptor()->FindFieldByName(what)) {
      fill_command(line, *log::Command::GetReflection()->MutableMessage(&command, kind));
    } else {
      EXPECT_EQ(what, "unknown") << "this is neither a word of cases/README.md nor a field of log.Command";
    }
  }

  // Reads the form that every command has: FIELD [NAME[/DEVICE]] [in CONVERSATION] ["the other fields as text"].
  static void fill_command(const Line& line, google::protobuf::Message& body) {
    std::string fields = line.quoted;
    const auto in = std::ranges::find(line.words, "in");
    if (in != line.words.end()) {
      const std::string name = line.word(static_cast<std::size_t>(in - line.words.begin()) + 1);
      absl::StrAppend(&fields, " conversation: '", absl::CEscape(conversation_bytes(name)), "'");
    }
    if (in - line.words.begin() > 1) absl::StrAppend(&fields, " user: ", line.user(1).value());
    if (line.device(1) != 0) absl::StrAppend(&fields, " device: ", line.device(1));
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, &body))
        << line.word(0) << " { " << fields << " }";
  }

  // notify NAME CONV head=1 read=1: one mark a line; several lines in a block are several commands.
  template <class Body>
  static void add_mark(const Line& line, Body& body) {
    for (std::uint64_t i = 0; i < std::max<std::uint64_t>(1, line.number("many")); ++i) {
      log::IndexMark& mark = *body.add_marks();
      mark.set_user(line.user(1).value());
      mark.set_conversation(conversation_bytes(line.word(2)));
      mark.set_head(line.number("head"));
      mark.set_read(line.number("read"));
      mark.set_messages(line.number("messages"));
      mark.set_messages_read(line.number("seen"));
      mark.set_mentions(line.number("named"));
      mark.set_mentions_read(line.number("named_seen"));
      mark.set_opened(line.number("opened") == 1);
      mark.set_invited(line.number("invited"));
      mark.set_invitation_ended(line.number("invitation_ended"));
      mark.set_join_request(line.number("join_request"));
      if (!line.options.contains("gate")) continue;
      const auto [stance, version] = known_gate(line);
      mark.set_stance(stance);
      mark.set_stance_version(version);
    }
  }

  static std::uint32_t stance_of(const std::string& word) {
    if (word == "accepted") return state::ACCEPTED;
    if (word == "blocked") return state::BLOCKED;
    EXPECT_TRUE(word == "nothing" || word == "unknown") << word;
    return word == "nothing" ? std::uint32_t{state::NOTHING_SAID} : 7U;
  }

  static std::pair<std::uint32_t, std::uint64_t> known_gate(const Line& line) {
    const std::vector<std::string> parts = absl::StrSplit(line.option("gate"), '@');
    std::uint64_t version = 0;
    EXPECT_TRUE(parts.size() == 2 && absl::SimpleAtoi(parts[1], &version)) << line.option("gate");
    return {stance_of(parts[0]), version};
  }

  // Of a group; where the case says nothing, as a device that has seen all there is.
  static void add_known(const Line& line, log::Send& body) {
    body.set_known_seq(line.options.contains("known") ? line.number("known") : 1'000'000);
  }
  static void add_sends(const Line& line, log::Entry& entry) {
    const std::vector<std::string> range = absl::StrSplit(line.option("n"), "..");
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    EXPECT_TRUE(absl::SimpleAtoi(range.front(), &first) && absl::SimpleAtoi(range.back(), &last)) << line.option("n");
    for (std::uint64_t n = first; n <= last; ++n) {
      const std::string payload = range.size() == 1 ? line.quoted : absl::StrCat(line.quoted, n);
      auto& body = *entry.add_commands()->mutable_send();
      body.set_conversation(conversation_bytes(line.word(3)));
      body.set_sender(line.user(1).value());
      body.set_device(line.device(1));
      body.set_outbox_seq(n);
      add_known(line, body);
      body.set_digest(hash_of(payload));
      client::Code code = client::OK;
      if (line.options.contains("refused")) {
        EXPECT_TRUE(client::Code_Parse(line.option("refused"), &code));
        body.set_refused(static_cast<std::uint32_t>(code));
      } else {
        body.set_payload(payload);
      }
      if (line.options.contains("about")) add_about(line.option("about"), body);
      if (line.options.contains("gate")) {
        const auto [stance, version] = known_gate(line);
        body.mutable_recipient()->set_stance(stance);
        body.mutable_recipient()->set_version(version);
        body.mutable_recipient()->set_status(static_cast<log::AccountStatus>(line.number("status")));
        body.mutable_recipient()->set_leaver_flag(line.number("flag"));
      }
      add_content(line, body);
      for (const auto& name : absl::StrSplit(line.option("names"), ',', absl::SkipEmpty())) {
        body.add_mentions(user_of({name.data(), name.size()}).value());
      }
    }
  }

  // change ana/1 in ana#1 n=1 create beto carla "title" send=ADMIN ...; the words after the number name people.
  static void add_change(const Line& line, log::Entry& entry) {
    client::GroupChange change;
    const std::string kind = line.word(4);
    const auto secret = [&line] { return line.option("secret") + std::string(16 - line.option("secret").size(), '.'); };
    const auto whom = [&line] { return line.user(5).value(); };
    if (kind == "create") {
      change.mutable_create()->set_title(line.quoted);
      for (std::size_t i = 5; i < line.words.size(); ++i) change.mutable_create()->add_members(line.user(i).value());
      set_permissions(line, *change.mutable_create()->mutable_permissions());
    } else if (kind == "add") {
      change.mutable_add();
      for (std::size_t i = 5; i < line.words.size(); ++i) change.mutable_add()->add_users(line.user(i).value());
    } else if (kind == "remove") {
      change.mutable_remove()->set_user(whom());
      change.mutable_remove()->set_ban(line.number("ban") == 1);
    } else if (kind == "leave") {
      change.mutable_leave();
    } else if (kind == "edit") {
      change.mutable_edit();
      if (!line.quoted.empty()) change.mutable_edit()->set_title(line.quoted);
    } else if (kind == "role") {
      change.mutable_set_role()->set_user(whom());
      change.mutable_set_role()->set_role(role_of(line.option("role")));
    } else if (kind == "permissions") {
      set_permissions(line, *change.mutable_set_permissions());
    } else if (kind == "mute") {
      change.mutable_mute()->set_user(whom());
      change.mutable_mute()->set_until_ms(static_cast<std::int64_t>(line.number("until")));
    } else if (kind == "unban") {
      change.mutable_lift_ban()->set_user(whom());
    } else if (kind == "link") {
      change.mutable_create_link()->set_secret_hash(hash_of(secret()));
      change.mutable_create_link()->set_asks_approval(line.number("approval") == 1);
      change.mutable_create_link()->set_expires_ms(static_cast<std::int64_t>(line.number("expires")));
      change.mutable_create_link()->set_uses_max(static_cast<std::uint32_t>(line.number("uses")));
    } else if (kind == "unlink") {
      change.mutable_revoke_link()->set_secret_hash(hash_of(secret()));
    } else if (kind == "join") {
      change.mutable_join()->set_secret(line.options.contains("secret") ? secret() : "");
    } else if (kind == "answer") {
      change.mutable_answer()->set_user(whom());
      change.mutable_answer()->set_admit(line.number("admit") == 1);
    } else if (kind == "delete") {
      change.mutable_delete_group();
    } else {
      EXPECT_EQ(kind, "nothing") << "no such change in this language";
    }
    auto& body = *entry.add_commands()->mutable_send();
    body.set_conversation(conversation_bytes(line.word(3)));
    body.set_sender(line.user(1).value());
    body.set_device(line.device(1));
    body.set_outbox_seq(line.number("n"));
    add_known(line, body);
    body.set_change(change.SerializeAsString());
    if (kind == "nothing") body.set_change("\xff");  // that does not decode
    body.set_digest(hash_of(body.change()));
    body.set_change_lasts_ms(line.number("lasts"));
    for (const auto& [key, field] :
         {std::pair{"not_added", body.mutable_not_added()}, std::pair{"invitations", body.mutable_invitations()}}) {
      for (const auto& who : absl::StrSplit(line.option(key), ',', absl::SkipEmpty())) {
        field->Add(user_of(std::string(who)).value());
      }
    }
  }

  static client::GroupRole role_of(const std::string& name) {
    client::GroupRole role = client::MEMBER;
    EXPECT_TRUE(name.empty() || client::GroupRole_Parse(name, &role)) << name;
    return role;
  }

  static void set_permissions(const Line& line, client::GroupPermissions& may) {
    may.set_send(role_of(line.option("send")));
    may.set_edit(role_of(line.option("edit")));
    may.set_add(role_of(line.option("add")));
    may.set_history_to_newcomers(line.number("history") == 1);
  }

  static void add_about(const std::string& about, log::Send& body) {
    const std::vector<std::string> parts = absl::StrSplit(about, '/');
    std::uint64_t seq = 0;
    EXPECT_TRUE(parts.size() == 2 && absl::SimpleAtoi(parts[1], &seq)) << about;
    std::string kind = parts[0];
    for (char& letter : kind) letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
    client::About::Kind known = client::About::NOTHING;
    std::uint32_t number = 0;
    if (client::About::Kind_Parse(kind, &known))
      number = static_cast<std::uint32_t>(known);
    else
      EXPECT_TRUE(absl::SimpleAtoi(kind, &number)) << about;
    body.set_about_kind(number);
    body.set_about_seq(seq);
  }

  static void add_content(const Line& line, log::Send& body) {
    const auto two = [&line](const std::string& key) {
      const std::vector<std::string> parts = absl::StrSplit(line.option(key), '/');
      std::pair<std::uint32_t, std::uint32_t> numbers;
      EXPECT_TRUE(parts.size() == 2 && absl::SimpleAtoi(parts[0], &numbers.first) &&
                  absl::SimpleAtoi(parts[1], &numbers.second))
          << line.option(key);
      return numbers;
    };
    if (line.options.contains("poll")) {
      body.set_poll_options(two("poll").first);
      body.set_poll_choices_max(two("poll").second);
    }
    if (line.options.contains("votes")) {
      body.set_votes(two("votes").first);
      body.set_vote_highest(two("votes").second);
    }
    if (line.options.contains("timer")) body.set_timer_s(static_cast<std::uint32_t>(line.number("timer")));
    for (const auto& word : absl::StrSplit(line.option("blobs"), ',', absl::SkipEmpty())) {
      body.add_blobs(blob_hash(std::string(word)));
    }
    for (const auto& word : absl::StrSplit(line.option("optional"), ',', absl::SkipEmpty())) {
      body.add_optional_blobs(blob_hash(std::string(word)));
    }
  }

  static std::string describe_about(const client::Event& event) {
    std::string line;
    if (event.poll_options() != 0) {
      absl::StrAppend(&line, " poll of ", event.poll_options(), ", choose ", event.poll_choices_max());
    }
    if (event.expires_ms() != 0) absl::StrAppend(&line, " expires=", event.expires_ms());
    if (event.expired()) absl::StrAppend(&line, " expired");
    if (event.has_about()) {
      absl::StrAppend(&line, " ", client::About::Kind_Name(event.about().kind()), " of ", event.about().seq());
    }
    if (event.withheld()) line += " withheld";
    if (event.edits_withheld()) {
      absl::StrAppend(&line, " shown edits=", event.shown_edits(), " last=", event.shown_edit());
    }
    if (event.edits() != 0) absl::StrAppend(&line, " edits=", event.edits(), " last=", event.edited_by());
    if (event.edited_before() != 0) absl::StrAppend(&line, " before=", event.edited_before());
    if (event.erased_by() != 0) absl::StrAppend(&line, " erased by ", event.erased_by());
    for (const std::string& hash : event.blobs()) absl::StrAppend(&line, " with ", blob_name(hash));
    return line;
  }

  template <class Row>
  static Row parsed(const std::string& bytes) {
    Row row;
    EXPECT_TRUE(row.ParseFromString(bytes));
    return row;
  }

  void lose(const Line& line) {
    const ConversationId conversation = *ConversationId::parse(conversation_bytes(line.word(2)));
    WriteBatch batch;
    batch.remove(line.word(1) == "blob" ? keys::blob(here, blob_hash(line.word(3)), conversation)
                                        : keys::event(here, conversation, Seq(std::stoull(line.word(3)))));
    store_.write(batch);
  }

  [[nodiscard]] log::ScrubResult scan() const {
    StateVerifier verifier;
    for (const auto& [key, bytes] : store_.rows()) verifier.add(key, bytes);
    log::ScrubResult result;
    result.set_gaps(verifier.finish().gaps());
    for (const std::string& group : verifier.deleted_groups()) result.add_deleted_groups(group);
    for (const log::DueBlob& blob : verifier.postdated_blobs()) *result.add_postdated_blobs() = blob;
    return result;
  }

  std::string show(const std::string& what) const {
    std::string out;
    for (const auto& [key, bytes] : store_.rows()) {
      const auto row = keys::parse(key);
      if (!row) return "a key that nobody made";
      const bool of_it = what == "parked"     ? row->kind == keys::Kind::Parked
                         : what == "expiries" ? row->kind == keys::Kind::Expiry
                         : what == "blobs"    ? row->kind == keys::Kind::Blob || row->kind == keys::Kind::UnnamedBlob
                         : what == "records"  ? row->kind == keys::Kind::Record
                         : what == "map"      ? row->kind == keys::Kind::ClusterMap
                         : what == "feed"     ? row->kind == keys::Kind::Feed || row->kind == keys::Kind::Numbers
                         : what.find_first_of("-#") != std::string::npos
                             ? is_of_conversation(row->kind) && row->conversation.bytes() == conversation_bytes(what)
                             : row->user == user_of(what) && row->kind != keys::Kind::Parked &&
                                   row->kind != keys::Kind::Expiry && row->kind != keys::Kind::Blob &&
                                   row->kind != keys::Kind::UnnamedBlob && !is_of_conversation(row->kind);
      if (of_it) absl::StrAppend(&out, describe_row(*row, bytes, what == "feed"), "\n");
    }
    return out.empty() ? "nothing\n" : out;
  }

  static std::string describe_issuer(const state::Issuer& issuer) {
    if (issuer.credential() == state::Issuer::UNKNOWN && !issuer.is_kept()) return "issuer unknown";
    std::string out = absl::StrCat("by ", state::Issuer::Credential_Name(issuer.credential()));
    if (issuer.device() != 0) absl::StrAppend(&out, " ", issuer.handle(), "/", issuer.device());
    for (const state::Authority& authority : issuer.authorities())
      absl::StrAppend(&out, ", depends on ", name_of(UserId(authority.user())));
    return issuer.is_kept() ? absl::StrCat(out, ", kept") : out;
  }

  std::string show_grants() const {
    std::string out;
    for (const auto& [key, bytes] : store_.rows()) {
      const keys::Parsed row = keys::parse(key).value();
      const std::string name = name_of(row.user);
      if (row.kind == keys::Kind::Device) {
        const auto device = parsed<state::Device>(bytes);
        absl::StrAppend(&out, name, "/", row.number, " ", describe_issuer(device.issuer()));
        if (is_link(device)) absl::StrAppend(&out, ", a link until ", device.link_expires_ms());
        if (device.from_link() != 0) absl::StrAppend(&out, ", from link ", device.from_link());
        if (device.rotated_from() != 0) absl::StrAppend(&out, ", rotated from ", device.rotated_from());
        out += "\n";
      } else if (row.kind == keys::Kind::Account) {
        const state::Security security = parsed<state::Account>(bytes).security();
        if (security.is_admin()) absl::StrAppend(&out, name, " has term ", security.admin_term(), "\n");
        if (security.has_reset_link())
          absl::StrAppend(&out, name, " has a reset link, ", describe_issuer(security.reset_link().issuer()), "\n");
        if (security.has_webhook())
          absl::StrAppend(&out, name, " has a webhook, ", describe_issuer(security.webhook().issuer()), "\n");
        if (!security.identity().empty())
          absl::StrAppend(&out, name, " has an identity, ", describe_issuer(security.identity_issuer()), "\n");
      }
    }
    return out.empty() ? "nothing\n" : out;
  }

  static bool is_of_conversation(keys::Kind kind) {
    return kind == keys::Kind::Header || kind == keys::Kind::Event || kind == keys::Kind::Group ||
           kind == keys::Kind::GroupMarks || kind == keys::Kind::Former || kind == keys::Kind::Sender ||
           kind == keys::Kind::MemberCounts;
  }

  static std::string describe_row(const keys::Parsed& key, const std::string& bytes, bool feed) {
    switch (key.kind) {
      case keys::Kind::Header: return describe_header(key.conversation, parsed<state::Header>(bytes));
      case keys::Kind::Event: {
        const auto event = parsed<client::Event>(bytes);
        return absl::StrCat("event ", event.seq(), " ", name_of(UserId(event.sender())), "/", event.device(),
                            " n=", event.outbox_seq(), " time=", event.time_ms(), " ", describe_body(event),
                            describe_about(event), event.chain().empty() ? "" : " with the chain");
      }
      case keys::Kind::Account: {
        const auto account = parsed<state::Account>(bytes);
        return absl::StrCat("account ", account.handle(), " devices ", absl::StrJoin(account.devices(), " "),
                            ", the last ", account.last_device(),
                            account.presence() == 0 ? "" : absl::StrCat(", presence for ", account.presence()),
                            account.adds() == 0 ? "" : absl::StrCat(", adds by ", account.adds()),
                            account.gates() == 0 ? "" : absl::StrCat(", gates ", account.gates()),
                            account.reads_private() ? ", reading is private" : "",
                            account.name().empty() ? "" : absl::StrCat(", called \"", account.name(), "\""),
                            account.picture_hash().empty() ? "" : ", has a picture",
                            account.profile() == 0 ? "" : absl::StrCat(", both for ", account.profile()));
      }
      case keys::Kind::Record: {
        const auto record = parsed<records::Record>(bytes);
        if (record.has_pending())
          return absl::StrCat("pending ", record.pending().done(), " to ", record.pending().head(),
                              record.pending().is_for_polling() ? " for polls" : "");
        if (record.has_push_queue()) {
          const auto& newest = *record.push_queue().items().rbegin();
          return absl::StrCat("push queue ", newest.after(), " to ", newest.head(),
                              " failures=", record.push_queue().failures());
        }
        if (record.has_was_suspended()) return "tombstone";
        return absl::StrCat("record ", key.table + key.name, " = ",
                            record.has_user() ? name_of(UserId(record.user())) : absl::StrCat(record.retention_s()));
      }
      case keys::Kind::Revocations: return absl::StrCat("revocations ", bytes.size() / bounds::digest_bytes);
      case keys::Kind::Settings: return "settings";
      case keys::Kind::Floor: return absl::StrCat("floor ", parsed<state::Floor>(bytes).seq());
      case keys::Kind::Picture: return absl::StrCat("picture ", bytes);
      case keys::Kind::Device: {
        const auto device = parsed<state::Device>(bytes);
        return absl::StrCat("device ", key.number, " \"", device.name(), "\" created=", device.created_ms(),
                            " seen=", device.last_seen_ms(), device.network().empty() ? "" : " from ",
                            device.network());
      }
      case keys::Kind::Index: {
        const auto index = parsed<state::Index>(bytes);
        return absl::StrCat(
            "index ", name_of(key.conversation.bytes()), " head=", index.head(), " read=", index.read(),
            " version=", index.version(), index.hides() == 0 ? "" : absl::StrCat(" hides=", index.hides()),
            index.opened() ? " opened" : "",
            index.stance() == 0 ? ""
                                : absl::StrCat(" ", state::Stance_Name(static_cast<state::Stance>(index.stance()))),
            index.invited() == 0 ? "" : absl::StrCat(" invited=", index.invited()), describe_counts(index));
      }
      case keys::Kind::Version: {
        const auto row = parsed<state::Version>(bytes);
        std::string line = absl::StrCat("version ", key.number, ":");
        for (const std::string& conversation : row.conversations()) absl::StrAppend(&line, " ", name_of(conversation));
        return line;
      }
      case keys::Kind::Handle: return absl::StrCat("handle ", key.handle);
      case keys::Kind::Feed: return absl::StrCat("feed @", key.number, ": ", describe(parsed<state::Feed>(bytes)));
      case keys::Kind::Ingested: return "ingested";  // local to a replica: apply writes none
      case keys::Kind::Hidden:
        return absl::StrCat("hidden in ", name_of(key.conversation.bytes()), ": ",
                            absl::StrJoin(parsed<state::Hidden>(bytes).ranges(), " "));
      case keys::Kind::Expiry:
        return absl::StrCat("expires at ", key.expires_ms, ": ", name_of(key.conversation.bytes()), " ", key.number);
      case keys::Kind::Blob: {
        const auto row = parsed<state::Blob>(bytes);
        return absl::StrCat("blob ", name_of(key.conversation.bytes()), " ", blob_name(key.hash), " of ",
                            row.size_bytes(), " bytes by ", name_of(UserId(row.user())), " @", row.stored_index(),
                            ", named ", row.names(), " times", row.is_moved() ? ", moved" : "",
                            row.expires_ms() == 0 ? "" : absl::StrCat(", until ", row.expires_ms()));
      }
      case keys::Kind::ClusterMap: {
        const auto map = parsed<state::ClusterMap>(bytes);
        std::string line = absl::StrCat("map ", map.version(), ":");
        for (const state::ReplacedStore& store : map.stores()) {
          absl::StrAppend(&line, " node ", store.node(), " has ", store.store().substr(0, 1), " since ", store.since());
        }
        for (const state::ShardPlace& place : map.places()) {
          absl::StrAppend(&line, " shard ", place.shard(), " at");
          for (const state::PlacedReplica& replica : place.replicas()) absl::StrAppend(&line, " ", replica.node());
        }
        return line;
      }
      case keys::Kind::UnnamedBlob:
        return absl::StrCat("forgotten at ", key.expires_ms, ": ", name_of(key.conversation.bytes()), " ",
                            blob_name(key.hash));
      case keys::Kind::Parked: {
        const auto row = parsed<state::Parked>(bytes);
        return absl::StrCat("parked for shard ", key.number, ": ", name_of(key.user), " ",
                            name_of(key.conversation.bytes()), " head=", row.head(), " read=", row.read(),
                            describe_counts(row), describe_owed(row));
      }
      case keys::Kind::Group: return describe(parsed<state::Group>(bytes));
      case keys::Kind::GroupMarks: {
        const auto marks = parsed<state::GroupMarks>(bytes);
        std::string line = "marks";
        for (int i = 0; i < marks.users_size(); ++i) {
          absl::StrAppend(&line, "; ", name_of(UserId(marks.users(i))), " delivered=", marks.delivered(i),
                          " read=", marks.read(i));
        }
        return line;
      }
      case keys::Kind::Former: {
        const auto former = parsed<state::FormerMember>(bytes);
        std::string line = absl::StrCat("former ", name_of(key.user));
        for (const state::Interval& interval : former.intervals()) line += describe(interval);
        return absl::StrCat(line, " delivered=", former.delivered(), " read=", former.read());
      }
      case keys::Kind::MemberCounts: {
        const auto row = parsed<state::MemberCounts>(bytes);
        return absl::StrCat("counts of ", name_of(key.user), ": ", row.messages_read(), " not unread, own ",
                            absl::StrJoin(row.own(), " "), ", named ", row.mentions(), " times, unread at ",
                            absl::StrJoin(row.named_at(), " "));
      }
      case keys::Kind::Sender: {
        const auto row = parsed<state::SenderRow>(bytes);
        return absl::StrCat("sender ", name_of(key.user), "/", key.number, " last=", row.last(),
                            " kept=", row.sent_size());
      }
      case keys::Kind::Gate: {
        const auto row = parsed<state::Gate>(bytes);
        return absl::StrCat("gate towards ", name_of(UserId(key.number)), ": ",
                            describe_stance(row.stance(), row.version()));
      }
      case keys::Kind::Numbers: {
        const auto numbers = parsed<state::Shard>(bytes);
        if (!feed) return "";
        return absl::StrCat(
            "applied=", numbers.applied_index(), " cursor=", numbers.feed_cursor(),
            numbers.expiries() == 0 ? "" : absl::StrCat(" expiries=", numbers.expiries()),
            numbers.unnamed_blobs() == 0 ? "" : absl::StrCat(" unnamed_blobs=", numbers.unnamed_blobs()),
            numbers.feature_level() == 1 ? "" : absl::StrCat(" level=", numbers.feature_level()));
      }
    }
    return "";
  }

  static std::string describe_header(const ConversationId& conversation, const state::Header& header) {
    std::string out = absl::StrCat("head=", header.head());
    if (header.pins_size() > 0) absl::StrAppend(&out, " pins ", absl::StrJoin(header.pins(), " "));
    for (const state::WithheldPin& pin : header.pins_withheld()) {
      absl::StrAppend(&out, ", ", pin.seq(), " not for ", name_of(UserId(pin.user())));
    }
    if (header.timer_s() > 0) absl::StrAppend(&out, " timer=", header.timer_s(), "s");
    for (int i = 0; i < header.members_size(); ++i) {
      const auto& member = header.members(i);
      absl::StrAppend(&out, "\n", name_of(i == 0 ? conversation.lower() : conversation.higher()),
                      " delivered=", member.delivered(), " read=", member.read());
      if (member.opened()) out += "; opened";
      if (member.leaver_flag() != 0) absl::StrAppend(&out, "; flagged at ", member.leaver_flag());
      if (member.stance_version() != 0) {
        absl::StrAppend(&out, "; says ", describe_stance(member.stance(), member.stance_version()));
      }
      if (member.held() || member.told_delivered() != 0) {
        absl::StrAppend(&out, "; told delivered=", member.told_delivered(), " read=", member.told_read());
      }
      if (member.withheld() != 0) absl::StrAppend(&out, "; messages withheld ", member.withheld());
      for (const auto& row : member.senders()) {
        absl::StrAppend(&out, "; device ", row.device(), " last=", row.last(), " kept=", row.sent_size());
      }
    }
    return out;
  }

  testing::MemStore store_;
  std::unique_ptr<Machine> machine_ = std::make_unique<Machine>(here, ShardCount{1}, store_);
  std::int64_t time_ms_ = 0;
};

class ShardCase : public ::testing::TestWithParam<std::string> {};

TEST_P(ShardCase, comes_back_as_written) {
  World world;
  EXPECT_EQ(testing::run_case_file(folder, GetParam(), [&world](std::string_view input) { return world.run(input); }),
            "");
}

INSTANTIATE_TEST_SUITE_P(Cases, ShardCase, ::testing::ValuesIn(testing::case_names(folder)),
                         [](const auto& one) { return one.param; });

}  // namespace
}  // namespace chasqui::shard::cases_test
