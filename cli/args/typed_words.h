// Tells what a person says on the command line from what the parser is to read.
//
// CLI11 finds syntax in any word: "[a, b]" is two words to it, "++" ends a command, "-hello" asks for help. So a word
// that is no command, no flag and no flag's value is covered before the parser sees it, and uncovered by the option
// that takes it. What is a flag: `-h`, and `--name` or `--name=value` with a name like that of a flag; `--` ends them.
// What looks like one and is none ends the program with a message, so that neither a mistyped flag nor a word is lost.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace chasqui::cli {

struct TypedWords {
  std::vector<std::string> words;  // behind the program's name, for CLI11
  std::string mistake;             // what was not understood, and what is near; empty: all was
};

[[nodiscard]] TypedWords cover_words(const CLI::App& grammar, int argc, const char* const* argv);
// Makes every option of the grammar take its words as they were typed; names and numbers without what pasting adds
// around them.
void uncover_words(CLI::App& grammar);
// The same for a message of the parser.
[[nodiscard]] std::string uncovered(std::string message);

// A name as people paste it: without spaces, line ends and invisible marks around it.
[[nodiscard]] std::string tidy_name(std::string_view typed);
// Returns the name in Unicode's form NFC, because keyboards encode accents differently.
[[nodiscard]] std::string composed(const std::string& name);
// A text as people paste it: without a byte order mark before it, its lines ended by "\n".
[[nodiscard]] std::string tidy_text(std::string_view typed);

// Of the grammar, or of a command that has commands of its own.
[[nodiscard]] std::vector<std::string> command_names(const CLI::App& app);
// "; did you mean history?" for what is near to `typed`, else "".
[[nodiscard]] std::string near_words(std::string_view typed, const std::vector<std::string>& known);

}  // namespace chasqui::cli
