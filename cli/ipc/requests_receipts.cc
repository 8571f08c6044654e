// Of requests: who has a message, what is unread where, and how far the members of a conversation are.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/requests.h"

namespace chasqui::cli {

namespace json = boost::json;

// "Message info".
void Requests::receipts(std::uint64_t id, const json::object& request) {
  const Seq seq(number_at(request, "seq"));
  with_conversation(id, request, [id, seq](Requests& self, const ConversationId& conversation) {
    self.ask_receipts(id, conversation, seq);
  });
}

void Requests::ask_receipts(std::uint64_t id, const ConversationId& conversation, Seq seq) {
  const std::uint64_t asked = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.ask_receipts(now, conversation, seq, out);
  });
  receipts_[asked] = [weak = weak_from_this(), id, conversation, seq](const client::ReceiptsDone& done) {
    const auto self = weak.lock();
    if (!self) return;
    if (exit_code(done.status) == exit_unreachable) {
      return self->later([weak, id, conversation, seq] {
        if (const auto still = weak.lock()) still->ask_receipts(id, conversation, seq);
      });
    }
    if (absl::IsNotFound(done.status)) {
      const std::string words = absl::StrCat("there is no message ", seq.value(), " in this conversation");
      return self->reply_(error_reply(id, absl::NotFoundError(words)));
    }
    if (!done.status.ok()) return self->reply_(error_reply(id, done.status));
    Users users;
    for (const client::MemberReceipt& line : done.receipts.members()) users.emplace_back(line.user());
    self->with_names(std::move(users), {}, [weak, id, receipts = done.receipts](const NamesOfUsers& names) {
      if (const auto still = weak.lock()) still->reply_({{"id", id}, {"receipts", receipts_object(receipts, names)}});
    });
  };
}

// Every conversation that this home knows of, with what is unread there on all of the user's devices.
void Requests::conversations(std::uint64_t id) {
  device_.when_online([weak = weak_from_this(), id] {
    const auto self = weak.lock();
    if (!self) return;
    if (!self->device_.is_synced()) {
      return self->later([weak, id] {
        if (const auto still = weak.lock()) still->conversations(id);
      });
    }
    const UserId me = self->device_.me().user;
    Users users;
    for (const ConversationId& conversation : self->device_.client().conversations()) {
      if (conversation.is_group()) continue;
      users.push_back(conversation.other_than(me));
    }
    self->with_names(std::move(users), {}, [weak, id](const NamesOfUsers& names) {
      const auto still = weak.lock();
      if (!still) return;
      still->device_.with_titles(still->device_.client().conversations(),
                                 [weak, id, names](const Device::TitlesOfGroups& titles) {
                                   if (const auto yet = weak.lock()) yet->say_conversations(id, names, titles);
                                 });
    });
  });
}

void Requests::say_conversations(std::uint64_t id, const NamesOfUsers& names, const Device::TitlesOfGroups& titles) {
  const UserId me = device_.me().user;
  json::array all;
  bool has_settings = device_.client().quiet().version() != 0;
  for (const ConversationId& conversation : device_.client().conversations()) {
    const Counts counts = device_.client().unread(conversation);
    json::object one{
        {"conversation", conversation.hex()}, {"unread", counts.unread()}, {"mentions", counts.unread_mentions()}};
    if (conversation.is_group()) {
      const auto title = titles.find(conversation);
      if (title != titles.end()) one["title"] = title->second;
    } else {
      const auto name = names.find(conversation.other_than(me));
      if (name != names.end()) one["with"] = name->second;
      add_nickname(conversation.other_than(me), "nickname", one);
    }
    if (device_.client().gate(conversation) == client::REQUEST) one["request"] = true;
    has_settings = has_settings || device_.client().chat_settings(conversation).ByteSizeLong() != 0;
    all.push_back(std::move(one));
  }
  reply_(
      {{"id", id}, {"conversations", std::move(all)}, {"has_settings", has_settings}, {"settings", settings_array()}});
}

// Of a group: its description, which holds them.
void Requests::watermarks(std::uint64_t id, const json::object& request) {
  with_conversation(id, request, [id](Requests& self, const ConversationId& conversation) {
    conversation.is_group() ? self.describe_group(id, conversation, false, {}) : self.ask_watermarks(id, conversation);
  });
}

void Requests::ask_watermarks(std::uint64_t id, const ConversationId& conversation) {
  const std::uint64_t asked = device_.transport().call(
      [&](client::Client& client, Now now, client::Outputs& out) { return client.ask_marks(now, conversation, out); });
  marks_[asked] = [weak = weak_from_this(), id, conversation](const client::MarksDone& done) {
    const auto self = weak.lock();
    if (!self) return;
    if (exit_code(done.status) == exit_unreachable) {
      return self->later([weak, id, conversation] {
        if (const auto still = weak.lock()) still->ask_watermarks(id, conversation);
      });
    }
    if (!done.status.ok()) return self->reply_(error_reply(id, done.status));
    Users users;
    for (const client::Receipt& receipt : done.page.receipts()) users.emplace_back(receipt.user());
    self->with_names(std::move(users), {}, [weak, id, conversation, page = done.page](const NamesOfUsers& names) {
      const auto still = weak.lock();
      if (!still) return;
      json::array members;
      for (const client::Receipt& receipt : page.receipts()) {
        const auto name = names.find(UserId(receipt.user()));
        members.push_back(json::object{{"handle", name == names.end() ? "" : name->second},
                                       {"delivered_seq", receipt.delivered_seq()},
                                       {"read_seq", receipt.read_seq()}});
      }
      still->reply_(
          {{"id", id},
           {"watermarks", json::object{{"conversation", conversation.hex()}, {"members", std::move(members)}}}});
    });
  };
}

}  // namespace chasqui::cli
