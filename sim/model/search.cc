#include "sim/model/search.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace chasqui::sim {
namespace {

bool shows_term(const client::SearchTerm& term, const client::Payload& payload, const client::Files& files) {
  std::vector<std::string> texts{
      payload.text(),           payload.files().caption(), payload.poll().question(), payload.location().name(),
      payload.contact().name(), payload.contact().phone()};
  texts.insert(texts.end(), payload.poll().options().begin(), payload.poll().options().end());
  for (const client::Attachment& file : files.attachments()) texts.push_back(file.name());
  if (absl::StrContains(payload.text(), payload.link_preview().url()))
    texts.insert(texts.end(), {payload.link_preview().title(), payload.link_preview().description()});
  const auto has_text = [&](const std::string& text) {
    return absl::StrContains(absl::AsciiStrToLower(text), absl::AsciiStrToLower(term.text()));
  };
  const auto is_named = [&](std::uint64_t user) { return std::ranges::count(payload.mentions(), user) > 0; };
  return std::ranges::any_of(texts, has_text) || std::ranges::any_of(term.users(), is_named);
}

bool looks_like_a_link(const std::string& text) {
  const auto is_letter = [&](std::size_t at) { return absl::ascii_isalpha(static_cast<unsigned char>(text[at])); };
  for (std::size_t dot = 1; dot + 2 < text.size(); ++dot) {
    const bool follows_word = text[dot - 1] != '.' && !absl::ascii_isspace(static_cast<unsigned char>(text[dot - 1]));
    if (text[dot] == '.' && follows_word && is_letter(dot + 1) && is_letter(dot + 2)) return true;
  }
  return absl::StrContains(text, "://");
}

}  // namespace

std::string searchable_part(client::Payload payload) {
  const auto both_padding = [](char a, char b) { return a == 'x' && b == 'x'; };
  if (payload.has_text()) {
    std::string& text = *payload.mutable_text();
    text.erase(std::ranges::unique(text, both_padding).begin(), text.end());
  }
  if (payload.has_sealed() || payload.has_change()) return {};
  payload.clear_nonce();
  payload.DiscardUnknownFields();
  return payload.SerializeAsString();
}

bool is_search_match(const client::Search& search, UserId reader, const Model::Event& event,
                     const client::Payload& original, const client::Payload& current) {
  if (search.sender() != 0 && UserId(search.sender()) != event.sender) return false;
  if (event.time.ms < search.since_ms() || (search.until_ms() != 0 && event.time.ms >= search.until_ms())) return false;
  const bool is_message = event.about_kind <= client::About::REPLY;
  if (search.has_about())
    return !is_message && search.about().from() <= event.about.value() && event.about.value() <= search.about().to();
  if (search.has() == client::Search::CALLS) {
    return is_message ? original.has_call()
                      : event.about_kind == client::About::CALL_ANSWER || event.about_kind == client::About::CALL_END;
  }
  if (!is_message || (!original.has_text() && !original.has_files() && !original.has_poll() &&
                      !original.has_location() && !original.has_contact()))
    return false;
  const client::Files& files = current.has_text() ? original.files() : current.files();
  const auto media = std::ranges::count_if(files.attachments(), [](const client::Attachment& file) {
    return file.type().starts_with("image/") || file.type().starts_with("video/");
  });
  const bool names_reader = event.mentions_everyone || event.replied_user == reader ||
                            std::ranges::count(original.mentions(), reader.value()) > 0;
  if ((search.has() == client::Search::MEDIA && media == 0) ||
      (search.has() == client::Search::FILES && media == files.attachments_size()) ||
      (search.has() == client::Search::LINKS && !looks_like_a_link(current.text() + current.files().caption())) ||
      (search.has() == client::Search::MENTIONS && (!names_reader || event.sender == reader)))
    return false;
  return std::ranges::all_of(search.terms(), [&](const auto& term) { return shows_term(term, current, files); });
}

}  // namespace chasqui::sim
