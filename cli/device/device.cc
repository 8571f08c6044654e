#include "cli/device/device.h"

#include <sodium.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"
#include "cli/home/spool.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "core/client/outbox.h"

namespace chasqui::cli {
namespace {

Seed draw_seed() {
  CHASQUI_ASSERT(::sodium_init() >= 0, "the system has a random generator");
  Seed seed{};
  ::randombytes_buf(seed.data(), seed.size());
  return seed;
}

absl::Status end_status(const client::Ended& ended) {
  std::string message = ended.message;
  if (ended.reason == client::GoAway::SESSION_REPLACED) {
    return absl::FailedPreconditionError(
        "another client connected as this device, using a copy of this client data directory: use only one copy");
  }
  if (ended.refusal == client::ErrorDetails::TOTP_SETUP_REQUIRED) {
    return absl::PermissionDeniedError(
        "this server requires two-factor authentication: run `chasqui totp enable`. This device stays logged in, and "
        "your messages are kept");
  }
  if (ended.is_unknown_device) {
    const std::string login = "`chasqui login HANDLE` or `chasqui login --sso`; your messages are kept";
    if (ended.refusal == client::ErrorDetails::LOGIN_EXPIRED)
      return absl::UnauthenticatedError(absl::StrCat("this device is logged out (", message, "). Run ", login));
    return absl::UnauthenticatedError(absl::StrCat(
        "the server does not know this device (", message,
        "). If the URL leads to the wrong server, the login works again once that is fixed. After a restore, run ",
        login,
        ". If the error remains, or a restore has lost your account, run `chasqui logout --force`, which deletes this "
        "device's messages, and log in or register again with --server"));
  }
  if (ended.reason == client::GoAway::REVOKED) {
    const std::string fact = "this device is logged out";
    const std::string why = message.empty() || message == fact ? "" : absl::StrCat(" (", message, ")");
    return absl::UnauthenticatedError(absl::StrCat(fact, why, ": run `chasqui logout`, then `chasqui login HANDLE`"));
  }
  return absl::FailedPreconditionError(message.empty() ? "the server permanently closed this device's session"
                                                       : message);
}

}  // namespace

Device::Device(boost::asio::io_context& io, const Home& home, Login login, Journal journal, net::ServerList servers)
    : io_(io),
      home_(home),
      login_(std::move(login)),
      journal_(std::move(journal)),
      names_(home),
      servers_(std::move(servers)),
      uploads_(std::make_unique<Uploads>(
          io, home.path("uploads.json"),
          Uploads::Owner{[this](const client::FileWanted& file, const absl::StatusOr<client::Attachment>& brought) {
                           on_file(file, brought);
                         },
                         [this](const UploadProgress& progress) { tell(progress); }})) {}

absl::StatusOr<std::unique_ptr<Device>> Device::open(boost::asio::io_context& io, const Home& home, Login login,
                                                     net::ServerList servers) {
  std::vector<std::string> records;
  auto journal = Journal::open(home.path("journal"), records);
  if (!journal.ok()) return journal.status();
  if (journal->cut_bytes() > 0) {
    std::fprintf(stderr, "chasqui: the journal ended with an incomplete write; its %llu bytes were moved to %s\n",
                 static_cast<unsigned long long>(journal->cut_bytes()), home.path("journal.torn").c_str());
  }
  client::Config config;
  config.retry_cap = seconds(5);  // somebody is waiting
  config.asks_names = true;
  auto client = client::Client::open(login.credentials, config, draw_seed(), records);
  if (!client.ok()) return client.status();
  if (journal->is_long()) {
    if (absl::Status shorter = journal->rewrite((*client)->compacted()); !shorter.ok()) return shorter;
    (*client)->journal_replaced();
  }
  std::unique_ptr<Device> device(new Device(io, home, std::move(login), *std::move(journal), servers));
  Device* self = device.get();
  device->transport_ = std::make_unique<net::Transport>(
      io, std::move(servers), *std::move(client),
      net::Transport::Hooks{[self](const std::vector<std::string>& written) { return self->persist(written); },
                            [self](client::Happening&& happening) { self->hear(std::move(happening)); },
                            [self](const absl::Status& why) { self->give_up(why); }, chasqui::now,
                            [self](const client::Rewind& rewind) { self->on_rewind(rewind); },
                            [self](const client::ChatChanged& changed) {
                              if (self->chat_listener_) self->chat_listener_(changed);
                            }});
  return device;
}

void Device::stop() {
  uploads_->stop();
  forget_hearers();
  transport_->stop();
  if (is_revoked_) report(erase_account_data(home_));
  if (client().unsent() == 0) Spool::clear(home_);
}

void Device::forget_hearers() {
  hearers_.clear();
  upload_hearers_.clear();
  rewind_listener_ = nullptr;
  notice_listener_ = nullptr;
  chat_listener_ = nullptr;
  offline_.clear();
  asked_.clear();
  handles_asked_.clear();
  users_asked_.clear();
  shown_names_asked_.clear();
  described_.clear();
  describing_.clear();
  unsynced_.clear();
}

std::string Device::trouble() const {
  if (!end_.ok()) return std::string(end_.message());
  if (!transport_->last_error().ok()) return std::string(transport_->last_error().message());
  if (!upload_trouble_.ok()) return std::string(upload_trouble_.message());
  return client().is_connected() ? "the server is not responding" : "not connected yet";
}

bool Device::awaits_own_events() const {
  return std::ranges::any_of(last_accepted_,
                             [this](const auto& last) { return client().taken(last.first) < last.second; });
}

int Device::subscribe(Hear hear) {
  hearers_.emplace(++last_id_, std::move(hear));
  return last_id_;
}

int Device::follow_uploads(std::function<void(const UploadProgress&)> hear) {
  upload_hearers_.emplace(++last_id_, std::move(hear));
  return last_id_;
}

void Device::tell(const UploadProgress& progress) {
  const auto hearers = upload_hearers_;  // one of them may go
  for (const auto& [id, hear] : hearers) hear(progress);
}

void Device::on_file(const client::FileWanted& file, const absl::StatusOr<client::Attachment>& brought) {
  if (absl::IsCancelled(brought.status())) return;  // given up
  upload_trouble_ = brought.status();
  const bool may_pass = client::is_retryable(static_cast<client::Code>(brought.status().raw_code()));
  if (!brought.ok() && may_pass && client().is_connected()) {
    tell({file.conversation, file.outbox_seq, file.attachment.name(), 0, 0, std::string(brought.status().message())});
  }
  transport_->call([&](client::Client& client, Now now, client::Outputs& out) {
    client.file_brought(now, file, brought, out);
    return 0;
  });
  if (brought.ok()) transport_->when_persisted([this, file, brought] { uploads_->forget(file, *brought); });
}

absl::Status Device::persist(const std::vector<std::string>& records) {
  absl::Status written = journal_.append(records);
  if (written.ok() && (journal_.is_long() || is_outdated_)) compact_when_quiet();
  return written;
}

// Not inside persist(): the client must first know what is persisted.
void Device::compact_when_quiet() {
  if (std::exchange(compaction_posted_, true)) return;
  boost::asio::post(io_, [this] {
    compaction_posted_ = false;
    if (is_revoked_ || !transport_->is_quiet()) return;
    const absl::Status shorter = journal_.rewrite(client().compacted());
    // A full disk refuses the copy, not the journal: it goes on as it is.
    if (!shorter.ok()) return journal_.is_short();
    is_outdated_ = false;
    transport_->call([](client::Client& client, Now, client::Outputs&) {
      client.journal_replaced();
      return 0;
    });
  });
}

void Device::hear(client::Happening&& happening) {
  if (const auto* connected = std::get_if<client::Connected>(&happening)) {
    names_.set_epoch(connected->epoch);
    set_unknown(false);
    go_online();
  } else if (std::holds_alternative<client::Disconnected>(happening)) {
    synced_ = false;
    members_.clear();
  } else if (std::holds_alternative<client::Synced>(happening)) {
    synced_ = true;
    for (auto& go : std::exchange(unsynced_, {})) go();
  } else if (const auto* file = std::get_if<client::FileWanted>(&happening)) {
    uploads_->begin(*file, servers_, login_.credentials);
  } else if (const auto* accepted = std::get_if<client::SendAccepted>(&happening)) {
    last_accepted_[accepted->conversation] = accepted->seq;
  } else if (const auto* refused = std::get_if<client::SendRefused>(&happening)) {
    uploads_->give_up(refused->conversation, refused->outbox_seq);
  } else if (const auto* asked = std::get_if<client::NamesAsked>(&happening)) {
    answer_names(*asked);
  } else if (const auto* received = std::get_if<client::Received>(&happening)) {
    if (received->event.has_change()) note_change(received->conversation, received->event);
  } else if (const auto* described = std::get_if<client::GroupDescribed>(&happening)) {
    on_described(*described);
  } else if (std::holds_alternative<client::JournalOutdated>(happening)) {
    is_outdated_ = true;
    compact_when_quiet();
  } else if (const auto* ended = std::get_if<client::Ended>(&happening)) {
    end_ = end_status(*ended);
    is_revoked_ = ended->reason == client::GoAway::REVOKED && !ended->is_unknown_device;
    if (ended->is_unknown_device) set_unknown(ended->refusal != client::ErrorDetails::TOTP_SETUP_REQUIRED);
  } else if (const auto* changed = std::get_if<client::DeviceChanged>(&happening)) {
    login_.credentials = changed->credentials;
    if (absl::Status kept = write_login(home_, login_); !kept.ok()) return give_up(kept);
  } else if (const auto* looked_up = std::get_if<client::LookupDone>(&happening)) {
    if (looked_up->status.ok()) note_shown_name(looked_up->profile);
    if (auto node = asked_.extract(looked_up->request)) node.mapped()(*looked_up);
  }
  // A hearer may subscribe or unsubscribe anyone, itself too.
  std::vector<int> ids;
  for (const auto& [id, hearer] : hearers_) ids.push_back(id);
  for (const int id : ids) {
    const auto it = hearers_.find(id);
    if (it == hearers_.end()) continue;
    const Hear hearer = it->second;
    hearer(happening);
  }
  if (const auto* refused = std::get_if<client::SendRefused>(&happening)) warn_unless_reported(*refused);
}

// The command that queued the message may have exited long ago.
void Device::warn_unless_reported(const client::SendRefused& refused) {
  if (std::exchange(is_refusal_reported_, false) || absl::IsCancelled(refused.status)) return;
  warn(absl::StrCat("a queued message to ", names_.describe(refused.conversation, me().user),
                    " was not sent: ", refused.status.message()));
}

void Device::warn(const std::string& notice) const {
  notice_listener_ ? notice_listener_(notice) : print_notice("chasqui: warning: " + notice);
}

void Device::on_rewind(const client::Rewind& rewind) {
  const std::string notice = absl::StrCat(
      "the server was restored from a backup: ", names_.describe(rewind.conversation, me().user), " has lost the ",
      rewind.lost, rewind.lost == 1 ? " message" : " messages", " after #", rewind.last.value());
  warn(notice);
  if (rewind_listener_) rewind_listener_(rewind);
}

void Device::set_unknown(bool is_unknown) {
  if (std::exchange(login_.is_unknown_device, is_unknown) != is_unknown) report(write_login(home_, login_));
}

void Device::give_up(const absl::Status& why) {
  end_ = why;
  hear(client::Ended{client::GoAway::UNSPECIFIED, std::string(why.message())});
  end_ = why;
}

void Device::go_online() {
  for (auto& go : std::exchange(offline_, {})) go();
}

void Device::when_online(std::function<void()> go) {
  if (client().is_connected()) return go();
  offline_.push_back(std::move(go));
}

// The change bypasses the journal. A short command can exit before the confirmation, and the next one would then repeat
// the change and remove a newer mark. If the request fails, the mark just stays.
void Device::reset_unread_mark(const ConversationId& conversation) {
  if (!client().chat_settings(conversation).is_marked_unread()) return;
  client::ClientFrame frame;
  frame.mutable_change_chat()->set_conversation(conversation.str());
  frame.mutable_change_chat()->set_is_marked_unread(false);
  transport_->request(frame, [](const client::Response&) {});
}

void Device::watch(const std::vector<UserId>& users) {
  for (const UserId user : users) {
    std::erase(watched_, user);
    watched_.push_back(user);
  }
  if (watched_.size() > bounds::watched_max) watched_.erase(watched_.begin(), watched_.end() - bounds::watched_max);
  transport_->call([this](client::Client& client, Now now, client::Outputs& out) {
    client.watch(now, watched_, out);
    return 0;
  });
}

}  // namespace chasqui::cli
