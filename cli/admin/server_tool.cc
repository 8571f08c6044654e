#include "cli/admin/server_tool.h"

#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "cli/format/outcome.h"

namespace chasqui::cli {

std::optional<int> run_server_tool(int argc, const char* const* argv) {
  std::vector<std::string> commands;
  std::vector<std::string> options;  // those that come before the command
  int next = 1;
  for (; next < argc && (commands.empty() || commands.back() == "cluster"); ++next) {
    const std::string word = argv[next];
    if (word == "--json" || word == "--dry-run" || word == "help") {
      options.emplace_back(word == "help" ? "--help" : word);
    } else if (word == "--data-dir" && next + 1 < argc) {
      options.insert(options.end(), {word, argv[++next]});
    } else if (word == "--home" || word == "--server" || word == "--color" || word == "--timeout" ||
               word == "--ca-file") {
      ++next;  // only for chat commands
    } else {
      commands.push_back(word);
    }
  }
  using Words = std::vector<std::string>;
  if (commands != Words{"backup"} && commands != Words{"cluster", "recover"} && commands != Words{"cluster", "advise"})
    return std::nullopt;

  Words words{"chasquid", commands.back()};
  words.insert(words.end(), argv + next, argv + argc);
  words.insert(words.end(), options.begin(), options.end());
  std::vector<char*> pointers(words.size() + 1);
  std::ranges::transform(words, pointers.begin(), [](std::string& word) { return word.data(); });
  std::error_code ignored;
  const std::filesystem::path folder = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
  for (const char* path : {"chasquid", "../sbin/chasquid"}) ::execv((folder / path).c_str(), pointers.data());
  ::execvp("chasquid", pointers.data());
  const absl::Status missing =
      absl::FailedPreconditionError("this command needs chasquid: install the server on this machine");
  report(missing);
  return exit_code(missing);
}

}  // namespace chasqui::cli
