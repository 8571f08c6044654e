// `chasqui search` prints the newest messages that match. The server returns them chat by chat, so they are sorted
// here.
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/ask_once.h"
#include "cli/commands/chat_list.h"
#include "cli/commands/commands.h"
#include "cli/commands/message_printer.h"
#include "cli/format/json_members.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr std::uint64_t search_page_items = 200;

struct Matches {
  // By time, conversation and seq. It has one more than --limit if older matches exist.
  std::map<std::tuple<std::uint64_t, std::string, std::uint64_t>, json::object> items;
  std::size_t unavailable_chats = 0;
};

absl::StatusOr<json::object> search_query(const Options& options) {
  const SearchOptions& search = options.search;
  json::object query{{"limit", search_page_items}};
  if (!options.words.empty()) query["q"] = absl::StrJoin(options.words, " ");
  if (!search.from.empty()) query["from"] = search.from;
  if (!search.has.empty()) query["has"] = search.has == "photos" ? "media" : search.has;
  if (search.since_ms) query["since_ms"] = *search.since_ms;
  if (search.until_ms) query["until_ms"] = *search.until_ms;
  if (query.size() == 1) return usage_error("the search is empty: pass some words, or a filter such as --from");
  if (options.who.empty()) return query;
  const absl::StatusOr<std::string> conversation = resolve_conversation(options);
  if (!conversation.ok()) return conversation.status();
  query["conversation"] = *conversation;
  return query;
}

absl::StatusOr<Matches> fetch_matches(const ApiClient& api, const Options& options, json::object query) {
  Matches matches;
  for (;;) {
    const absl::StatusOr<json::object> page = api.call("GET", "/v1/search", query);
    if (!page.ok()) return page.status();
    matches.unavailable_chats += strings_at(*page, "unavailable").size();
    for (json::object& item : objects_at(*page, "items")) {
      auto key = std::tuple(number_at(item, "time_ms"), string_at(item, "conversation"), number_at(item, "seq"));
      matches.items.emplace(std::move(key), std::move(item));
    }
    if (!options.lists_all && matches.items.size() > options.limit) {
      while (matches.items.size() > options.limit + 1) matches.items.erase(matches.items.begin());
      query["since_ms"] = std::get<0>(matches.items.begin()->first);  // The server can skip all older messages.
    }
    if (!advance_cursor(*page, query)) return matches;
  }
}

std::string handle_in(const json::object& object, const char* member) {
  const json::object* user = object_at(object, member);
  if (user == nullptr) return {};
  return user->contains("handle") ? string_at(*user, "handle") : "#" + string_at(*user, "id");
}

// Includes the other texts that the search has looked at, so that the reason for each match is visible.
std::string searched_text(const json::object& item) {
  std::vector<std::string> parts{string_at(item, "text")};
  for (const json::object& file : objects_at(item, "attachments")) parts.push_back("[" + string_at(file, "name") + "]");
  for (const std::string& option : strings_at(item, "options")) parts.push_back("[" + option + "]");
  if (const json::object* preview = object_at(item, "link_preview"))
    parts.push_back("[" + string_at(*preview, "title") + "]");
  std::erase(parts, "");
  return absl::StrJoin(parts, " ");
}

absl::Status print_for_people(const ApiClient& api, const Options& options, const Matches& matches) {
  const absl::StatusOr<std::vector<ListedChat>> chats = fetch_chats(api);
  if (!chats.ok()) return chats.status();
  std::map<std::string, const json::object*> details;
  for (const ListedChat& chat : *chats) details[chat.id] = &chat.details;
  MessagePrinter printer(options);
  for (const auto& [key, item] : matches.items) {
    const auto& [time_ms, conversation, seq] = key;
    json::object message{{"conversation", conversation},
                         {"seq", seq},
                         {"time_ms", time_ms},
                         {"from", handle_in(item, "sender")},
                         {"text", searched_text(item)}};
    if (const auto chat = details.find(conversation); chat != details.end()) {
      message["with"] = handle_in(*chat->second, "peer");
      message["title"] = string_at(*chat->second, "title");
    }
    printer.print(message);
  }
  return absl::OkStatus();
}

absl::Status search_messages(const Options& options) {
  absl::StatusOr<json::object> query = search_query(options);
  if (!query.ok()) return query.status();
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();
  absl::StatusOr<Matches> matches = fetch_matches(*api, options, *std::move(query));
  if (!matches.ok()) return matches.status();
  const bool has_older = !options.lists_all && matches->items.size() > options.limit;
  if (has_older) matches->items.erase(matches->items.begin());
  if (options.json) {
    for (const auto& [key, item] : matches->items) print_json_line(item);
  } else if (!matches->items.empty()) {
    if (absl::Status status = print_for_people(*api, options, *matches); !status.ok()) return status;
  }
  if (has_older) print_notice("Older messages match too: pass --all or a higher --limit.");
  if (matches->unavailable_chats > 0) {
    return absl::UnavailableError(absl::StrCat("the results are incomplete, because the server could not search ",
                                               matches->unavailable_chats, " of your chats: try again later"));
  }
  if (matches->items.empty() && !options.json) print_notice("No results.");
  return absl::OkStatus();
}

}  // namespace

int run_search(const Options& options) {
  return finish_command(search_messages(options));
}

}  // namespace chasqui::cli
