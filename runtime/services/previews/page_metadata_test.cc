// Reads ordinary, sloppy and hostile pages.
#include "runtime/services/previews/page_metadata.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <map>

#include "absl/strings/str_cat.h"

namespace chasqui::outbound::page_metadata_test {

using ::testing::FieldsAre;

PageMetadata read_page(const std::string& html, const char* content_type = "text/html") {
  return read_page_metadata(html, content_type, "https://site.invalid/dir/page?q");
}

std::string meta(const char* name, const std::string& content) {
  return absl::StrCat("<meta property=\"", name, "\" content=\"", content, "\">");
}

std::string repeat(const std::string& unit, int count) {
  std::string result;
  for (int i = 0; i < count; ++i) result += unit;
  return result;
}

TEST(PageMetadata, open_graph_precedes_twitter_which_precedes_plain_html) {
  EXPECT_THAT(read_page(""), FieldsAre("", "", ""));
  std::string html = "<!doctype html><TITLE>Plain</TITLE><META content=plain NAME=Description><meta name content>";
  EXPECT_THAT(read_page(html + meta("og:title", " ")), FieldsAre("Plain", "plain", ""));
  html += meta("twitter:title", "Card") + meta("twitter:description", "card") + meta("twitter:image", "/card");
  EXPECT_THAT(read_page(html), FieldsAre("Card", "card", "https://site.invalid/card"));
  html += "<body><main>" + meta("og:title", "Graph") + meta("og:description", "graph") + meta("og:image", "/graph");
  EXPECT_THAT(read_page(html + meta("og:title", "Second")), FieldsAre("Graph", "graph", "https://site.invalid/graph"));
}

TEST(PageMetadata, comments_scripts_and_icons_are_not_metadata) {
  const std::string wrong = meta("og:title", "Wrong");
  EXPECT_EQ(read_page(absl::StrCat("<!--", wrong, "--><script>'</head>", wrong,
                                   "'</script><svg><title>Icon</title></svg><title>Right</title><title>Second</title>"))
                .title,
            "Right");
}

TEST(PageMetadata, entities_are_decoded_once_and_the_text_becomes_one_line) {
  const std::string input = "\n a &amp;lt; &eacute;&apos;&#x1F600;&#151;&nbsp;\t&lt;b&gt;&#x202E;\x1b Q&A 1 < 2 ";
  EXPECT_EQ(read_page("<title>" + input + "</title>").title, "a &lt; é'😀— <b> Q&A 1 < 2");
  EXPECT_EQ(read_page(meta("og:title", input)).title, "a &lt; é'😀— <b> Q&A 1 < 2");
}

TEST(PageMetadata, the_references_of_html5_are_decoded) {
  for (const auto& [input, decoded] : std::map<std::string, std::string>{
           {"50&percnt; &check; &AMP;", "50% ✓ &"},
           {"&fjlig;&Afr;&zwnj;&CounterClockwiseContourIntegral;", "fj\U0001D504\u200C\u2233"},
           {"&copy 2026 &amp;percnt; &percnt &unknown; &; &", "© 2026 &percnt; &percnt &unknown; &; &"},
           {"&#65&#X42;&#0;&#xD800;&#x110000;&#99999999999;&#;&#x;&#", "AB\uFFFD\uFFFD\uFFFD\uFFFD&#;&#x;&#"}}) {
    EXPECT_EQ(read_page("<title>" + input + "</title>").title, decoded);
    EXPECT_EQ(read_page(meta("og:title", input)).title, decoded);
  }
  EXPECT_EQ(read_page("<title>&notin; &notit; &copy=1</title>").title, "∉ ¬it; ©=1");
  EXPECT_EQ(read_page(meta("og:image", "/a?b&copy=1&region=2")).image_url, "https://site.invalid/a?b&copy=1&region=2");
}

TEST(PageMetadata, a_title_is_text_even_if_it_looks_like_markup) {
  for (const std::string title : {"Vec<T> in std::vec", "<script> and <!-- comments", "a </titles> </b>"})
    EXPECT_THAT(read_page("<title>" + title + "</TITLE >" + meta("description", "Text")), FieldsAre(title, "Text", ""));
}

TEST(PageMetadata, unusual_markup_does_not_hide_the_title) {
  for (const std::string before :
       {"<?xml version='1.0'?>", "<!-->", "<!--->", "<!-- > <title>Wrong</title> --!>", "<script src='a'/>", "<svg/>",
        "</svg><svg><svg></svg><title>Icon</title></svg>", "<a b='><title>' =c d=e/ f>", "1 < 2 <> </>",
        "<textarea><title>Wrong</title></textarea>"})
    EXPECT_EQ(read_page(before + "<title>Right</title>").title, "Right") << before;
}

TEST(PageMetadata, long_text_is_shortened_between_characters) {
  EXPECT_EQ(read_page(meta("og:title", repeat("😀", 64))).title, repeat("😀", 64));
  EXPECT_EQ(read_page(meta("og:title", repeat("😀", 65))).title, repeat("😀", 63) + "…");
  EXPECT_EQ(read_page(meta("description", repeat("ñ", 5000))).description, repeat("ñ", 254) + "…");
}

TEST(PageMetadata, the_charset_comes_from_the_byte_order_mark_the_header_or_a_tag) {
  EXPECT_EQ(read_page("\xEF\xBB\xBF<title>ñ</title>", "text/html; charset=koi8-r").title, "ñ");
  std::string utf16 = "\xFF\xFE";
  for (const char c : std::string("<title>\xF1</title>")) utf16 += {c, '\0'};
  EXPECT_EQ(read_page(utf16).title, "ñ");
  EXPECT_EQ(read_page("<meta charset=koi8-r><title>\xF1\x80</title>", "text/html; Charset=\"latin1\"; a=b").title,
            "ñ€");
  EXPECT_EQ(read_page("<title>\x93\xFA\x96\x7B</title><meta charset=Shift_JIS>").title, "日本");
  EXPECT_EQ(
      read_page("<meta http-equiv=Content-Type content='text/html;charset=windows-1251'><title>\xDF</title>").title,
      "Я");
  EXPECT_EQ(read_page("<meta charset=utf-16><title>ñ</title>").title, "ñ");
}

TEST(PageMetadata, a_missing_or_wrong_charset_still_gives_valid_utf8) {
  EXPECT_EQ(read_page("<title>ñ</title>\xC3", "text/html; charset=unknown").title, "ñ");
  EXPECT_EQ(read_page("<title>\xF1</title>").title, "ñ");
  EXPECT_EQ(read_page("<title>\xF1</title>", "text/html; charset=utf-8").title, "\uFFFD");
}

TEST(PageMetadata, the_image_url_becomes_absolute_ascii) {
  const auto image = [](const char* link, const char* prefix = "") {
    return read_page(prefix + meta("og:image", link)).image_url;
  };
  EXPECT_EQ(image(" A.png?x=1&amp;y=2&z=3#part "), "https://site.invalid/dir/A.png?x=1&y=2&z=3");
  EXPECT_EQ(image("../ñ b.png"), "https://site.invalid/%C3%B1%20b.png");
  EXPECT_EQ(image("//bücher.invalid/a"), "https://xn--bcher-kva.invalid/a");
  EXPECT_EQ(image("HTTP://other.invalid:80/a"), "http://other.invalid/a");
  EXPECT_EQ(image("a", "<base href=/assets/>"), "https://site.invalid/assets/a");
  for (const char* link :
       {"#", "data:image/png;base64,AAAA", "javascript:f()", "file:///a", "https://a:b@site.invalid/"})
    EXPECT_EQ(image(link), "") << link;
}

TEST(PageMetadata, tags_are_found_after_a_long_script_and_deep_nesting) {
  const std::string before = "<script>" + repeat("ñ<", 300'000) + "</script>" + repeat("<div>", 1000);
  EXPECT_THAT(read_page(before + "<title>ñ</title>" + meta("description", "Text")), FieldsAre("ñ", "Text", ""));
}

TEST(PageMetadata, a_page_that_is_cut_inside_a_tag_gives_no_part_of_that_tag) {
  const std::string tag = "<!-- a --></x><meta name = description content='Text' />";
  for (std::size_t size = 0; size < tag.size(); ++size)
    EXPECT_THAT(read_page("<title>Found</title>" + tag.substr(0, size)), FieldsAre("Found", "", "")) << size;
  EXPECT_EQ(read_page(tag).description, "Text");
}

// Returns the CPU time for each kind of page. At scale 16, the pages have up to 1 MB.
std::vector<std::clock_t> hostile_page_costs(int scale) {
  std::string attributes = "<p";
  for (int i = 0; i < 8'750 * scale; ++i) absl::StrAppend(&attributes, " a", i);
  std::vector<std::clock_t> costs;
  for (const std::string& body :
       {attributes, repeat("<b>", 9'375 * scale) + repeat("</i>", 9'375 * scale), repeat("<&", 31'250 * scale),
        "<!--" + repeat("->", 31'250 * scale), "<script>" + repeat("</scrip", 9'375 * scale),
        meta("a", repeat("&a", 6'250 * scale))}) {
    const std::clock_t start = std::clock();
    EXPECT_EQ(read_page("<title>Found</title>" + body).title, "Found");
    costs.push_back(std::clock() - start);
  }
  return costs;
}

// A linear cost grows 16 times, and a quadratic one 256 times, on a machine of any speed.
TEST(PageMetadata, hostile_pages_take_bounded_cpu_time) {
  const std::vector<std::clock_t> small = hostile_page_costs(1);
  const std::vector<std::clock_t> large = hostile_page_costs(16);
  for (std::size_t i = 0; i < small.size(); ++i) EXPECT_LT(large[i], (80 * small[i]) + (CLOCKS_PER_SEC / 2)) << i;
}

}  // namespace chasqui::outbound::page_metadata_test
