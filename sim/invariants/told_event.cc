#include "sim/invariants/told_event.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"

namespace chasqui::sim {
namespace {

using client::About;

// What the server adds to a change, or takes from it, is its own matter.
std::string as_said(client::GroupChange change) {
  change.clear_new_owner();
  if (change.has_create()) change.mutable_create()->clear_invited();
  if (change.has_add()) change.mutable_add()->clear_invited();
  if (change.has_join()) change.mutable_join()->clear_secret();
  if (change.has_mute()) change.mutable_mute()->clear_until_ms();
  if (change.has_create_link()) change.mutable_create_link()->clear_expires_ms();
  return change.SerializeAsString();
}

class Comparison {
 public:
  Comparison(const Model& model, const ConversationId& conversation, UserId reader, const client::Event& event,
             const AskedAt& asked)
      : model_(model), conversation_(conversation), reader_(reader), told_(event), asked_(asked) {}

  std::string fault() {
    const Model::Event* known = model_.event(conversation_, Seq(told_.seq()));
    if (known == nullptr) return "there is no such event";
    const bool is_own = known->sender == reader_;
    if (asked_.is_row) return fault_of_row(*known);
    if (told_.edits_withheld() || told_.shown_edit() != 0 || told_.shown_edits() != 0 ||
        told_.withheld_from_lower() != 0 || told_.withheld_from_higher() != 0) {
      return "it says what a shard keeps for itself";
    }
    same("digest", told_.digest(), known->digest);
    if (known->withheld && !is_own) {
      husk();
      return std::move(fault_);
    }
    if (!model_.sees(conversation_, reader_, Seq(told_.seq()))) return "it is not for this reader";
    if (told_.withheld()) return "its sender is told that it is withheld";
    header(*known);
    edits(*known);
    body(*known);
    return std::move(fault_);
  }

 private:
  std::string fault_of_row(const Model::Event& known) {
    same("digest", told_.digest(), known.digest);
    same("being withheld", told_.withheld(), known.withheld);
    header(known);
    if (known.about_kind != About::EDIT && !told_.edits_withheld()) {
      same("last edit", told_.edited_by(), known.edits_at.empty() ? 0 : known.edits_at.back().value());
      same("number of edits", std::uint64_t{told_.edits()}, known.edits_at.size());
    }
    body(known);
    contents(known);
    return std::move(fault_);
  }

  // A payload is stored as it was said until a deletion, or its end, takes it back.
  void contents(const Model::Event& known) {
    const bool is_gone = told_.erased_by() != 0 || told_.expired();
    same("being erased", is_gone, known.erased);
    const Model::Event* deletion = model_.event(conversation_, Seq(told_.erased_by()));
    const Seq message = known.about_kind == About::EDIT ? known.about : Seq(told_.seq());
    holds(told_.erased_by() == 0 ||
              (deletion != nullptr && deletion->about_kind == About::DELETION && deletion->about == message),
          "it is erased by what does not delete it");
    holds(is_gone || known.is_change || view(blake2b_256(told_.payload())) == told_.digest(), "its payload is another");
  }

  template <class Value, class Other>
  void same(const char* field, const Value& told, const Other& known) {
    if (told == known || !fault_.empty()) return;
    if constexpr (std::is_integral_v<Value>) {
      fault_ = absl::StrCat("its ", field, " is ", told, ", not ", known);
    } else {
      fault_ = absl::StrCat("its ", field, " is another");
    }
  }
  void holds(bool is_so, const char* what) {
    if (!is_so && fault_.empty()) fault_ = what;
  }

  // "Of all fields but seq, digest and chain nothing is told", and what is taken back is taken back everywhere.
  void husk() {
    client::Event rest = told_;
    rest.clear_seq();
    rest.clear_digest();
    rest.clear_chain();
    rest.clear_link();
    rest.clear_withheld();
    if (rest.about().kind() == About::DELETION) rest.clear_about();
    holds(told_.withheld() && rest.ByteSizeLong() == 0, "it tells of what is withheld from this reader");
  }

  void header(const Model::Event& known) {
    same("sender", told_.sender(), known.sender.value());
    same("device", std::uint64_t{told_.device()}, known.device.value());
    same("number", told_.outbox_seq(), known.number.value());
    same("moderator flag", told_.by_moderator(), known.by_moderator);
    same("mention of everyone", told_.mentions_everyone(), known.mentions_everyone);
    same("replied user", told_.replied_user(), known.replied_user.value());
    same("log time", told_.time_ms(), known.time.ms);
    same("end", told_.expires_ms(), known.expires_ms);
    same("kind", static_cast<std::uint32_t>(told_.about().kind()), known.about_kind);
    same("message that it is about", told_.about().seq(), known.about.value());
    same("number of options", told_.poll_options(), known.poll_options);
    same("number of choices", told_.poll_choices_max(), known.poll_choices_max);
  }

  // Those that the reader sees; 0: none.
  void edits(const Model::Event& known) {
    if (known.about_kind == About::EDIT) {
      const Model::Event* message = model_.event(conversation_, known.about);
      return same("edit before it", told_.edited_before(), last_edit(*message, Seq(told_.seq())).first);
    }
    const auto [most, most_count] = last_edit(known, model_.head(conversation_).next());
    // Whoever has left a group is told of no edit once there is one that he does not see.
    const Seq seen_to = model_.last_for(conversation_, reader_);
    if (conversation_.is_group() && Seq(most) > seen_to && told_.edited_by() == 0 && told_.edits() == 0) return;
    const auto [least, least_count] = last_edit(known, asked_.head.next());
    holds(Seq(told_.edited_by()) <= seen_to, "it names an edit that is not for this reader");
    holds(told_.edited_by() >= least && told_.edited_by() <= most, "it names another edit than the last");
    holds(told_.edits() >= least_count && told_.edits() <= most_count, "it counts other edits than there are");
  }
  // Below that seq, and how many there are up to it.
  [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> last_edit(const Model::Event& message, Seq below) const {
    std::pair<std::uint64_t, std::uint64_t> last{0, 0};
    for (const Seq edit : message.edits_at) {
      const bool is_told = conversation_.is_group() || model_.sees(conversation_, reader_, edit);
      if (edit < below && is_told) last = {edit.value(), last.second + 1};
    }
    return last;
  }

  void body(const Model::Event& known) {
    const bool is_gone = told_.erased_by() != 0 || told_.expired();
    holds(!is_gone || known.erased || (told_.expired() && model_.may_hide(known)), "it says that it is erased");
    holds(!known.erased || known.erased_as > asked_.erased || told_.payload().empty(),
          "its payload was erased before it was asked for");
    holds(!is_gone || told_.payload().empty(), "it is erased, and has its payload");
    same("being a change", told_.has_change(), known.change.has_value());
    if (told_.has_change() && known.change) same("change", as_said(told_.change()), as_said(*known.change));
    const GroupModel* group = model_.group(conversation_);
    same("withdrawal flag", told_.withdraws_invitation(), group != nullptr && group->is_withdrawal(Seq(told_.seq())));
    holds(told_.change().join().secret().empty(), "it tells the secret of a link");
  }

  const Model& model_;
  const ConversationId& conversation_;
  UserId reader_;
  const client::Event& told_;
  const AskedAt& asked_;
  std::string fault_;
};

}  // namespace

std::string fault_of_event(const Model& model, const ConversationId& conversation, UserId reader,
                           const client::Event& event, const AskedAt& asked) {
  return Comparison(model, conversation, reader, event, asked).fault();
}

std::string fault_of_stand_in(const Model& model, const ConversationId& conversation, UserId reader,
                              const client::Event& event, bool is_anchor) {
  const Seq seq(event.seq());
  if (!seq || (is_anchor ? seq > model.floor(conversation) : !model.is_deleted(conversation, seq)))
    return "it stands in for an event that exists";
  if (conversation.is_group() && !model.sees(conversation, reader, seq)) return "it is not for this reader";
  client::Event expected;
  expected.set_seq(seq.value());
  expected.set_withheld(true);
  if (is_anchor) {
    const Model::Event& known = *model.event(conversation, seq);
    expected.set_link(event.link());
    expected.set_time_ms(event.time_ms() == 1 ? 1 : known.withheld ? 0 : known.time.ms);
  }
  if (event.SerializeAsString() == expected.SerializeAsString()) return "";
  return absl::StrCat("it tells more than a deleted event may, or has the time ", event.time_ms(), " instead of ",
                      expected.time_ms());
}

}  // namespace chasqui::sim
