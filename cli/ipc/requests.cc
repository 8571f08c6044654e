#include "cli/ipc/requests.h"

#include <boost/asio/steady_timer.hpp>
#include <chrono>

#include "cli/format/content_json.h"
#include "cli/format/outcome.h"
#include "cli/home/edits.h"
#include "cli/ipc/channel.h"
#include "core/client/mentions.h"
#include "core/client/refusals.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

const char* word_of(client::Audience audience) {
  if (audience == client::NOBODY) return "nobody";
  return audience == client::CONTACTS ? "contacts" : "everyone";
}

}  // namespace

std::shared_ptr<Requests> Requests::create(boost::asio::io_context& io, Device& device, Reply reply) {
  std::shared_ptr<Requests> requests(new Requests(io, device, std::move(reply)));
  requests->subscription_ =
      device.subscribe([weak = std::weak_ptr<Requests>(requests)](const client::Happening& happening) {
        if (const auto self = weak.lock()) self->hear(happening);
      });
  requests->uploads_ =
      device.follow_uploads([weak = std::weak_ptr<Requests>(requests)](const UploadProgress& progress) {
        if (const auto self = weak.lock()) self->say_upload(progress);
      });
  return requests;
}

Requests::Requests(boost::asio::io_context& io, Device& device, Reply reply)
    : io_(io), device_(device), reply_(std::move(reply)) {}

Requests::~Requests() {
  device_.unsubscribe(subscription_);
  device_.unsubscribe(uploads_);
}

void Requests::handle(const json::object& request) {
  const std::uint64_t id = id_of(request);
  if (!device_.end().ok()) return reply_(error_reply(id, device_.end()));
  const bool is_followed = flag_at(request, "uploads");
  if (const json::object* body = object_at(request, "send")) return send(id, *body, false, is_followed);
  if (const json::object* body = object_at(request, "send_files")) return send(id, *body, true, is_followed);
  if (const json::object* body = object_at(request, "forward")) return forward(id, *body);
  if (const json::object* body = object_at(request, "place")) return place(id, *body);
  if (const json::object* body = object_at(request, "hide")) return hide(id, *body);
  if (const json::object* body = object_at(request, "presence")) return presence(id, *body);
  if (const json::object* body = object_at(request, "privacy")) return privacy(id, *body);
  if (const json::object* body = object_at(request, "profile")) return profile(id, *body);
  if (const json::object* body = object_at(request, "nickname")) return nickname(id, *body);
  if (const json::object* body = object_at(request, "devices")) return devices(id, *body);
  if (const json::object* body = object_at(request, "receipts")) return receipts(id, *body);
  if (request.contains("conversations")) return conversations(id);
  if (const json::object* body = object_at(request, "watermarks")) return watermarks(id, *body);
  if (const json::object* body = object_at(request, "gate")) return set_gate(id, *body);
  if (object_at(request, "requests") != nullptr) return list_requests(id);
  if (const json::object* body = object_at(request, "group")) return group(id, *body);
  if (const json::object* body = object_at(request, "history")) return history(id, *body);
  if (const json::object* body = object_at(request, "inbox")) return inbox(id, *body);
  if (const json::object* body = object_at(request, "shown")) return shown(*body);
  if (const json::object* body = object_at(request, "frame")) return send_frame(id, *body);
  if (request.contains("finish")) return finish(id);
  reply_(error_reply(id, absl::UnimplementedError("an older chasqui process is using this client data directory and "
                                                  "does not support this request: close that process first")));
}

void Requests::hear(const client::Happening& happening) {
  if (const auto* accepted = std::get_if<client::SendAccepted>(&happening)) {
    if (auto node = unanswered_.extract({accepted->conversation, accepted->outbox_seq})) {
      json::object sent{{"conversation", accepted->conversation.hex()},
                        {"seq", accepted->seq.value()},
                        {"time_ms", accepted->time.ms}};
      if (!node.mapped().link.empty()) sent["link"] = node.mapped().link;
      if (accepted->recipient_is_suspended) sent["recipient_is_suspended"] = true;
      reply_({{"id", node.mapped().id}, {"sent", std::move(sent)}});
    }
  } else if (const auto* refused = std::get_if<client::SendRefused>(&happening)) {
    if (auto node = unanswered_.extract({refused->conversation, refused->outbox_seq})) {
      device_.mark_refusal_reported();
      explain_refusal(node.mapped(), *refused);
    }
  } else if (const auto* page = std::get_if<client::HistoryDone>(&happening)) {
    if (auto node = pages_.extract(page->request)) node.mapped()(*page);
  } else if (const auto* described = std::get_if<client::GroupDescribed>(&happening)) {
    if (auto node = descriptions_.extract(described->request)) node.mapped()(*described);
  } else if (const auto* receipts = std::get_if<client::ReceiptsDone>(&happening)) {
    if (auto node = receipts_.extract(receipts->request)) node.mapped()(*receipts);
  } else if (const auto* marks = std::get_if<client::MarksDone>(&happening)) {
    if (auto node = marks_.extract(marks->request)) node.mapped()(*marks);
  } else if (const auto* received = std::get_if<client::Received>(&happening)) {
    last_taken_ = received->conversation;
    last_taken_seq_ = Seq(received->event.seq());
    if (inbox_id_ != 0 && inbox_told_) say_news(inbox_id_, received->conversation, received->event, received->event);
  } else if (std::holds_alternative<client::Synced>(happening)) {
    inbox_from_journal();
  } else if (std::holds_alternative<client::HiddenSaid>(happening)) {
    say_if_hidden();
  } else if (const auto* presence = std::get_if<client::PresenceHeard>(&happening)) {
    say_presence(presence->presence);
  } else if (const auto* typing = std::get_if<client::TypingHeard>(&happening)) {
    const auto it = watched_.find(typing->user);
    if (it == watched_.end() || typing->partial_text) return;
    device_.name_of(typing->user, [this, id = it->second, is_over = typing->is_over](const std::string& name) {
      reply_({{"id", id}, {"typing", json::object{{"user", name}, {"typing", !is_over}}}});
    });
  } else if (const auto* privacy = std::get_if<client::PrivacyDone>(&happening)) {
    const auto node = asked_.extract(privacy->request);
    if (!node) return;
    if (!privacy->status.ok()) return reply_(error_reply(node.mapped(), privacy->status));
    reply_({{"id", node.mapped()},
            {"privacy", json::object{{"presence", word_of(privacy->settings.presence())},
                                     {"adds", word_of(privacy->settings.adds())},
                                     {"profile", word_of(privacy->settings.profile())},
                                     {"read_receipts", privacy->settings.read_receipts() ? "on" : "off"}}}});
  } else if (const auto* profile = std::get_if<client::ProfileDone>(&happening)) {
    const auto node = showing_.extract(profile->request);
    if (!node) return;
    if (!profile->status.ok()) return reply_(error_reply(node.mapped().id, profile->status));
    say_profile(node.mapped().id, device_.me().user, node.mapped().with_picture);
  } else if (const auto* changed = std::get_if<client::DeviceDone>(&happening)) {
    if (const auto node = of_devices_.extract(changed->request)) device_changed(node.mapped(), *changed);
  } else if (const auto* listed = std::get_if<client::DevicesDone>(&happening)) {
    if (const auto node = of_devices_.extract(listed->request)) say_devices(node.mapped(), *listed);
  } else if (const auto* gate = std::get_if<client::GateDone>(&happening)) {
    say_gate(*gate);
  } else if (std::holds_alternative<client::Ended>(happening)) {
    end_all(device_.end());
  }
}

void Requests::end_all(const absl::Status& why) {
  for (const auto& [message, asked] : std::exchange(unanswered_, {})) reply_(error_reply(asked.id, why));
  if (inbox_id_ != 0) reply_(error_reply(std::exchange(inbox_id_, 0), why));
  pages_.clear();
  descriptions_.clear();
  receipts_.clear();
  marks_.clear();
  reply_(error_reply(0, why));
}

void Requests::later(std::function<void()> go) {
  auto timer = std::make_shared<boost::asio::steady_timer>(io_, std::chrono::milliseconds(250));
  timer->async_wait([timer, weak = weak_from_this(), go = std::move(go)](boost::system::error_code) {
    if (const auto self = weak.lock()) go();
  });
}

// ------------------------------------------------------------------------------------------------------------- send

// Nothing is kept before the server is there: a script that hears "unreachable" may then simply try again.
void Requests::send(std::uint64_t id, const json::object& request, bool with_files, bool is_followed) {
  absl::StatusOr<client::Payload> payload = payload_of(request);
  if (!payload.ok()) return reply_(error_reply(id, payload.status()));
  std::vector<std::string> files;
  if (with_files) files = references_of(request);
  if (is_followed) followed_.insert(id);
  device_.when_online(
      [weak = weak_from_this(), id, who = string_at(request, "who"), payload = *std::move(payload), files] {
        const auto self = weak.lock();
        if (!self) return;
        self->find(who, [weak, id, payload, files](absl::StatusOr<ConversationId> to) {
          const auto still = weak.lock();
          if (!still) return;
          if (!to.ok()) return still->reply_(error_reply(id, to.status()));
          files.empty() ? still->take(id, *to, payload) : still->keep(id, *to, payload, files);
        });
      });
}

// To the first that waits for it: the message it goes with, or one behind that in its conversation.
void Requests::say_upload(const UploadProgress& progress) {
  if (!progress.trouble.empty()) return;  // Device::trouble() has it
  for (auto it = unanswered_.lower_bound({progress.conversation, progress.outbox_seq});
       it != unanswered_.end() && it->first.first == progress.conversation; ++it) {
    if (!followed_.contains(it->second.id)) continue;
    return reply_({{"id", it->second.id},
                   {"upload", json::object{{"name", progress.name},
                                           {"done", progress.done_bytes},
                                           {"of", progress.of_bytes},
                                           {"waiting", progress.is_waiting}}}});
  }
}

// Asked once for all lines of a pipe, which stay in their order.
void Requests::find(const std::string& who, Found done) {
  if (const auto it = found_.find(who); it != found_.end()) return done(it->second);
  std::vector<Found>& waiting = finding_[who];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  device_.find(who, [weak = weak_from_this(), who](absl::StatusOr<ConversationId> found) {
    const auto self = weak.lock();
    if (!self) return;
    if (found.ok()) self->found_.emplace(who, *found);
    for (const Found& next : std::exchange(self->finding_[who], {})) next(found);
  });
}

void Requests::take(std::uint64_t id, const ConversationId& conversation, client::Payload payload) {
  if (payload.about().kind() == client::About::EDIT) return edit(id, conversation, payload);
  const std::string card = payload.contact().user() == 0 ? payload.contact().name() : "";
  if (!card.starts_with('@') || !client::may_be_handle(fold_handle(card))) return keep(id, conversation, payload);
  device_.resolve(card, [weak = weak_from_this(), id, conversation, payload](absl::StatusOr<UserId> user) mutable {
    const auto self = weak.lock();
    if (!self) return;
    if (user.ok()) payload.mutable_contact()->set_user(user->value());
    self->keep(id, conversation, payload);
  });
}

void Requests::edit(std::uint64_t id, const ConversationId& conversation, const client::Payload& payload) {
  ask_event(conversation, Seq(payload.about().seq()),
            [=, this](const client::HistoryDone& done, const client::Event* target) {
              if (exit_code(done.status) == exit_unreachable || absl::IsResourceExhausted(done.status)) {
                return later([=, this] { edit(id, conversation, payload); });
              }
              client::Payload complete = payload;
              if (target != nullptr) keep_attachments(*target, complete);
              keep(id, conversation, complete);
            });
}

void Requests::keep(std::uint64_t id, const ConversationId& conversation, const client::Payload& payload,
                    std::vector<std::string> files) {
  const auto number = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.send_files(now, conversation, payload, std::move(files), out);
  });
  if (!number.ok()) return reply_(error_reply(id, number.status()));
  unanswered_[{conversation, *number}] = {id, {}, payload.about()};
  reply_({{"id", id}, {"kept", true}});
}

// The code alone says little: what it was about is looked at once more, and tells why.
void Requests::explain_refusal(const Unanswered& message, const client::SendRefused& refused) {
  const client::About& about = message.about;
  const absl::Status status = refused.status;
  if (about.kind() == client::About::NOTHING || absl::IsInvalidArgument(status) || refused.recipient_is_deleted) {
    return reply_(error_reply(message.id, status));
  }
  ask_event(refused.conversation, Seq(about.seq()),
            [this, id = message.id, about, status](const client::HistoryDone& done, const client::Event* event) {
              const bool is_own = event != nullptr && event->sender() == device_.me().user.value();
              // Of one's own it is the group that does not let one: the server has said so.
              const bool is_told = absl::IsPermissionDenied(status) && (is_own || event == nullptr);
              const auto code = static_cast<client::Code>(status.raw_code());
              if (is_told || !done.status.ok()) return reply_(error_reply(id, status));
              reply_(error_reply(id, {status.code(), client::refusal_words(code, about, &done.page)}));
            });
}

void Requests::ask_event(const ConversationId& conversation, Seq seq, OnEvent done) {
  const std::uint64_t request = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.history(now, conversation, Seq(seq.value() - 1), 1, false, out);
  });
  pages_[request] = [seq, done = std::move(done)](const client::HistoryDone& answer) {
    const client::HistoryPage& page = answer.page;
    const bool is_there = answer.status.ok() && page.events_size() == 1 && page.events(0).seq() == seq.value();
    done(answer, is_there ? &page.events(0) : nullptr);
  };
}

void Requests::with_conversation(std::uint64_t id, const json::object& request,
                                 std::function<void(Requests&, const ConversationId&)> then) {
  device_.when_online([weak = weak_from_this(), id, who = string_at(request, "who"), then = std::move(then)] {
    const auto self = weak.lock();
    if (!self) return;
    self->find(who, [weak, id, then](absl::StatusOr<ConversationId> found) {
      const auto still = weak.lock();
      if (!still) return;
      found.ok() ? then(*still, *found) : still->reply_(error_reply(id, found.status()));
    });
  });
}

void Requests::place(std::uint64_t id, const json::object& request) {
  with_conversation(id, request, [id](Requests& self, const ConversationId& conversation) {
    self.reply_({{"id", id}, {"place", json::object{{"conversation", conversation.hex()}}}});
  });
}

void Requests::forward(std::uint64_t id, const json::object& request) {
  const std::uint64_t seq = number_at(request, "seq");
  device_.when_online(
      [weak = weak_from_this(), id, seq, who = string_at(request, "who"), to = string_at(request, "to")] {
        const auto self = weak.lock();
        if (!self) return;
        self->find(who, [weak, id, seq, to](absl::StatusOr<ConversationId> from) {
          const auto still = weak.lock();
          if (!still) return;
          if (!from.ok()) return still->reply_(error_reply(id, from.status()));
          still->find(to, [weak, id, seq, from = *from](absl::StatusOr<ConversationId> there) {
            const auto yet = weak.lock();
            if (!yet) return;
            if (!there.ok()) return yet->reply_(error_reply(id, there.status()));
            yet->send_on(id, *there, from, seq);
          });
        });
      });
}

// What it says now and how often it was sent on, not what it was about there, nor whom it meant.
void Requests::send_on(std::uint64_t id, const ConversationId& to, const ConversationId& from, std::uint64_t seq) {
  ask_event(from, Seq(seq), [this, id, to, from](const client::HistoryDone& done, const client::Event* event) {
    if (!done.status.ok()) return reply_(error_reply(id, done.status));
    if (event == nullptr) return send_on(id, to, client::Event());
    if (event->edited_by() == 0) return send_on(id, to, *event);
    ask_event(from, Seq(event->edited_by()),
              [this, id, to, said = *event](const client::HistoryDone& last, const client::Event* edit) {
                if (!last.status.ok()) return reply_(error_reply(id, last.status));
                send_on(id, to, edit == nullptr ? said : edited(said, *edit));
              });
  });
}

void Requests::send_on(std::uint64_t id, const ConversationId& to, const client::Event& event) {
  client::Payload payload;
  const bool is_there = payload.ParseFromString(event.payload()) &&
                        payload.content_case() != client::Payload::CONTENT_NOT_SET && !payload.has_timer() &&
                        !payload.has_call() && !payload.has_change();
  if (!is_there) {
    const char* why = event.erased_by() != 0 ? "that message was deleted"
                      : event.expired()      ? "that message has disappeared"
                                             : "that message does not exist or cannot be forwarded";
    return reply_(error_reply(id, absl::NotFoundError(why)));
  }
  payload.clear_about();
  payload.clear_mentions();
  payload.set_forwards(payload.forwards() + 1);
  take(id, to, std::move(payload));
}

}  // namespace chasqui::cli
