// Of requests: what is read. History, the inbox, and what counts as shown and read.
//
// People read what a message says since its last edit, programs that and what was sent (event_text.h); `log` asks for
// the events as they were sent.
#include <algorithm>
#include <utility>

#include "cli/format/event_text.h"
#include "cli/format/outcome.h"
#include "cli/home/edits.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/requests.h"
#include "core/client/client.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr std::uint32_t page_events_max = 200;
constexpr std::uint64_t history_newest_max = 100'000;  // kept in memory, since pages come newest first

bool passes(const absl::Status& status) {
  return exit_code(status) == exit_unreachable || absl::IsResourceExhausted(status);
}

}  // namespace

// ---------------------------------------------------------------------------------------------------------- history

// One history request: from `after` upwards, or the newest `limit` by pages backwards.
struct Requests::HistoryWalk {
  std::uint64_t id = 0;
  ConversationId conversation;
  bool newest = false;
  bool is_raw = false;  // every event as it was sent
  Seq position;         // exclusive: events above it, or with newest below it (0: from the head)
  std::uint64_t left = 0;
  std::vector<client::Event> gathered;  // with newest: later pages come before
  SeqRanges hidden;
};

void Requests::history(std::uint64_t id, const json::object& request) {
  auto walk = std::make_shared<HistoryWalk>();
  walk->id = id;
  walk->newest = !request.contains("after");
  walk->is_raw = flag_at(request, "raw");
  walk->position = Seq(number_at(request, "after"));
  walk->left = number_at(request, "limit");
  if (walk->newest) walk->left = std::min(walk->left, history_newest_max);
  if (const auto conversation = ConversationId::from_hex(string_at(request, "conversation"))) {
    walk->conversation = *conversation;
    return ask_hidden(walk);
  }
  find(string_at(request, "who"), [weak = weak_from_this(), walk](absl::StatusOr<ConversationId> conversation) {
    const auto self = weak.lock();
    if (!self) return;
    if (!conversation.ok()) return self->reply_(error_reply(walk->id, conversation.status()));
    walk->conversation = *conversation;
    self->ask_hidden(walk);
  });
}

// History does not wait for the sync, so the journal may not know yet that the chat was cleared.
void Requests::ask_hidden(const std::shared_ptr<HistoryWalk>& walk) {
  client::ClientFrame frame;
  frame.mutable_ask_hidden()->set_conversation(walk->conversation.str());
  device_.transport().request(frame, [this, weak = weak_from_this(), walk](const client::Response& response) {
    const auto self = weak.lock();
    if (!self) return;
    if (passes(response.status)) return later([this, walk] { ask_hidden(walk); });
    walk->hidden = SeqRanges::from(response.frame.hidden().ranges()).value_or(SeqRanges());
    with_settings([walk](Requests& still) { still.ask_page(walk); });
  });
}

void Requests::ask_page(const std::shared_ptr<HistoryWalk>& walk) {
  device_.when_online([weak = weak_from_this(), walk] {
    const auto self = weak.lock();
    if (!self) return;
    const auto limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(walk->left, page_events_max));
    const std::uint64_t request =
        self->device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
          return client.history(now, walk->conversation, walk->position, limit, walk->newest, out);
        });
    self->pages_[request] = [weak, walk](const client::HistoryDone& done) {
      if (const auto still = weak.lock()) still->on_page(walk, done);
    };
  });
}

void Requests::on_page(const std::shared_ptr<HistoryWalk>& walk, const client::HistoryDone& done) {
  if (passes(done.status)) return later([this, walk] { ask_page(walk); });
  if (!done.status.ok()) return reply_(error_reply(walk->id, done.status));
  const auto& events = done.page.events();
  const std::uint64_t count = std::min<std::uint64_t>(walk->left, static_cast<std::uint64_t>(events.size()));
  walk->left -= count;
  bool more = walk->left > 0 && count > 0;
  walk->gathered.insert(walk->newest ? walk->gathered.begin() : walk->gathered.end(), events.begin(), events.end());
  if (walk->newest) {
    if (count > 0) walk->position = Seq(events.Get(0).seq());
    more = more && walk->position.value() > 1;
  } else {
    say_events(*walk, done.page);
    if (count > 0) walk->position = Seq(events.Get(events.size() - 1).seq());
    more = more && walk->position.value() < done.page.head();
  }
  if (more) return ask_page(walk);
  say_events(*walk, done.page);
  say_in_order({{"id", walk->id}, {"done", true}});
}

// What was gathered. `page`: it knows what is pinned.
void Requests::say_events(HistoryWalk& walk, const client::HistoryPage& page) {
  const std::vector<client::Event> events = std::exchange(walk.gathered, {});
  std::vector<client::Event> now = events;
  if (!walk.is_raw) take_edits(now);
  const std::uint64_t last = events.empty() ? 0 : events.back().seq();
  for (std::size_t i = 0; i < events.size(); ++i) {
    if (events[i].withheld() || walk.hidden.contains(Seq(events[i].seq()))) continue;
    const Seq edit(walk.is_raw || events[i].edited_by() <= last ? 0 : events[i].edited_by());
    say_event(walk.id, walk.conversation, events[i], now[i], &page, edit);
  }
}

// ------------------------------------------------------------------------------------------------------------ inbox

// News is what this home did not write itself. (A note to oneself is shown: that is what it was sent for.)
void Requests::say_news(std::uint64_t id, const ConversationId& conversation, const client::Event& event,
                        const client::Event& now) {
  const bool by_this_device =
      event.sender() == device_.me().user.value() && event.device() == device_.me().device.value();
  if (!by_this_device || conversation.is_with_oneself()) return say_event(id, conversation, event, now);
  say_in_order({{"id", id}, {"skip", json::object{{"conversation", conversation.hex()}, {"seq", event.seq()}}}});
}

void Requests::inbox(std::uint64_t id, const json::object& request) {
  inbox_id_ = id;
  inbox_follows_ = flag_at(request, "follow");
  inbox_reads_ = flag_at(request, "read");
  inbox_told_ = false;
  if (device_.is_synced() || flag_at(request, "again")) inbox_from_journal();
}

void Requests::inbox_from_journal() {
  if (inbox_id_ == 0 || inbox_told_) return;
  inbox_told_ = true;
  const std::uint64_t id = inbox_id_;
  if (inbox_reads_) read_what_was_shown();
  const std::vector<client::Received> all = device_.client().not_shown();  // by conversation
  for (std::size_t begin = 0; begin < all.size();) {
    const ConversationId& conversation = all[begin].conversation;
    std::vector<client::Event> events;
    for (; begin < all.size() && all[begin].conversation == conversation; ++begin) events.push_back(all[begin].event);
    std::vector<client::Event> now = events;
    take_edits(now);
    last_taken_ = conversation;
    last_taken_seq_ = Seq(events.back().seq());
    for (std::size_t i = 0; i < events.size(); ++i) say_news(id, conversation, events[i], now[i]);
  }
  if (inbox_follows_) return;
  inbox_id_ = 0;
  say_in_order({{"id", id}, {"done", true}});
}

// What an earlier command has shown and not marked.
void Requests::read_what_was_shown() {
  for (const ConversationId& conversation : device_.client().conversations()) {
    device_.reset_unread_mark(conversation);
    const Seq shown = device_.client().shown(conversation);
    if (!shown) continue;
    device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      client.mark_read(now, conversation, shown, out);
      return 0;
    });
    last_taken_ = conversation;
    last_taken_seq_ = shown;
  }
}

void Requests::shown(const json::object& request) {
  const auto conversation = ConversationId::from_hex(string_at(request, "conversation"));
  if (!conversation) return;
  const Seq seq(number_at(request, "seq"));
  device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
    if (flag_at(request, "read")) client.mark_read(now, *conversation, seq, out);
    client.mark_shown(now, *conversation, seq, out);
    return 0;
  });
}

// Marks ride on the next frame: a small question after them, answered, tells that the server has heard them.
void Requests::finish(std::uint64_t id) {
  if (!last_taken_seq_ || !device_.client().is_connected()) return reply_({{"id", id}, {"done", true}});
  const std::uint64_t request = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.history(now, last_taken_, last_taken_seq_, 1, false, out);
  });
  pages_[request] = [this, id](const client::HistoryDone&) { reply_({{"id", id}, {"done", true}}); };
}

// ------------------------------------------------------------------------------------------------------- one event

void Requests::say_event(std::uint64_t id, const ConversationId& conversation, const client::Event& event,
                         const client::Event& now, const client::HistoryPage* page, Seq edit) {
  if (device_.client().is_hidden(conversation, Seq(event.seq()))) {
    if (page != nullptr) return;
    return say_in_order(
        {{"id", id}, {"skip", json::object{{"conversation", conversation.hex()}, {"seq", event.seq()}}}});
  }
  const bool is_pinned =
      page != nullptr && std::find(page->pins().begin(), page->pins().end(), event.seq()) != page->pins().end();
  const auto slot = in_order_.emplace_back(std::make_shared<std::optional<json::object>>());
  if (!edit) return describe_event(id, conversation, event, now, is_pinned, slot);
  // The edit lies beyond what was asked for.
  ask_event(conversation, edit,
            [this, id, conversation, event, is_pinned, slot](const client::HistoryDone&, const client::Event* last) {
              describe_event(id, conversation, event, last == nullptr ? event : edited(event, *last), is_pinned, slot);
            });
}

void Requests::describe_event(std::uint64_t id, const ConversationId& conversation, const client::Event& event,
                              const client::Event& now, bool is_pinned,
                              const std::shared_ptr<std::optional<json::object>>& slot) {
  const UserId me = device_.me().user;
  const UserId other = conversation.other_than(me);
  Users users = users_in(event.change());
  users.emplace_back(event.sender());
  if (!conversation.is_group()) users.push_back(other);
  // The sender of a message request is introduced by name. So is a bot, whose messages are never requests.
  const bool is_from_other = !conversation.is_group() && UserId(event.sender()) == other && other != me;
  const bool is_request = is_from_other && device_.client().gate(conversation) == client::REQUEST;
  with_names(std::move(users), {},
             [weak = weak_from_this(), slot, id, conversation, event, now, is_pinned, other, is_from_other,
              is_request](const NamesOfUsers& names) {
               const auto self = weak.lock();
               if (!self) return;
               json::object message = event_object(conversation, event, names.at(UserId(event.sender())), names);
               add_now(now, names, message);
               self->add_nickname(UserId(event.sender()), "from_nickname", message);
               if (is_pinned) message["pinned"] = true;
               if (!conversation.is_group()) message["with"] = names.at(other);
               const bool is_introduced = is_request || (is_from_other && self->device_.may_be_bot(other));
               if (!is_introduced) return self->say_with_title(id, conversation, std::move(message), slot);
               self->device_.shown_name_of(other, [weak, slot, id, conversation, other, is_request,
                                                   message = std::move(message)](const std::string& name) mutable {
                 const auto still = weak.lock();
                 if (!still) return;
                 if (!name.empty() && (is_request || still->device_.may_be_bot(other))) message["from_name"] = name;
                 still->say_with_title(id, conversation, std::move(message), slot);
               });
             });
}

void Requests::say_with_title(std::uint64_t id, const ConversationId& conversation, json::object message,
                              const std::shared_ptr<std::optional<json::object>>& slot) {
  device_.with_titles({conversation}, [weak = weak_from_this(), slot, id, conversation,
                                       message = std::move(message)](const Device::TitlesOfGroups& titles) mutable {
    const auto title = titles.find(conversation);
    if (title != titles.end()) message["title"] = title->second;
    *slot = json::object{{"id", id}, {"message", std::move(message)}};
    if (const auto self = weak.lock()) self->say_ready();
  });
}

void Requests::say_in_order(json::object reply) {
  in_order_.push_back(std::make_shared<std::optional<json::object>>(std::move(reply)));
  say_ready();
}

void Requests::say_ready() {
  while (!in_order_.empty() && in_order_.front()->has_value()) {
    json::object reply = std::move(**in_order_.front());
    in_order_.pop_front();
    reply_(std::move(reply));
  }
}

}  // namespace chasqui::cli
