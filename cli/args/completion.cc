#include "cli/args/completion.h"

#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/args/typed_words.h"

namespace chasqui::cli {
namespace {

struct Flag {
  std::string name;  // without dashes
  std::string description;
  bool takes_value = false;
  bool takes_file = false;
  bool takes_folder = false;
};
struct Verb {
  std::string path;  // such as "chasqui/admin/user"
  bool has_actions = false;
  std::vector<Flag> flags;
  std::vector<std::string> words;  // that its argument may be
};

std::vector<Flag> flags_of(const CLI::App& app) {
  std::vector<Flag> flags;
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) {
      flags.push_back({name, option->get_description(), option->get_items_expected_max() > 0,
                       option->get_type_name().find("FILE") != std::string::npos,
                       option->get_type_name().find("DIR") != std::string::npos});
    }
  }
  return flags;
}

// Appends the commands below `parent`, at every depth.
void collect_verbs(const CLI::App& parent, const std::string& parent_path, std::vector<Verb>& verbs) {
  for (const std::string& name : command_names(parent)) {
    const CLI::App& app = *parent.get_subcommand(name);
    const std::string path = absl::StrCat(parent_path, "/", name);
    Verb verb{path, !command_names(app).empty(), flags_of(app), command_names(name == "help" ? parent : app)};
    for (const CLI::Option* option : app.get_options()) {
      // CLI11 exposes the choices of an operand only in its type name: "TEXT:{bash,zsh,fish}".
      const std::vector<std::string> parts = absl::StrSplit(option->get_type_name(), absl::ByAnyChar("{}"));
      if (option->get_positional() && parts.size() == 3) verb.words = absl::StrSplit(parts[1], ',');
    }
    verbs.push_back(std::move(verb));
    collect_verbs(app, path, verbs);
  }
}

// The flags of all commands that take a value, or only those that take a path.
std::set<std::string> flags_with_values(const CLI::App& app, bool only_paths) {
  std::set<std::string> found;
  for (const Flag& flag : flags_of(app)) {
    if (only_paths ? flag.takes_file || flag.takes_folder : flag.takes_value) found.insert("--" + flag.name);
  }
  for (const std::string& name : command_names(app))
    found.merge(flags_with_values(*app.get_subcommand(name), only_paths));
  return found;
}

std::string dashed(const std::vector<Flag>& flags) {
  return absl::StrJoin(flags, " ", [](std::string* out, const Flag& flag) { absl::StrAppend(out, "--", flag.name); });
}

std::string joined_paths(const std::vector<Verb>& verbs, const char* separator) {
  return absl::StrJoin(verbs, separator, [](std::string* out, const Verb& verb) { out->append(verb.path); });
}

std::string quoted(const std::string& text) {
  return absl::StrReplaceAll(text, {{"'", "'\\''"}});
}

constexpr const char* bash_template = R"sh(# bash completion of chasqui: source <(chasqui completion bash)
_chasqui() {
  local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD-1]} verb=chasqui words= i
  case $previous in
    @FILE_FLAGS@) COMPREPLY=($(compgen -f -- "$current")); return ;;
    --color) COMPREPLY=($(compgen -W 'auto always never' -- "$current")); return ;;
    @VALUE_FLAGS@) return ;;
  esac
  for ((i = 1; i < COMP_CWORD; i++)); do
    case ${COMP_WORDS[i]} in @VALUE_FLAGS@) ((i++)); continue ;; esac
    case $verb/${COMP_WORDS[i]} in @PATHS@) verb+=/${COMP_WORDS[i]} ;; esac
  done
  case $verb in
@CASES@  esac
  COMPREPLY=($(compgen -W "$words @COMMON@" -- "$current"))
}
complete -F _chasqui chasqui
)sh";

std::string bash(const CLI::App& grammar, const std::vector<Verb>& verbs) {
  std::string cases = absl::StrCat("    chasqui) words='", absl::StrJoin(command_names(grammar), " "), "' ;;\n");
  for (const Verb& verb : verbs) {
    absl::StrAppend(&cases, "    ", verb.path, ") words='", absl::StrJoin(verb.words, " "), " ", dashed(verb.flags),
                    "' ;;\n");
  }
  return absl::StrReplaceAll(bash_template, {{"@FILE_FLAGS@", absl::StrJoin(flags_with_values(grammar, true), "|")},
                                             {"@VALUE_FLAGS@", absl::StrJoin(flags_with_values(grammar, false), "|")},
                                             {"@PATHS@", joined_paths(verbs, "|")},
                                             {"@CASES@", cases},
                                             {"@COMMON@", dashed(flags_of(grammar))}});
}

std::string zsh_flag(const Flag& flag) {
  const std::string about =
      absl::StrReplaceAll(flag.description, {{"'", "'\\''"}, {"[", "("}, {"]", ")"}, {":", "\\:"}});
  const char* value = !flag.takes_value   ? ""
                      : flag.takes_folder ? ":folder:_files -/"
                      : flag.takes_file   ? ":file:_files"
                                          : ":value:";
  return absl::StrCat("'--", flag.name, "[", about, "]", value, "'");
}

// In the state `rest`, _arguments has removed the words before the subcommand, so each pass descends one level.
constexpr const char* zsh_template = R"sh(#compdef chasqui
# zsh completion of chasqui: source <(chasqui completion zsh)
_chasqui() {
  local curcontext=$curcontext state line verb=chasqui
  local -a common verbs
  common=(
@COMMON@  )
  verbs=(
@VERBS@  )
  _arguments -C $common '1:command:->verb' '*::argument:->rest'
  [[ $state == verb ]] && _describe command verbs
  while [[ $state == rest ]]; do
    state=
    verb+=/$words[1]
    case $verb in
@CASES@    esac
  done
}
compdef _chasqui chasqui
)sh";

std::string zsh(const CLI::App& grammar, const std::vector<Verb>& verbs) {
  std::string common;
  for (const Flag& flag : flags_of(grammar)) absl::StrAppend(&common, "    ", zsh_flag(flag), "\n");
  std::string commands;
  for (const std::string& name : command_names(grammar)) {
    const std::string description = grammar.get_subcommand(name)->get_description();
    absl::StrAppend(&commands, "    '", name, ":", quoted(description), "'\n");
  }
  std::string cases;
  for (const Verb& verb : verbs) {
    absl::StrAppend(&cases, "      ", verb.path, ") _arguments -C $common");
    for (const Flag& flag : verb.flags) absl::StrAppend(&cases, " ", zsh_flag(flag));
    if (!verb.words.empty()) absl::StrAppend(&cases, " '1:word:(", absl::StrJoin(verb.words, " "), ")'");
    absl::StrAppend(&cases, verb.has_actions ? " '*::argument:->rest'" : " '*:argument:->operand'", " ;;\n");
  }
  return absl::StrReplaceAll(zsh_template, {{"@COMMON@", common}, {"@VERBS@", commands}, {"@CASES@", cases}});
}

constexpr const char* fish_template = R"sh(# fish completion of chasqui: chasqui completion fish | source
function __chasqui_at
  set -l verb chasqui
  set -l previous
  for word in (commandline -opc)
    if not contains -- "$previous" @VALUE_FLAGS@; and contains -- $verb/$word @PATHS@
      set verb $verb/$word
    end
    set previous $word
  end
  test $verb = $argv[1]
end
complete -c chasqui -f
)sh";

std::string fish(const CLI::App& grammar, const std::vector<Verb>& verbs) {
  std::string out =
      absl::StrReplaceAll(fish_template, {{"@VALUE_FLAGS@", absl::StrJoin(flags_with_values(grammar, false), " ")},
                                          {"@PATHS@", joined_paths(verbs, " ")}});
  const auto add_flag = [&out](const Flag& flag, const std::string& condition) {
    absl::StrAppend(&out, "complete -c chasqui", condition, " -l ", flag.name,
                    flag.takes_file || flag.takes_folder ? " -r -F"
                    : flag.takes_value                   ? " -x"
                                                         : "",
                    " -d '", quoted(flag.description), "'\n");
  };
  for (const Flag& flag : flags_of(grammar)) add_flag(flag, "");
  for (const std::string& name : command_names(grammar)) {
    const std::string description = grammar.get_subcommand(name)->get_description();
    absl::StrAppend(&out, "complete -c chasqui -n '__chasqui_at chasqui' -a ", name, " -d '", quoted(description),
                    "'\n");
  }
  for (const Verb& verb : verbs) {
    const std::string condition = absl::StrCat(" -n '__chasqui_at ", verb.path, "'");
    for (const Flag& flag : verb.flags) add_flag(flag, condition);
    if (!verb.words.empty()) {
      absl::StrAppend(&out, "complete -c chasqui", condition, " -a '", absl::StrJoin(verb.words, " "), "'\n");
    }
  }
  return out;
}

}  // namespace

std::string completion(const CLI::App& grammar, std::string_view shell) {
  std::vector<Verb> verbs;
  collect_verbs(grammar, "chasqui", verbs);
  if (shell == "zsh") return zsh(grammar, verbs);
  return shell == "fish" ? fish(grammar, verbs) : bash(grammar, verbs);
}

}  // namespace chasqui::cli
