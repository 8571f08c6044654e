#include "bench/harness/load_client.h"

#include <sodium.h>

#include <utility>
#include <vector>

#include "core/base/check.h"

namespace chasqui::bench {
namespace {

std::unique_ptr<client::Client> open_client(const client::Credentials& me, const client::Config& config,
                                            const std::vector<std::string>& journal) {
  CHASQUI_ASSERT(::sodium_init() >= 0, "the system has a random generator");
  Seed seed{};
  ::randombytes_buf(seed.data(), seed.size());
  auto opened = client::Client::open(me, config, seed, journal);
  CHASQUI_ASSERT(opened.ok(), "the journal is empty or was written by a client");
  return *std::move(opened);
}

}  // namespace

LoadClient::LoadClient(boost::asio::io_context& io, net::ServerList servers, const client::Credentials& me, Hear hear,
                       const Retry& retry, const std::vector<std::string>& journal)
    : LoadClient(io, std::move(servers), me, std::move(hear), Options{config(retry), {}}, journal) {}

LoadClient::LoadClient(boost::asio::io_context& io, net::ServerList servers, const client::Credentials& me, Hear hear,
                       const Options& options, const std::vector<std::string>& journal)
    : me_(me),
      hear_(std::move(hear)),
      transport_(io, std::move(servers), open_client(me, options.config, journal), hooks(), options.patience) {
  if (options.frames != nullptr) meter_.emplace(*options.frames);
}

client::Config LoadClient::config(const Retry& retry) {
  client::Config config;
  config.program = "chasqui-load";
  config.retry_base = retry.base;
  config.retry_cap = retry.cap;
  return config;
}

net::Transport::Hooks LoadClient::hooks() {
  net::Transport::Hooks hooks;
  hooks.hear = [this](client::Happening&& happening) {
    if (const auto* received = std::get_if<client::Received>(&happening)) {
      // Nothing is kept: a generator that keeps all events would be the bottleneck.
      transport_.call([&](client::Client& c, Now now, client::Outputs& out) {
        c.mark_shown(now, received->conversation, Seq(received->event.seq()), out);
        return 0;
      });
    }
    if (meter_ && std::holds_alternative<client::Disconnected>(happening)) meter_->disconnected();
    hear_(*this, happening);
  };
  hooks.sent = [this](std::string_view message) {
    if (meter_) meter_->sent(message);
  };
  hooks.received = [this](std::string_view message) {
    ++websocket_messages_received_;
    if (meter_) meter_->received(message);
  };
  return hooks;
}

OutboxSeq LoadClient::send(const ConversationId& conversation, std::string text) {
  const auto number = transport_.call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.send(now, conversation, std::move(text), out);
  });
  return number.ok() ? *number : OutboxSeq();
}

OutboxSeq LoadClient::change(const ConversationId& group, const client::GroupChange& change) {
  const auto number = transport_.call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.send_change(now, group, change, out);
  });
  return number.ok() ? *number : OutboxSeq();
}

ConversationId LoadClient::draw_group() {
  return transport_.call([](client::Client& client, Now, client::Outputs&) { return client.draw_group(); });
}

std::uint64_t LoadClient::ask_history(const ConversationId& conversation, Seq after) {
  return transport_.call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.history(now, conversation, after, 200, false, out);
  });
}

void LoadClient::mark_read(const ConversationId& conversation, Seq seq) {
  transport_.call([&](client::Client& client, Now now, client::Outputs& out) {
    client.mark_read(now, conversation, seq, out);
    return 0;
  });
}

void LoadClient::start_typing(const ConversationId& conversation) {
  transport_.call([&](client::Client& client, Now now, client::Outputs& out) {
    client.type(now, conversation, false, out);
    return 0;
  });
}

void LoadClient::watch(const std::vector<UserId>& users) {
  transport_.call([&](client::Client& client, Now now, client::Outputs& out) {
    client.watch(now, users, out);
    return 0;
  });
}

void LoadClient::ping() {
  client::ClientFrame frame;
  frame.mutable_ping();
  transport_.request(frame, [](const client::Response&) {});
}

}  // namespace chasqui::bench
