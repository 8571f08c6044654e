#include "cli/chat/chat_words.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/args/chat_help.h"
#include "cli/format/content_json.h"

namespace chasqui::cli {
namespace {

using client::About;

struct Word {
  std::string_view word;
  About::Kind kind;
  std::uint64_t LastMessages::* meant;  // without a number
};
constexpr Word command_words[] = {
    {"/reply", About::REPLY, &LastMessages::other},   {"/edit", About::EDIT, &LastMessages::own},
    {"/delete", About::DELETION, &LastMessages::own}, {"/react", About::REACTION, &LastMessages::other},
    {"/pin", About::PIN, &LastMessages::other},       {"/unpin", About::UNPIN, &LastMessages::other},
    {"/hide", About::NOTHING, &LastMessages::other},  {"/vote", About::VOTE, &LastMessages::poll},
    {"/info", About::NOTHING, &LastMessages::own},    {"/save", About::NOTHING, &LastMessages::files}};

// The first word of `rest`, which begins after it then.
std::string take_word(std::string& rest) {
  const std::size_t begin = std::min(rest.find_first_not_of(' '), rest.size());
  const std::size_t end = std::min(rest.find(' ', begin), rest.size());
  std::string word = rest.substr(begin, end - begin);
  rest.erase(0, std::min(rest.find_first_not_of(' ', end), rest.size()));
  return word;
}

// Likewise a path: 'my llama.jpg', "my llama.jpg" or my\ llama.jpg; ~/ is the person's own folder.
std::string take_path(std::string& rest) {
  std::string path;
  char quote = 0;
  std::size_t at = std::min(rest.find_first_not_of(' '), rest.size());
  for (; at < rest.size() && (quote != 0 || rest[at] != ' '); ++at) {
    const char letter = rest[at];
    if (letter == quote) {
      quote = 0;
    } else if (quote == 0 && (letter == '\'' || letter == '"')) {
      quote = letter;
    } else if (letter == '\\' && quote != '\'' && at + 1 < rest.size()) {
      path += rest[++at];
    } else {
      path += letter;
    }
  }
  rest.erase(0, std::min(rest.find_first_not_of(' ', at), rest.size()));
  const char* home = std::getenv("HOME");
  return path.substr(0, 2) == "~/" && home != nullptr ? home + path.substr(1) : path;
}

absl::Status read_votes(const std::string& rest, client::Payload& payload) {
  std::vector<std::uint32_t> votes;
  for (const auto& word : absl::StrSplit(rest, absl::ByAnyChar(" ,"), absl::SkipEmpty())) {
    std::uint32_t option = 0;
    if (!absl::SimpleAtoi(word, &option) || option == 0) {
      return absl::InvalidArgumentError(
          absl::StrCat(word, " is not a poll option: use the option's number, starting at 1"));
    }
    votes.push_back(option - 1);
  }
  std::sort(votes.begin(), votes.end());
  payload.mutable_votes()->Assign(votes.begin(), votes.end());
  return absl::OkStatus();
}

absl::StatusOr<Said> parse_poll(const std::string& rest) {
  Said said;
  client::Poll& poll = *said.payload.mutable_poll();
  for (const auto& part : absl::StrSplit(rest, '|')) {
    const std::string text(absl::StripAsciiWhitespace(part));
    if (text.empty()) continue;
    if (poll.question().empty())
      poll.set_question(text);
    else
      poll.add_options(text);
  }
  if (poll.options_size() < 2)
    return absl::InvalidArgumentError(
        "/poll requires a question and two or more options, for example: /poll when? | at 5 | at 6");
  return said;
}

absl::StatusOr<Said> parse_timer(const std::string& rest) {
  const auto seconds = parse_seconds({rest.data(), rest.size()});
  if (!seconds)
    return absl::InvalidArgumentError("/timer requires a duration such as 30s, 10m, 24h or 7d (at most 366d), or off");
  Said said;
  said.payload.mutable_timer()->set_seconds(*seconds);
  return said;
}

absl::StatusOr<Said> parse_location(std::string rest) {
  const std::string latitude = take_word(rest);
  const std::string longitude = take_word(rest);
  auto payload = payload_of({{"location", {{"latitude", latitude}, {"longitude", longitude}, {"name", rest}}}});
  if (!payload.ok()) return payload.status();
  Said said;
  said.payload = *std::move(payload);
  return said;
}

Said plain(std::string text) {
  Said said;
  said.payload.set_text(std::move(text));
  return said;
}

// What stands behind the word and the number.
absl::Status read_rest(const Word& word, std::string rest, client::Payload& payload) {
  if (word.kind == About::VOTE) return read_votes(rest, payload);
  const bool may_have_text = word.kind == About::REPLY || word.kind == About::EDIT || word.kind == About::REACTION;
  if (!may_have_text && !rest.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        std::string(word.word), " accepts only a message number, for example: ", std::string(word.word), " #3"));
  }
  if (may_have_text && word.kind != About::REACTION && rest.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(std::string(word.word), " requires the message text"));
  }
  if (!rest.empty()) payload.set_text(std::move(rest));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Said> parse_chat_line(const std::string& line, const LastMessages& last) {
  if (line.empty() || line[0] != '/') return plain(line);
  if (line.size() > 1 && line[1] == '/') return plain(line.substr(1));
  std::string rest = line;
  const std::string typed = take_word(rest);
  if (typed == "/poll") return parse_poll(rest);
  if (typed == "/timer") return parse_timer(rest);
  if (typed == "/location") return parse_location(std::move(rest));
  if (typed == "/file") {
    Said said;
    said.file = take_path(rest);
    said.is_unchanged = said.file == "--unchanged";
    if (said.is_unchanged) said.file = take_path(rest);
    said.caption = std::move(rest);
    if (!said.file.empty()) return said;
    return absl::InvalidArgumentError(
        "/file requires a path, with an optional caption, for example: /file ~/llama.jpg on the way");
  }
  if (typed == "/cancel") {
    Said said;
    said.gives_up = true;
    return said;
  }
  if (typed == "/block" || typed == "/unblock" || typed == "/accept") {
    Said said;
    said.gate = typed == "/block" ? client::BLOCKED : typed == "/accept" ? client::OPEN : client::REQUEST;
    return said;
  }
  const auto* word = std::find_if(std::begin(command_words), std::end(command_words),
                                  [&](const Word& one) { return one.word == typed; });
  if (word == std::end(command_words)) {
    return absl::InvalidArgumentError(absl::StrCat("unknown command ", typed, ": the commands are ", chat_commands,
                                                   "; to start a message with /, type //"));
  }
  const bool means_unsent = last.is_own_unsent && (word->kind == About::EDIT || word->kind == About::DELETION);
  std::uint64_t seq = means_unsent ? 0 : last.*word->meant;
  if (!rest.empty() && rest[0] == '#') {
    const std::string number = take_word(rest);
    if (!absl::SimpleAtoi(number.substr(1), &seq) || seq == 0) {
      return absl::InvalidArgumentError(absl::StrCat(number, " is not a message number: use a number such as #3"));
    }
  }
  if (seq == 0 && !means_unsent) return absl::NotFoundError("there is no message yet to apply this command to");
  Said said;
  if (absl::Status status = read_rest(*word, std::move(rest), said.payload); !status.ok()) return status;
  if (word->kind == About::NOTHING) {
    (word->word == "/info" ? said.info : word->word == "/save" ? said.save : said.hide) = seq;
    return said;
  }
  said.payload.mutable_about()->set_kind(word->kind);
  said.payload.mutable_about()->set_seq(seq);
  return said;
}

}  // namespace chasqui::cli
