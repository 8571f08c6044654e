#include "sim/film/film.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/text.h"
#include "sim/history_file/json_fields.h"
#include "sim/plan/item_text.h"

namespace chasqui::sim {

extern const std::string_view film_html;  // written by CMake
extern const std::string_view film_css;
extern const std::string_view film_js;

namespace {

using RecordedMessage = scenario::Waits::Message;

constexpr std::size_t slowest_shown = 500;
constexpr std::size_t sample_shown = 1'000;
constexpr std::size_t servers_drawn_max = 30;  // With more, the page summarizes each zone.

template <class Entries, class Element>
std::string json_list(const Entries& entries, const Element& element) {
  const auto append = [&](std::string* out, const auto& entry) { *out += element(entry); };
  return absl::StrCat("[", absl::StrJoin(entries, ",", append), "]");
}

// Adds members whose values are JSON already.
std::string json_with(const JsonLine& line, const std::vector<std::pair<const char*, std::string>>& members) {
  std::string out = line.str();
  out.pop_back();
  for (const auto& [name, value] : members) absl::StrAppend(&out, ",\"", name, "\":", value);
  return out + "}";
}

std::string clock_text(Time at) {
  return absl::StrFormat("%4d.%03d s", at / second, at % second / millisecond);
}

}  // namespace

Caption caption_of(const Plan& plan, const Report& report) {
  Caption caption{absl::StrCat("Seed ", plan.seed),
                  absl::StrCat(plan.nodes, " nodes, ", plan.shards, " shards, ", plan.owners.size(), " devices"),
                  report.verdict.outcome == Outcome::Ok, report.verdict.text()};
  for (const Violation& violation : report.verdict.violations)
    caption.remarks.push_back(absl::StrCat("I", violation.number, ": ", violation.what));
  for (std::size_t i = 0; i < report.items.size(); ++i) {
    const Item& item = plan.items[i];
    const bool hits_servers =
        subject_is_node(item.kind) || item.kind == ItemKind::PowerCut || item.kind == ItemKind::NoQuorum;
    if (!is_fault(item.kind) || !hits_servers || report.items[i].state != ItemOutcome::State::Done) continue;
    const Time from = item.mark.empty() ? item.at : report.items[i].done_at;
    const std::string label =
        item.mark.empty() ? describe(item, plan) : absl::StrCat(word(item.kind), " at ", item.mark);
    caption.faults.push_back({label, from, std::min(from + item.length, Time{plan.seconds} * second)});
  }
  return caption;
}

Film::Film(Plan plan, scenario::Names names) : plan_(std::move(plan)), names_(std::move(names)) {}

void Film::watch(WorldOptions& options) {
  options.on_fact = [this, before = std::move(options.on_fact)](Time at, const Fact& fact) {
    if (before) before(at, fact);
    timeline_.see(at, fact);
    paths_.see(at, fact);
  };
}

void Film::finish(const Report& report) {
  end_ = report.simulated;
  if (!report.verdict.violations.empty()) violated_at_ = report.verdict.violations.front().at;
  timeline_.finish(report);
  paths_.finish(end_);
}

std::uint64_t Film::microseconds(Time at) const {
  return static_cast<std::uint64_t>(std::clamp<Time>(at, 0, end_ + second) / microsecond);
}

std::optional<std::size_t> Film::slowest(bool by_delivery) const {
  const scenario::Waits& waits = paths_.waits();
  const auto found = std::ranges::max_element(waits.messages(), {}, [&](const RecordedMessage& message) {
    return by_delivery ? waits.delivery(message) : waits.wait(message);
  });
  return found == waits.messages().end() ? std::nullopt : std::optional<std::size_t>(found - waits.messages().begin());
}

std::optional<std::size_t> Film::first_refused() const {
  const std::vector<RecordedMessage>& all = paths_.waits().messages();
  const auto found = std::ranges::find(all, RecordedMessage::State::Refused, &RecordedMessage::state);
  return found == all.end() ? std::nullopt : std::optional<std::size_t>(found - all.begin());
}

std::optional<std::size_t> Film::last_slow() const {
  const scenario::Waits& waits = paths_.waits();
  const auto found = std::ranges::max_element(waits.messages(), {}, [&](const RecordedMessage& message) {
    const Time took = std::max(waits.wait(message), waits.delivery(message));
    return took > scenario::noticeable_wait ? message.sent + took : 0;
  });
  return found == waits.messages().end() ? std::nullopt : std::optional<std::size_t>(found - waits.messages().begin());
}

std::string Film::story(std::size_t message) const {
  const RecordedMessage& sent = paths_.waits().messages()[message];
  std::string out = absl::StrCat(
      "A message of ", names_.device(sent.device), " in shard ", paths_.shard(message).value(),
      sent.state == RecordedMessage::State::Waiting ? " had no response after " : " had its response after ",
      duration_text(paths_.waits().wait(sent)), ".\n");
  for (const Period<std::string>& cause : paths_.causes(message))
    absl::StrAppend(&out, "  From ", duration_text(cause.from), ", it waited ", duration_text(cause.to - cause.from),
                    " for ", cause.value, ".\n");
  out += "Its path:\n";
  for (const MessagePaths::Hop& hop : paths_.hops(message)) {
    absl::StrAppend(&out, clock_text(hop.at), "  ", hop.from, hop.to == hop.from ? "" : " -> " + hop.to, ": ", hop.what,
                    hop.times > 1 ? absl::StrCat(" (", hop.times, " times)") : "", "\n");
  }
  return out;
}

// The slowest ones, and an even sample of all.
std::vector<std::size_t> Film::shown_messages() const {
  const scenario::Waits& waits = paths_.waits();
  std::vector<std::size_t> by_wait(waits.messages().size());
  std::iota(by_wait.begin(), by_wait.end(), 0);
  std::ranges::stable_sort(by_wait, std::greater(), [&](std::size_t i) {
    return std::max(waits.wait(waits.messages()[i]), waits.delivery(waits.messages()[i]));
  });
  std::set<std::size_t> shown(by_wait.begin(),
                              by_wait.begin() + static_cast<std::ptrdiff_t>(std::min(slowest_shown, by_wait.size())));
  for (std::size_t i = 0; i < by_wait.size(); i += (by_wait.size() + sample_shown - 1) / sample_shown) shown.insert(i);
  return {shown.begin(), shown.end()};
}

std::string Film::message_json(std::size_t message) const {
  const scenario::Waits& waits = paths_.waits();
  const RecordedMessage& sent = waits.messages()[message];
  constexpr const char* states[] = {"waiting", "accepted", "refused", "abandoned"};
  JsonLine line;
  line.text("sender", names_.device(sent.device))
      .text("text", utf8_prefix(paths_.text(message), 40))
      .number("shard", paths_.shard(message).value());
  line.text("state", states[static_cast<std::size_t>(sent.state)]).number("sent", microseconds(sent.sent));
  line.number("wait", microseconds(waits.wait(sent)))
      .number("delivery", microseconds(waits.delivery(sent)))
      .truth("isDelivered", waits.delivered(sent).has_value());
  const auto hop = [&](const MessagePaths::Hop& one) {
    return JsonLine()
        .number("at", microseconds(one.at))
        .text("from", one.from)
        .text("to", one.to)
        .text("what", one.what)
        .number("times", one.times)
        .str();
  };
  const auto cause = [&](const Period<std::string>& one) {
    return JsonLine()
        .text("what", one.value)
        .number("from", microseconds(one.from))
        .number("to", microseconds(one.to))
        .str();
  };
  return json_with(
      line, {{"hops", json_list(paths_.hops(message), hop)}, {"causes", json_list(paths_.causes(message), cause)}});
}

std::string Film::servers_json() const {
  const auto trouble = [&](const Period<Timeline::Trouble>& one) {
    return JsonLine()
        .text("what", one.value.text)
        .truth("stops", one.value.stops_it)
        .number("from", microseconds(one.from))
        .number("to", microseconds(one.to))
        .str();
  };
  return json_list(names_.servers(), [&](const scenario::Server& server) {
    const auto number = static_cast<std::size_t>(&server - names_.servers().data());
    return json_with(JsonLine().text("name", server.name).text("zone", server.zone).text("region", server.region),
                     {{"troubles", json_list(timeline_.troubles()[number], trouble)}});
  });
}

// By zone, the first server of a zone stands for all of them, and equal periods are counted.
std::string Film::links_json(bool by_zone) const {
  std::map<std::pair<std::string, std::string>, std::uint32_t> first_of_zone;
  std::vector<std::uint32_t> shown_as;
  for (const scenario::Server& server : names_.servers()) {
    const auto number = static_cast<std::uint32_t>(shown_as.size());
    shown_as.push_back(by_zone ? first_of_zone.try_emplace({server.region, server.zone}, number).first->second
                               : number);
  }
  std::map<std::tuple<std::uint32_t, std::uint32_t, bool, Time, Time>, std::uint64_t> counts;
  for (const auto& [link, periods] : timeline_.links()) {
    for (const Period<bool>& period : periods) {
      if (period.to > period.from)
        ++counts[{shown_as[link.first], shown_as[link.second], period.value, period.from, period.to}];
    }
  }
  return json_list(counts, [&](const auto& entry) {
    const auto& [sender, receiver, is_cut, from, to] = entry.first;
    JsonLine line;
    line.number("sender", sender)
        .number("receiver", receiver)
        .text("what", is_cut ? "cut" : "slow")
        .number("count", entry.second);
    return line.number("from", microseconds(from)).number("to", microseconds(to)).str();
  });
}

std::string Film::shards_json() const {
  const auto period = [&](JsonLine line, const auto& one) {
    return line.number("from", microseconds(one.from)).number("to", microseconds(one.to)).str();
  };
  const auto leader = [&](const Period<std::uint32_t>& one) {
    return period(JsonLine().number("server", one.value), one);
  };
  const auto replicas = [&](const Period<Timeline::Servers>& one) {
    return period(JsonLine().numbers("servers", {one.value.begin(), one.value.end()}), one);
  };
  return json_list(timeline_.all_replicas(), [&](const auto& shard) {
    const auto leaders = timeline_.leaders().find(shard.first);
    return json_with(
        JsonLine().number("number", shard.first.value()).truth("isMap", shard.first == map_shard_of({plan_.shards})),
        {{"replicas", json_list(shard.second, replicas)},
         {"leaders", leaders == timeline_.leaders().end() ? "[]" : json_list(leaders->second, leader)}});
  });
}

std::string Film::page(const Caption& caption) const {
  const bool by_zone = names_.servers().size() > servers_drawn_max;
  JsonLine head;
  head.text("title", caption.title)
      .text("summary", caption.summary)
      .truth("isOk", caption.is_ok)
      .text("verdict", caption.verdict);
  head.text("replay", caption.replay)
      .text("explanation", caption.explanation)
      .number("violatedAt", caption.explanation.empty() ? 0 : microseconds(violated_at_));
  head.number("end", microseconds(end_)).number("loadEnds", microseconds(Time{plan_.seconds} * second));
  head.number("sent", paths_.waits().messages().size()).truth("byZone", by_zone);
  const auto remark = [](const std::string& one) { return JsonLine().text("text", one).str(); };
  const auto fault = [&](const Caption::Fault& one) {
    return JsonLine()
        .text("label", one.label)
        .text("outcome", one.outcome)
        .number("from", microseconds(one.from))
        .number("to", microseconds(one.to))
        .str();
  };
  const std::string run =
      json_with(head, {{"remarks", json_list(caption.remarks, remark)},
                       {"faults", json_list(caption.faults, fault)},
                       {"servers", servers_json()},
                       {"links", links_json(by_zone)},
                       {"shards", shards_json()},
                       {"messages", json_list(shown_messages(), [this](std::size_t i) { return message_json(i); })}});
  // No name or text can end an element of the page.
  const std::string escaped = absl::StrReplaceAll(run, {{"<", "\\u003c"}});
  return absl::StrReplaceAll(text(film_html),
                             {{"%STYLE%", text(film_css)}, {"%SCRIPT%", text(film_js)}, {"%RUN%", escaped}});
}

}  // namespace chasqui::sim
