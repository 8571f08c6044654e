// Bots that fetch their events by long polling. They sometimes lose their cursor, or present an old one again.
#include "sim/api/workload.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void ApiWorkload::chat_with_polling_bot() {
  Account& bot = any_account(true);
  if (!bot.is_bot) return;
  const UserId writer = any_user();
  ApiExchange exchange = as_administrator(bot.handle);
  about_user<api::UserRequest>(exchange, Operation::delete_webhook);
  const AccountsModel::Account* account = model().accounts().find(bot.id);
  if (account == nullptr || !account->security.has_webhook()) return poll_and_write(bot, writer, "", 4);
  if (dice_.chance(500'000)) return;
  clients_.call(exchange, [this, &bot, writer](const ApiExchange&) { poll_and_write(bot, writer, "", 4); });
}

void ApiWorkload::poll_and_write(Account& bot, UserId writer, const std::string& cursor, int rounds) {
  if (rounds == 0) return;
  ApiExchange poll = as_user(bot.id);
  auto& request = poll.prepare<api::PollEventsRequest>(Operation::poll_events);
  request.set_cursor(cursor);
  request.set_wait_s(static_cast<std::uint32_t>(dice_.roll(0, 3)));
  request.set_limit(dice_.chance(300'000) ? 1 : 50);
  clients_.call(poll, [this, &bot, writer, cursor, rounds](const ApiExchange& done) {
    const bool keeps_old_cursor = dice_.chance(300'000);
    poll_and_write(bot, writer, keeps_old_cursor ? cursor : done.result<api::PolledEvents>().next_cursor(), rounds - 1);
  });

  ApiExchange exchange = as_user(writer);
  exchange.conversation = ConversationId::direct(writer, bot.id);
  set_new_key(exchange);
  exchange.text = unique("text");
  auto& message = exchange.prepare<api::SendRequest>(Operation::send_message);
  message.set_to(exchange.conversation.hex());
  message.set_text(exchange.text);
  clients_.call(exchange);
}

}  // namespace chasqui::sim
