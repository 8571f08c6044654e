#include "core/shard/row_rules.h"

#include <algorithm>
#include <functional>
#include <set>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/owed.h"
#include "core/shard/access.h"
#include "core/shard/embedded.h"
#include "core/shard/group.h"
#include "core/shard/scim.h"
#include "core/shard/sender_row.h"
#include "core/wire/quiet.h"

namespace chasqui::shard {
namespace {

template <class Range>
bool is_ascending(const Range& range) {  // each once
  return std::ranges::adjacent_find(range, std::ranges::greater_equal{}) == range.end();
}

template <class Range, class Value>
bool holds(const Range& range, const Value& value) {
  return std::ranges::find(range, value) != range.end();
}

// ------------------------------------------------------------------------------------------- parts of several rows

void check(const state::Steps& steps) {
  CHASQUI_ASSERT(steps.seqs_size() == steps.times_s_size(), "each step has its time");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(steps.seqs_size()) <= bounds::receipt_steps_kept, "the last few are kept");
  CHASQUI_ASSERT(is_ascending(steps.seqs()) && is_ascending(steps.times_s()), "a mark moves up, and log time on");
  CHASQUI_ASSERT(steps.seqs().empty() || steps.forgotten() <= steps.seqs(0), "what is forgotten came before");
}

void check(const state::MemberCounts& counts) {
  CHASQUI_ASSERT(is_ascending(counts.own()), "own messages are remembered in their order");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(counts.own_size()) <= bounds::own_unread_kept, "and no more than the last");
  CHASQUI_ASSERT(counts.own().empty() || counts.own(0) > counts.from(), "what counts as read is not remembered");
  CHASQUI_ASSERT(is_ascending(counts.named_at()), "mentions are remembered in their order");
  const auto named = static_cast<std::uint64_t>(counts.named_at_size());
  CHASQUI_ASSERT(named <= std::min(bounds::mentions_unread_kept, counts.mentions()), "an unread mention is a mention");
}

void check(const state::SenderRow& row) {
  CHASQUI_ASSERT(static_cast<std::uint64_t>(row.sent_size()) <= std::min(bounds::outbox_window, row.last()),
                 "an answer is kept for a number that was taken");
  CHASQUI_ASSERT(row.device() != 0 && row.last() > 0, "a device has a row from its first number on");
}

void check_closed(const Intervals& intervals, int closed) {
  std::uint64_t last = 0;
  for (int i = 0; i < intervals.size(); ++i) {
    const state::Interval& interval = intervals[i];
    CHASQUI_ASSERT(interval.from() <= interval.joined(), "who comes sees that event");
    CHASQUI_ASSERT((interval.left() != 0) == (i < closed), "of a member the last interval is open, and no other");
    CHASQUI_ASSERT(interval.joined() > last, "nobody comes before he has left");
    last = interval.left();
  }
  CHASQUI_ASSERT(static_cast<std::uint64_t>(intervals.size()) <= bounds::member_intervals_max, "the last few are kept");
}

// ----------------------------------------------------------------------------------------------------------- rows

void check(const std::string&) {}  // an event

void check(const state::Header& header) {
  CHASQUI_ASSERT(header.chain().size() == (header.head() == 0 ? 0 : bounds::digest_bytes),
                 "each event is in the chain");
  CHASQUI_ASSERT(header.messages() <= header.head(), "a message is an event");
  CHASQUI_ASSERT(header.floor_seq() <= header.retention_seq(), "a row is deleted only after its content was erased");
  CHASQUI_ASSERT(header.floor_seq() == 0 || header.floor_seq() < header.head(), "the last event keeps its row");
  CHASQUI_ASSERT(header.members_size() <= 2, "a direct conversation has two members; a group's are elsewhere");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(header.pins_size()) <= bounds::pins_max, "pins are few");
  for (const std::uint64_t pin : header.pins()) CHASQUI_ASSERT(pin <= header.head(), "what is pinned was said");
  for (const state::WithheldPin& pin : header.pins_withheld()) {
    CHASQUI_ASSERT(holds(header.pins(), pin.seq()), "a withheld pin is a pin");
  }
  for (const state::DirectMember& member : header.members()) {
    int windows = 0;
    std::uint32_t before = 0;
    for (const state::SenderRow& sender : member.senders()) {
      check(sender);
      CHASQUI_ASSERT(sender.device() > before, "senders are ascending by device");
      before = sender.device();
      windows += sender.sent().empty() ? 0 : 1;
    }
    CHASQUI_ASSERT(windows <= sender_windows_max, "so many devices keep their window");
    CHASQUI_ASSERT(member.withheld() <= header.messages(), "what is withheld was said");
    CHASQUI_ASSERT(member.read() <= member.delivered(), "a read mark raises delivered");
    CHASQUI_ASSERT(member.delivered() <= header.head(), "marks are cut at the head (R8)");
    CHASQUI_ASSERT(member.read_told() <= member.read(), "no more is told than was read");
    CHASQUI_ASSERT(member.told_delivered() <= member.delivered(), "a closed gate shows an earlier delivered mark");
    CHASQUI_ASSERT(member.told_read() <= member.read(), "and an earlier read mark");
    CHASQUI_ASSERT(member.stance() == state::NOTHING_SAID || member.stance_version() > 0,
                   "a stance comes with its version");
    CHASQUI_ASSERT(!member.trusted() || (header.members_size() == 2 && header.head() > 0),
                   "only another user's message makes that user trusted");
    CHASQUI_ASSERT(member.leaver_flag() == 0 || header.members_size() == 2, "only another user is warned of a leaver");
    check(member.counts());
    check(member.steps().delivered());
    check(member.steps().read());
  }
}

void check(const state::Floor& floor) {
  CHASQUI_ASSERT(floor.seq() > 0 && floor.chain().size() == bounds::digest_bytes, "a floor has passed an event");
  CHASQUI_ASSERT(floor.messages() <= floor.seq(), "a message is an event");
  CHASQUI_ASSERT(floor.links_size() == floor.times_ms_size(), "each link has its time");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(floor.links_size()) <= std::min(floor.seq(), bounds::floor_links_kept),
                 "only the last few links are kept");
}

void check(const state::Group& group) {
  std::vector<std::uint64_t> users;
  std::uint64_t owners = 0;
  for (const state::Member& member : group.members()) {
    users.push_back(member.user());
    owners += member.role() == client::OWNER ? 1U : 0U;
    CHASQUI_ASSERT(!member.intervals().empty(), "a member has come");
    CHASQUI_ASSERT(member.role() <= client::OWNER, "an unknown role was refused");
    check_closed(member.intervals(), member.intervals_size() - 1);
  }
  CHASQUI_ASSERT(is_ascending(users), "members are ascending, each once");
  CHASQUI_ASSERT(users.size() <= bounds::group_members_max, "one more is not taken");
  CHASQUI_ASSERT(owners == (users.empty() ? 0 : 1), "a group has one owner; one that is deleted has nobody");
  CHASQUI_ASSERT(is_ascending(group.banned()), "banned users are ascending");
  CHASQUI_ASSERT(group.permissions().mention_everyone() <= client::OWNER, "the owner may mention everyone");
  const auto is_member = [&](std::uint64_t user) { return std::ranges::binary_search(users, user); };
  CHASQUI_ASSERT(std::ranges::none_of(group.banned(), is_member), "who is banned is no member");
  CHASQUI_ASSERT(std::ranges::none_of(group.requests(), is_member), "who is a member does not wait to be let in");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(group.banned_size()) <= bounds::group_banned_max, "bans are bounded");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(group.links_size()) <= bounds::group_links_max, "links are few");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(group.requests_size()) <= bounds::group_requests_max, "requests are few");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(group.invited_size()) <= bounds::group_invited_max, "invitations are few");
  const auto is_barred = [&](std::uint64_t user) { return is_banned(group, UserId(user)); };
  CHASQUI_ASSERT(std::ranges::none_of(group.invited(), is_barred), "a ban ends an invitation");
  CHASQUI_ASSERT(!users.empty() || (group.invited().empty() && group.links().empty()), "a deleted group admits nobody");
  std::set<std::uint64_t> unrecorded(group.invited().begin(), group.invited().end());
  for (const state::GroupInvitation& invitation : group.invitations()) {
    const bool is_open = unrecorded.erase(invitation.user()) == 1;
    CHASQUI_ASSERT(is_open, "an open invitation has at most one record, and an ended one has none");
    CHASQUI_ASSERT(invitation.by() != 0 && invitation.by() != invitation.user(), "another user has sent it");
  }
  for (const state::Link& link : group.links()) {
    CHASQUI_ASSERT(link.uses_max() == 0 || link.uses() <= link.uses_max(), "a link that is used up admits nobody");
  }
}

void check(const state::GroupMarks& marks) {
  CHASQUI_ASSERT(is_ascending(marks.users()), "marks stand in the order of the members");
  const bool is_whole = marks.delivered_size() == marks.users_size() && marks.read_size() == marks.users_size();
  CHASQUI_ASSERT(is_whole, "each member has both marks");
  CHASQUI_ASSERT(marks.read_told_size() <= marks.users_size(), "a told mark is a member's");
  for (int i = 0; i < marks.users_size(); ++i) {
    CHASQUI_ASSERT(marks.read(i) <= marks.delivered(i), "a read mark raises delivered");
    CHASQUI_ASSERT(i >= marks.read_told_size() || marks.read_told(i) <= marks.read(i), "no more is told than was read");
  }
  CHASQUI_ASSERT(marks.steps().empty() || marks.steps_size() == marks.users_size(), "steps are kept of all or of none");
  for (const state::MemberSteps& steps : marks.steps()) {
    check(steps.delivered());
    check(steps.read());
  }
}

void check(const state::FormerMember& former) {
  CHASQUI_ASSERT(!former.intervals().empty(), "who has left was a member");
  CHASQUI_ASSERT(former.read_told() <= former.read() && former.read() <= former.delivered(), "marks keep their order");
  check_closed(former.intervals(), former.intervals_size());
}

void check(const state::Account& account) {
  CHASQUI_ASSERT(is_ascending(account.devices()), "devices are counted, and never come again");
  CHASQUI_ASSERT(account.devices().empty() || account.devices().rbegin()[0] <= account.last_device(),
                 "no device is newer than the last one");
  CHASQUI_ASSERT(account.picture_hash().empty() || account.picture_hash().size() == bounds::digest_bytes,
                 "a picture is known by its hash");
  CHASQUI_ASSERT(!exceeds_embedding(account.security()) && !(is_embedded(account) && has_password(account)),
                 "an embedded account has no role, and no way in but its application");
  CHASQUI_ASSERT(has_consistent_scim(account.security()), "an account that SCIM has deactivated is suspended");
  if (account.quiet().empty()) return;
  client::Quiet quiet;
  const bool is_valid_quiet = quiet.ParseFromString(account.quiet()) && wire::is_well_formed(quiet);
  CHASQUI_ASSERT(is_valid_quiet, "quiet hours have a time zone, and lie within a week");
}

void check(const state::Device& device) {
  CHASQUI_ASSERT(device.secret_hash().size() == bounds::digest_bytes, "a device is known by its secret");
  const bool is_link = device.link_expires_ms() != 0;
  CHASQUI_ASSERT(!is_link || device.issuer().device() != 0, "a link names the device that it ends with");
  CHASQUI_ASSERT(!is_link || (device.scopes().empty() && device.from_link() == 0),
                 "a link is neither a token nor the device that has used a link");
  CHASQUI_ASSERT(device.from_link() != 0 || device.link_digest() == 0, "only a used link leaves its digest");
  CHASQUI_ASSERT(device.rotated_from() == 0 || !device.scopes().empty(), "only a token is rotated");
  CHASQUI_ASSERT(!is_embedded_login(device) || (device.issuer().user() != 0 && !is_link && device.scopes().empty()),
                 "an embedded login names its application, and is neither a link nor a token");
}

void check(const state::Index& entry) {
  CHASQUI_ASSERT(entry.version() > 0, "an index entry has changed");
}

void check(const state::Version& version) {
  CHASQUI_ASSERT(!version.conversations().empty(), "a version names what has changed");
}

void check(const state::Handle& handle) {
  CHASQUI_ASSERT(handle.user() != 0, "a handle is somebody's");
}

void check(const state::Feed& feed) {
  CHASQUI_ASSERT(!feed.items().empty(), "a feed row owes something");
  for (const state::FeedItem& item : feed.items()) {
    const auto conversation = ConversationId::parse(item.conversation());
    CHASQUI_ASSERT(conversation.has_value(), "an item is about a conversation");
    CHASQUI_ASSERT(conversation->may_have_member(UserId(item.user())), "and is owed to a member of it");
  }
}

void check(const state::Parked& parked) {
  CHASQUI_ASSERT(!Owed::of(parked).says_nothing(), "a parked row owes something");
}

void check(const state::Hidden& hidden) {
  CHASQUI_ASSERT(hidden.ranges_size() % 2 == 0, "a stretch has two ends");
  CHASQUI_ASSERT(static_cast<std::uint64_t>(hidden.ranges_size()) <= 2 * bounds::hidden_ranges_max, "they are few");
  for (int i = 0; i + 1 < hidden.ranges_size(); i += 2) {
    CHASQUI_ASSERT(hidden.ranges(i) <= hidden.ranges(i + 1), "its first seq is not above its last");
    CHASQUI_ASSERT(i == 0 || hidden.ranges(i - 1) + 1 < hidden.ranges(i), "stretches that touch are one");
  }
}

void check(const state::Gate& gate) {
  CHASQUI_ASSERT(gate.version() > 0, "a stance was taken by some entry");
  CHASQUI_ASSERT(state::Stance_IsValid(static_cast<int>(gate.stance())), "an unknown stance was refused");
}

void check(const state::Blob& blob) {
  CHASQUI_ASSERT((blob.names() == 0) == (blob.expires_ms() != 0), "what nothing names is forgotten some time");
  CHASQUI_ASSERT(blob.size_bytes() > 0 && blob.stored_index() > 0, "a blob has bytes, and an entry that stored it");
  CHASQUI_ASSERT(!blob.is_moved() || blob.direct_id().empty(), "a row names one object");
}

void check(const state::ClusterMap& map) {
  CHASQUI_ASSERT(map.version() > 0, "a cluster that has not changed has no map");
  std::uint64_t node = 0;
  for (const state::ReplacedStore& store : map.stores()) {
    CHASQUI_ASSERT(store.node() > std::exchange(node, store.node()), "nodes stand in their order");
    CHASQUI_ASSERT(store.since() > 0 && store.since() <= map.version(), "each store came with one of its versions");
  }
}

}  // namespace

void check_row(const RowValue& row) {
  std::visit([](const auto& value) { check(value); }, row);
}

}  // namespace chasqui::shard
