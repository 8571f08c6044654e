#include "cli/args/typed_words.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <numeric>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

constexpr char cover = '\x1f';  // no syntax begins with it

// Positions and flags whose value is a name, a number or an address. All others hold text.
constexpr std::string_view places_of_names[] = {"WHO", "HANDLE", "TO",   "GROUP",  "LINK",  "SEQ",
                                                "N",   "ROLE",   "TIME", "OPTION", "SHELL", "COMMAND",
                                                "URL", "ACTION", "WHEN", "SECONDS"};

// What surrounds a copied name: blanks of all widths, and marks that nobody sees.
constexpr std::string_view around[] = {" ",      "\t",     "\n",     "\r",     "\v",     "\f",     "\u00a0", "\u1680",
                                       "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006", "\u2007",
                                       "\u2008", "\u2009", "\u200a", "\u200b", "\u200c", "\u200d", "\u200e", "\u200f",
                                       "\u2028", "\u2029", "\u202a", "\u202b", "\u202c", "\u202d", "\u202e", "\u202f",
                                       "\u205f", "\u2060", "\u2066", "\u2067", "\u2068", "\u2069", "\u3000", "\ufeff"};

bool is_flag_name(std::string_view name) {
  return !name.empty() && absl::ascii_isalpha(static_cast<unsigned char>(name[0])) &&
         std::all_of(name.begin(), name.end(),
                     [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_'; });
}

// "--after=7" -> "--after"; "" if it cannot be a flag.
std::string flag_in(std::string_view word) {
  const std::string_view flag = word.substr(0, word.find('='));
  const std::size_t dashes = flag.starts_with("--") ? 2 : flag.starts_with("-") ? 1 : 0;
  return dashes > 0 && is_flag_name(flag.substr(dashes)) ? std::string(flag) : std::string();
}

// Here, or among those common to all commands.
const CLI::Option* find_flag(const CLI::App* app, const std::string& flag) {
  for (; app != nullptr; app = app->get_parent()) {
    if (const CLI::Option* option = app->get_option_no_throw(flag)) return option;
  }
  return nullptr;
}

std::vector<std::string> flags_of(const CLI::App* app) {
  std::vector<std::string> flags;
  for (; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      for (const std::string& name : option->get_lnames()) flags.push_back("--" + name);
    }
  }
  return flags;
}

// "chasqui group"
std::string path_of(const CLI::App* app) {
  return app->get_parent() == nullptr ? app->get_name()
                                      : absl::StrCat(path_of(app->get_parent()), " ", app->get_name());
}

const CLI::App* find_command(const CLI::App& app, const std::string& name) {
  const auto found = app.get_subcommands([&name](const CLI::App* sub) { return sub->get_name() == name; });
  return found.empty() ? nullptr : found.front();
}

std::string no_command(const CLI::App& app, const std::string& typed) {
  const bool is_handle = app.get_parent() == nullptr && typed.starts_with('@');
  return absl::StrCat("unknown command `", path_of(&app), " ", typed, "`",
                      is_handle ? absl::StrCat("; to send a message to ", typed, ", run: chasqui send ", typed, " TEXT")
                                : near_words(typed, command_names(app)),
                      "; `", path_of(&app), " --help` lists the commands");
}

std::string no_flag(const CLI::App* app, const std::string& flag) {
  return absl::StrCat("`", path_of(app), "` has no flag ", flag, near_words(flag, flags_of(app)),
                      "; to pass it as text, put -- before it");
}

// How many letters must be changed, added, left out or swapped with the next (optimal string alignment).
std::size_t distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> before(b.size() + 1);
  std::vector<std::size_t> above(b.size() + 1);
  std::iota(above.begin(), above.end(), std::size_t{0});
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::vector<std::size_t> row(b.size() + 1, i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({above[j] + 1, row[j - 1] + 1, above[j - 1] + (a[i - 1] == b[j - 1] ? 0U : 1U)});
      const bool is_swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (is_swapped) row[j] = std::min(row[j], before[j - 2] + 1);
    }
    before = std::exchange(above, std::move(row));
  }
  return above.back();
}

}  // namespace

TypedWords cover_words(const CLI::App& grammar, int argc, const char* const* argv) {
  TypedWords typed;
  const CLI::App* app = &grammar;
  std::ptrdiff_t command_end = 0;  // index in typed.words just after the last command name
  bool flags_ended = false;
  bool is_list = false;  // behind a flag that takes several values
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    if (!flags_ended && word == "--") {
      flags_ended = true;
      continue;
    }
    const std::string flag = flags_ended ? "" : flag_in(word);
    if (flag.empty()) {
      if (const CLI::App* sub = find_command(*app, tidy_name(word))) {
        // An action moves directly behind its command, so options typed before and after it are parsed together.
        if (app == &grammar) command_end = std::ssize(typed.words);
        typed.words.insert(typed.words.begin() + command_end++, sub->get_name());
        app = sub;
      } else if (is_list && !flags_ended) {
        typed.words.push_back(word);
      } else if (command_names(*app).empty()) {
        typed.words.push_back(cover + word);
      } else {
        typed.mistake = no_command(*app, word);
        return typed;
      }
      continue;
    }
    const CLI::Option* option = find_flag(app, flag);
    if (option == nullptr) {
      typed.mistake = no_flag(app, flag);
      return typed;
    }
    is_list = option->get_items_expected_max() > 1;
    if (option->get_items_expected_max() != 1) {  // none, or several
      typed.words.push_back(word);
      continue;
    }
    typed.words.push_back(flag);
    if (word.size() > flag.size()) {
      typed.words.push_back(cover + word.substr(flag.size() + 1));
    } else if (i + 1 < argc) {
      typed.words.push_back(cover + std::string(argv[++i]));
    }
  }
  return typed;
}

void uncover_words(CLI::App& grammar) {
  for (CLI::Option* option : grammar.get_options()) {
    if (option->get_items_expected_max() == 0) continue;
    const std::string type = option->get_type_name();  // "SECONDS:UINT in [1 - 86400]"
    const std::string name = option->get_positional() ? option->get_single_name() : type.substr(0, type.find(':'));
    const bool is_name =
        std::find(std::begin(places_of_names), std::end(places_of_names), name) != std::end(places_of_names);
    const bool is_number = name == "SEQ";
    const bool is_folded = name == "WHO" || name == "TO" || name == "GROUP" || name == "LINK";
    const bool is_file = name == "FILE" || name == "DIR";
    option->transform([=](std::string word) {
      if (!word.empty() && word[0] == cover) word.erase(0, 1);
      if (is_file) return word;
      if (!is_name) return tidy_text(word);
      word = tidy_name(word);
      if (is_folded) word = absl::AsciiStrToLower(word);         // a handle, or the digits of a group
      if (is_number && word.starts_with('#')) word.erase(0, 1);  // as a chat shows it
      return word;
    });
  }
  for (CLI::App* sub : grammar.get_subcommands([](CLI::App*) { return true; })) uncover_words(*sub);
}

std::string uncovered(std::string message) {
  std::erase(message, cover);
  return message;
}

std::vector<std::string> command_names(const CLI::App& app) {
  std::vector<std::string> commands;
  for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; })) {
    commands.push_back(sub->get_name());
  }
  return commands;
}

std::string composed(const std::string& name) {
  utf8proc_uint8_t* mapped = nullptr;
  const utf8proc_ssize_t size =
      utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(name.data()), static_cast<utf8proc_ssize_t>(name.size()),
                   &mapped, static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE));
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(mapped, &std::free);
  return size < 0 ? name : std::string(reinterpret_cast<const char*>(mapped), static_cast<std::size_t>(size));
}

std::string tidy_name(std::string_view typed) {
  if (typed.empty() || (absl::ascii_isgraph(static_cast<unsigned char>(typed.front())) &&
                        absl::ascii_isgraph(static_cast<unsigned char>(typed.back()))))
    return std::string(typed);
  const auto strip = [](auto has, auto remove) {
    const auto* mark = std::find_if(std::begin(around), std::end(around), has);
    if (mark == std::end(around)) return false;
    remove(mark->size());
    return true;
  };
  while (strip([&](std::string_view mark) { return typed.starts_with(mark); },
               [&](std::size_t size) { typed.remove_prefix(size); })) {
  }
  while (strip([&](std::string_view mark) { return typed.ends_with(mark); },
               [&](std::size_t size) { typed.remove_suffix(size); })) {
  }
  return std::string(typed);
}

std::string tidy_text(std::string_view typed) {
  if (typed.starts_with("\ufeff")) typed.remove_prefix(3);
  if (typed.ends_with('\r')) typed.remove_suffix(1);
  return absl::StrReplaceAll(text(typed), {{"\r\n", "\n"}});
}

std::string near_words(std::string_view typed, const std::vector<std::string>& known) {
  std::vector<std::pair<std::size_t, std::string>> near;
  for (const std::string& word : known) {
    const std::size_t letters = distance(absl::AsciiStrToLower(text(typed)), word);
    const bool begins_alike = typed.size() > 3 && word.starts_with(typed);
    if (letters <= std::min<std::size_t>(2, word.size() / 3) || begins_alike) near.emplace_back(letters, word);
  }
  std::sort(near.begin(), near.end());
  near.erase(std::unique(near.begin(), near.end()), near.end());
  // What is twice as far is another word.
  std::erase_if(near, [nearest = near.empty() ? 0 : near.front().first](const auto& word) {
    return nearest > 0 && word.first >= 2 * nearest;
  });
  std::string words;
  for (std::size_t i = 0; i < std::min<std::size_t>(3, near.size()); ++i) {
    absl::StrAppend(&words, words.empty() ? "; did you mean " : " or ", near[i].second);
  }
  return words.empty() ? words : words + "?";
}

}  // namespace chasqui::cli
