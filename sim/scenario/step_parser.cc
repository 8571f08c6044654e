#include "sim/scenario/step_parser.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/nearest_word.h"
#include "core/base/text.h"
#include "sim/plan/item_text.h"
#include "sim/scenario/verbs.h"

namespace chasqui::sim::scenario {
namespace {

constexpr Time hour = 3'600 * second;
constexpr Time run_length_max = 24 * hour;
constexpr Time typed_duration_max = 10 * 365 * run_length_max;
constexpr std::size_t single_links_max = 1'000;
constexpr std::size_t name_words_max = 8;

// Returns 0 for an unknown unit.
Time unit_named(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, Time>, 10> units{{{"ms", millisecond},
                                                                     {"s", second},
                                                                     {"sec", second},
                                                                     {"seconds", second},
                                                                     {"m", 60 * second},
                                                                     {"min", 60 * second},
                                                                     {"minutes", 60 * second},
                                                                     {"h", hour},
                                                                     {"hours", hour},
                                                                     {"d", 24 * hour}}};
  const auto* const unit = std::ranges::find(units, name, &std::pair<std::string_view, Time>::first);
  return unit == units.end() ? 0 : unit->second;
}

std::string_view take_run(std::string_view& rest, const char* characters, bool is_member) {
  const std::size_t end = is_member ? rest.find_first_not_of(characters) : rest.find_first_of(characters);
  const std::string_view run = rest.substr(0, end);
  rest.remove_prefix(run.size());
  return run;
}

// Keeps the first error, and returns harmless values after it.
class StepParser {
 public:
  StepParser(std::string_view typed, const Scenario& scenario) : scenario_(scenario) {
    // Pasted text may have no-break spaces and typographic hyphens.
    const std::string plain = absl::StrReplaceAll(
        text(typed), {{"\u00a0", " "}, {"\u202f", " "}, {"\u2011", "-"}, {"\u2013", "-"}, {"\u2212", "-"}});
    const std::vector<std::string> spaced = absl::StrSplit(plain, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
    step_.text = absl::StrJoin(spaced, " ");
    const std::string separated = absl::StrReplaceAll(step_.text, {{",", " , "}});
    words_ = absl::StrSplit(separated, ' ', absl::SkipEmpty());
  }

  absl::StatusOr<Step> parse() {
    (void)accept("at");
    if (!peek().empty() && find_verb(peek()) != nullptr)
      fail("it has no time: begin it with one, as in \"20s " + step_.text + "\"");
    step_.at = duration("its time");
    read_verb();
    if (error_.empty()) read_operand();
    while (error_.empty() && next_ < words_.size()) read_clause();
    if (error_.empty()) check_clauses();
    if (!error_.empty()) return absl::InvalidArgumentError(error_);
    return step_;
  }

 private:
  [[nodiscard]] std::string peek() const { return next_ < words_.size() ? absl::AsciiStrToLower(words_[next_]) : ""; }
  bool accept(std::string_view word) {
    if (peek() != word) return false;
    ++next_;
    return true;
  }
  void fail(std::string why) {
    if (error_.empty()) error_ = std::move(why);
  }
  void fail_with_usage(const std::string& why) {
    fail(step_.verb == nullptr ? why + ". A step looks like \"20s crash SERVER for 30s\""
                               : absl::StrCat(why, ". Write: TIME ", usage(*step_.verb)));
  }
  std::string take(const char* what) {
    if (next_ < words_.size()) return words_[next_++];
    fail_with_usage(absl::StrCat(what, " is missing"));
    return "";
  }
  void require(const char* word) {
    if (!accept(word)) fail_with_usage(absl::StrCat("`", word, "` is missing"));
  }

  Time duration_of(std::string typed) {
    if (peek() == ",") fail(absl::StrCat("write a decimal point instead of the comma after ", typed));
    if (unit_named(peek()) != 0) typed += words_[next_++];
    const absl::StatusOr<Time> value = parse_duration(typed);
    if (!value.ok()) fail(std::string(value.status().message()));
    return value.value_or(0);
  }
  Time duration(const char* what) { return duration_of(take(what)); }
  Time positive_duration(const char* what) {
    const Time value = duration(what);
    if (value < millisecond || value > run_length_max) fail(absl::StrCat(what, " must be from 1ms to 24h"));
    return value;
  }

  std::uint32_t number(const char* what, std::uint32_t least, std::uint32_t most) {
    const std::string typed = take(what);
    std::uint32_t value = 0;
    if (absl::SimpleAtoi(typed, &value) && value >= least && value <= most) return value;
    fail(absl::StrCat(what, " is `", typed, "`, but must be from ", least, " to ", most));
    return least;
  }

  void read_verb() {
    const std::string typed = absl::StrReplaceAll(absl::AsciiStrToLower(take("the action")), {{"_", "-"}});
    step_.verb = find_verb(typed);
    if (step_.verb != nullptr) return;
    std::vector<std::string> known;
    for (const Verb& verb : verbs()) known.emplace_back(verb.name);
    const std::string nearest = typed == "kill" || typed == "fail" ? "crash"
                                : typed == "partition"             ? "cut"
                                                                   : nearest_word(typed, known);
    fail(absl::StrCat("there is no action `", typed, "`. Did you mean `", nearest, "`? `chasqui-sim steps` lists all"));
  }

  // A name may have spaces. If the next words form one, this joins them, and prefers the longest name.
  void join_name(std::string Server::* field) {
    for (std::size_t end = std::min(words_.size(), next_ + name_words_max); end > next_ + 1; --end) {
      const auto [first, last] = std::pair(words_.begin() + static_cast<std::ptrdiff_t>(next_),
                                           words_.begin() + static_cast<std::ptrdiff_t>(end));
      std::string name = absl::StrJoin(first, last, " ");
      if (scenario_.servers_in(field, name).empty()) continue;
      *first = std::move(name);
      words_.erase(first + 1, last);
      return;
    }
  }

  std::vector<std::uint32_t> named(std::string Server::* field, const char* kind) {
    join_name(field);
    const std::string name = take(absl::StrCat("the name of a ", kind).c_str());
    std::vector<std::uint32_t> found = scenario_.servers_in(field, name);
    if (!found.empty() || !error_.empty()) return found;
    const bool is_server = field == &Server::name;
    std::string nearest = nearest_word(name, scenario_.groups(field));
    if (is_server && !scenario_.servers_in(&Server::zone, name).empty()) nearest = "zone " + name;
    if (is_server && !scenario_.servers_in(&Server::region, name).empty()) nearest = "region " + name;
    fail(absl::StrCat("there is no ", kind, " `", name, "`. ",
                      nearest.empty() ? absl::StrCat("Give the servers a ", kind) : "Did you mean `" + nearest + "`?"));
    return found;
  }

  std::vector<std::uint32_t> some_servers() {
    join_name(&Server::name);
    const bool is_a_name = next_ < words_.size() && !scenario_.servers_in(&Server::name, words_[next_]).empty();
    if (is_a_name && peek() == "all") fail("`all` is also the name of a server: rename that server");
    if (!is_a_name && accept("zone")) return named(&Server::zone, "zone");
    if (!is_a_name && accept("region")) return named(&Server::region, "region");
    if (!is_a_name && (peek() == "for" || peek() == "by")) fail_with_usage("the server is missing");
    if (is_a_name || !accept("all")) return named(&Server::name, "server");
    std::vector<std::uint32_t> all(scenario_.servers.size());
    for (std::uint32_t i = 0; i < all.size(); ++i) all[i] = i;
    return all;
  }

  std::vector<std::uint32_t> servers() {
    std::vector<std::uint32_t> all;
    do {
      (void)accept("and");
      for (const std::uint32_t server : some_servers()) {
        if (std::ranges::count(all, server) == 0) all.push_back(server);
      }
    } while (error_.empty() && (accept(",") || peek() == "and"));
    return all;
  }

  std::vector<std::uint32_t> one_server() {
    std::vector<std::uint32_t> found = servers();
    if (found.size() > 1) fail_with_usage("it takes only one server there");
    return found;
  }

  void read_links(const char* preposition) {
    step_.servers = servers();
    require(preposition);
    step_.others = servers();
    for (const std::uint32_t server : step_.servers) {
      if (std::ranges::count(step_.others, server) == 0) continue;
      fail(absl::StrCat(scenario_.servers[server].name, " is on both sides: name other servers after `", preposition,
                        "`, or use `isolate`"));
    }
    if (step_.verb->kind != ItemKind::CutRanges && step_.servers.size() * step_.others.size() > single_links_max)
      fail(absl::StrCat("this action can affect at most ", single_links_max, " links: name fewer servers"));
  }

  void read_group() {
    step_.servers = servers();
    for (std::uint32_t server = 0; server < scenario_.servers.size(); ++server) {
      if (std::ranges::count(step_.servers, server) == 0) step_.others.push_back(server);
    }
    if (step_.others.empty()) fail("no server remains on the other side: name fewer servers");
  }

  void read_attack() {
    const std::string typed = absl::StrReplaceAll(take("the attack"), {{"-", "_"}});
    std::vector<std::string> known;
    for (const ItemKind kind : attacks()) known.emplace_back(word(kind));
    step_.number = static_cast<std::uint32_t>(std::ranges::find(known, typed) - known.begin());
    if (step_.number == known.size())
      fail(absl::StrCat("there is no attack `", typed, "`. Use one of: ", absl::StrJoin(known, ", ")));
  }

  void read_operand() {
    using enum Verb::Operand;
    const Verb::Operand operand = step_.verb->operand;
    if (operand == Shard || operand == ShardOn || operand == ShardMove)
      step_.number = number("the shard", 0, scenario_.shards - 1);
    switch (operand) {
      case None:
      case Shard: return;
      case Servers: step_.servers = servers(); return;
      case Group: return read_group();
      case Links: return read_links("from");
      case OneWay: return read_links("to");
      case People:
        step_.number = accept("all") ? scenario_.people : number("the number of people", 1, scenario_.people);
        if (!accept("people")) (void)accept("person");
        return;
      case ShardOn:
        require("on");
        step_.servers = one_server();
        return;
      case ShardMove:
        require("from");
        step_.others = one_server();
        require("to");
        step_.servers = one_server();
        return;
      case Cell: step_.number = number("the cell", 0, 1'000); return;
      case CellRegion:
        if (accept("region")) step_.servers = named(&Server::region, "region");
        step_.servers.resize(1);
        return;
      case Attack: return read_attack();
      case Period: step_.amount = duration("the period"); return;
    }
  }

  void read_amount() {
    std::string typed = take("the amount");
    const bool takes_factor = kind_with_factor(*step_.verb) != step_.verb->kind;
    if (takes_factor && typed.ends_with('x')) {
      if (!absl::SimpleAtoi(typed.substr(0, typed.size() - 1), &step_.factor) || step_.factor < 2 ||
          step_.factor > 1'000)
        fail(absl::StrCat("the factor is `", typed, "`, but must be from 2x to 1000x"));
      return;
    }
    const bool is_negative = step_.verb->kind == ItemKind::WallJump && typed.starts_with('-');
    if (is_negative || typed.starts_with('+')) typed.erase(0, 1);
    const Time amount = duration_of(typed);
    if (amount < millisecond || amount > step_.verb->amount_max)
      fail(absl::StrCat("the amount must be from 1 ms to ", duration_text(step_.verb->amount_max)));
    step_.amount = is_negative ? -amount : amount;
  }

  void read_expectation() {
    if (accept("refused")) {
      step_.expected = ItemOutcome::State::Refused;
    } else if (accept("impossible")) {
      step_.expected = ItemOutcome::State::Impossible;
    } else if (accept("unfinished")) {
      step_.expected = ItemOutcome::State::Unfinished;
    } else if (!accept("done")) {
      fail("after `expect`, write done, refused, impossible or unfinished");
    }
  }

  void read_clause() {
    const Verb& verb = *step_.verb;
    const bool repeats = verb.operand == Verb::Operand::Servers || verb.kind == ItemKind::LinkBreak;
    const std::string word = peek();
    if (std::ranges::count(clauses_, word) > 0) return fail(absl::StrCat("`", word, "` occurs twice"));
    clauses_.push_back(word);
    if (verb.length != Verb::Length::None && accept("for")) {
      step_.length = positive_duration("the duration");
    } else if (verb.amount_max != 0 && accept("by")) {
      read_amount();
    } else if (repeats && accept("every")) {
      step_.every = positive_duration("the interval");
    } else if (accept("expect")) {
      read_expectation();
    } else {
      const bool is_server = !scenario_.servers_in(&Server::name, words_[next_]).empty();
      fail_with_usage(
          absl::StrCat("`", words_[next_], "` is unexpected", is_server ? " (separate servers with commas)" : ""));
    }
  }

  void check_clauses() {
    const Verb& verb = *step_.verb;
    if (verb.amount_max != 0 && step_.amount == 0 && step_.factor == 0) fail_with_usage("`by` is missing");
    if (verb.kind == ItemKind::LinkBreak && step_.every != 0 && step_.every < 100 * millisecond)
      fail("the interval must be at least 100ms");
    if (verb.kind == ItemKind::Retention && step_.amount < second) fail("the period must be at least 1s");
    if (step_.at < scenario_.load_begins() || step_.at > run_length_max) {
      fail(absl::StrCat("its time must be from ", scenario_.load_begins() / second,
                        "s, when people begin to write, to 24h"));
    }
    for (const std::uint32_t server : step_.servers) {
      if (verb.kind == ItemKind::Join && !scenario_.servers[server].is_spare)
        fail(absl::StrCat(scenario_.servers[server].name, " is a member from the start: give it `spare = true`"));
    }
  }

  const Scenario& scenario_;
  std::vector<std::string> words_;
  std::size_t next_ = 0;
  std::vector<std::string> clauses_;
  Step step_;
  std::string error_;
};

bool damages_rows(const Step& step) {
  return step.verb->kind == ItemKind::Corrupt || step.verb->kind == ItemKind::Rot;
}

// Returns why the simulator cannot play both, or an empty string.
std::string conflict(const Step& earlier, const Step& step, const Scenario& scenario) {
  const ItemKind kind = step.verb->kind;
  if ((damages_rows(earlier) && damages_rows(step)) || (kind == ItemKind::StaleDisk && earlier.verb->kind == kind))
    return "the simulator can play only one such fault in a run";
  if (kind != earlier.verb->kind || earlier.at >= scenario.end_of(step) || step.at >= scenario.end_of(earlier))
    return "";
  if (step.verb->operand == Verb::Operand::People) {
    const std::uint32_t distance =
        (scenario.first_person_of(step) + scenario.people - scenario.first_person_of(earlier)) % scenario.people;
    const bool shares_person = distance < earlier.number || distance + step.number > scenario.people;
    return shares_person ? "some people would have both faults at once. Name fewer, or raise `people`" : "";
  }
  const bool shares_server = std::ranges::find_first_of(earlier.servers, step.servers) != earlier.servers.end();
  return kind == ItemKind::Degrade && earlier.factor == 0 && step.factor == 0 && shares_server
             ? "a server can have only one such delay at a time, beside factors such as `by 100x`"
             : "";
}

}  // namespace

absl::StatusOr<Time> parse_duration(std::string_view typed) {
  const std::string plain = absl::StrReplaceAll(absl::AsciiStrToLower(text(typed)), {{" ", ""}, {"\u00a0", ""}});
  const auto invalid = [&](const std::string& why) {
    return absl::InvalidArgumentError(absl::StrCat("`", text(typed), "` ", why));
  };
  constexpr char digits[] = "0123456789";
  Time total = 0;
  std::string_view rest = plain;
  do {
    const std::string_view whole = take_run(rest, digits, true);
    if (whole.empty()) return invalid("is not a duration: write one such as 500ms, 30s or 2m");
    const std::string_view fraction = take_run(rest, ".", true).size() == 1 ? take_run(rest, digits, true) : "";
    const std::string_view unit_name = take_run(rest, digits, false);
    const Time unit = unit_named(unit_name);
    if (unit_name.empty()) return invalid(absl::StrCat("has no unit: did you mean ", plain, "s?"));
    if (unit == 0) return invalid(absl::StrCat("has the unknown unit `", text(unit_name), "`: use ms, s, m, h or d"));
    Time count = 0;
    if (!absl::SimpleAtoi(text(whole), &count) || count > (typed_duration_max - total) / unit)
      return invalid("is longer than ten years");
    total += count * unit;
    Time place = unit;
    for (const char digit : fraction) total += (digit - '0') * (place /= 10);
  } while (!rest.empty());
  return total;
}

absl::StatusOr<Step> parse_step(std::string_view typed, const Scenario& scenario) {
  return StepParser(typed, scenario).parse();
}

absl::Status check_step(const Step& step, const Scenario& scenario) {
  const Time end = scenario.end();
  const Time step_end = scenario.end_of(step);
  if (step_end > run_length_max || end > run_length_max)
    return absl::InvalidArgumentError("the run would last longer than 24h: shorten the steps");
  if (step.at >= end || step_end > end || (step_end == end && step.verb->length == Verb::Length::None)) {
    return absl::InvalidArgumentError(absl::StrCat("it lasts until ", duration_text(std::max(step_end, step.at)),
                                                   ", but the run ends at ", duration_text(end),
                                                   ": raise or omit `duration`"));
  }
  if ((damages_rows(step) || step.verb->kind == ItemKind::StaleDisk) && step.servers.size() > 1)
    return absl::InvalidArgumentError("the simulator can play this fault on only one server");
  for (const Step* earlier = scenario.steps.data(); earlier != &step; ++earlier) {
    if (const std::string why = conflict(*earlier, step, scenario); !why.empty())
      return absl::InvalidArgumentError(absl::StrCat("it conflicts with \"", earlier->text, "\": ", why));
  }
  return absl::OkStatus();
}

}  // namespace chasqui::sim::scenario
