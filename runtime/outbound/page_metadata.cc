#include "runtime/outbound/page_metadata.h"

#include <libxml/HTMLparser.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <map>
#include <memory>
#include <mutex>
#include <span>

#include "absl/strings/ascii.h"
#include "core/gateway/link_preview.h"
#include "runtime/outbound/page_text.h"
#include "runtime/outbound/url.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kCharsetScanBytes = 16 * 1024;
constexpr int kElementDepthMax = 256;
constexpr std::chrono::milliseconds kScanCpuTimeMax{250};

// The names of <meta> tags, best first.
constexpr std::array kTitleTags{"og:title", "twitter:title"};
constexpr std::array kDescriptionTags{"og:description", "twitter:description", "description"};
constexpr std::array kImageTags{"og:image", "og:image:secure_url", "og:image:url", "twitter:image",
                                "twitter:image:src"};

// The first non-empty value of each tag.
struct PageTags {
  std::map<std::string, std::string> meta;
  std::string title;
  std::string base;
  std::string charset;
};

std::chrono::nanoseconds thread_cpu_time() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

std::string_view xml_text(const xmlChar* value) {
  return value != nullptr ? reinterpret_cast<const char*>(value) : "";
}

std::string html_attribute(const xmlChar** attributes, std::string_view name) {
  for (; attributes != nullptr && attributes[0] != nullptr; attributes += 2) {
    if (xml_text(attributes[0]) == name) return std::string(xml_text(attributes[1]));
  }
  return "";
}

// Collects PageTags from the events of libxml2's streaming parser.
class TagScanner {
 public:
  static PageTags scan(std::string_view utf8) {
    static std::once_flag initialized;
    std::call_once(initialized, xmlInitParser);
    const std::unique_ptr<htmlParserCtxt, decltype(&htmlFreeParserCtxt)> parser(htmlNewParserCtxt(),
                                                                                htmlFreeParserCtxt);
    if (!parser) return {};
    TagScanner scanner;
    scanner.input_ = utf8;
    parser->_private = &scanner;
    *parser->sax = {};
    parser->sax->startElement = [](void* context, const xmlChar* name, const xmlChar** attributes) {
      of(context).start_element(xml_text(name), attributes);
    };
    parser->sax->endElement = [](void* context, const xmlChar* name) { of(context).end_element(xml_text(name)); };
    parser->sax->characters = [](void* context, const xmlChar* data, int size) {
      if (of(context).is_in_title_) of(context).tags_.title.append(data, data + size);
    };
    constexpr int options =
        HTML_PARSE_RECOVER | HTML_PARSE_NONET | HTML_PARSE_IGNORE_ENC | HTML_PARSE_NOERROR | HTML_PARSE_NOWARNING;
    xmlFreeDoc(htmlCtxtReadIO(parser.get(), read, nullptr, &scanner, nullptr, "UTF-8", options));
    return std::move(scanner.tags_);
  }

 private:
  static TagScanner& of(void* parser) {
    return *static_cast<TagScanner*>(static_cast<htmlParserCtxt*>(parser)->_private);
  }

  // libxml2 reads a few kilobytes at a time, so ending the input interrupts it even within a tag. That matters because
  // it takes quadratic time in the number of a tag's attributes.
  static int read(void* self, char* buffer, int size) {
    auto& scanner = *static_cast<TagScanner*>(self);
    if (scanner.depth_ > kElementDepthMax || thread_cpu_time() > scanner.cpu_deadline_) scanner.input_ = "";
    const std::size_t copied = scanner.input_.copy(buffer, static_cast<std::size_t>(size));
    scanner.input_.remove_prefix(copied);
    return static_cast<int>(copied);
  }

  void start_element(std::string_view name, const xmlChar** attributes) {
    ++depth_;
    if (name == "svg") ++svg_depth_;
    if (name == "title") is_in_title_ = svg_depth_ == 0 && tags_.title.empty();
    if (name == "base" && tags_.base.empty()) tags_.base = html_attribute(attributes, "href");
    if (name == "meta") add_meta(attributes);
  }

  void end_element(std::string_view name) {
    --depth_;
    if (name == "svg") --svg_depth_;
    if (name == "title") is_in_title_ = false;
  }

  void add_meta(const xmlChar** attributes) {
    const auto keyword = [&](std::string_view name) { return absl::AsciiStrToLower(html_attribute(attributes, name)); };
    const std::string content = html_attribute(attributes, "content");
    if (tags_.charset.empty()) {
      tags_.charset = keyword("http-equiv") == "content-type" ? charset_of_content_type(content)
                                                              : charset_of_label(keyword("charset"));
    }
    if (content.empty()) return;
    for (const char* attribute : {"property", "name"}) tags_.meta.try_emplace(keyword(attribute), content);
  }

  std::string_view input_;
  std::chrono::nanoseconds cpu_deadline_ = thread_cpu_time() + kScanCpuTimeMax;
  PageTags tags_;
  int depth_ = 0;
  int svg_depth_ = 0;  // The <title> of an icon does not describe the page.
  bool is_in_title_ = false;
};

std::string declared_charset(std::string_view bytes, std::string_view content_type) {
  std::string charset = charset_of_content_type(content_type);
  if (!charset.empty()) return charset;
  charset = TagScanner::scan(decode_page(bytes.substr(0, kCharsetScanBytes), "windows-1252")).charset;
  return charset.starts_with("UTF-16") ? "UTF-8" : charset;  // A tag that is readable as ASCII is not in UTF-16.
}

// Returns the first non-empty result of `convert` for the named tags.
std::string best_meta(const PageTags& tags, std::span<const char* const> names, const auto& convert) {
  for (const char* name : names) {
    const auto found = tags.meta.find(name);
    if (found == tags.meta.end()) continue;
    if (std::string value = convert(found->second); !value.empty()) return value;
  }
  return "";
}

}  // namespace

PageMetadata read_page_metadata(std::string_view bytes, std::string_view content_type, const std::string& url) {
  const PageTags tags = TagScanner::scan(decode_page(bytes, declared_charset(bytes, content_type)));
  const std::string base = resolve_link(tags.base, url).value_or(url);
  const auto as_title = [](std::string_view value) { return single_line(value, gateway::link_title_bytes_max); };
  const auto as_description = [](std::string_view value) {
    return single_line(value, gateway::link_description_bytes_max);
  };
  const auto as_url = [&base](std::string_view value) { return resolve_link(value, base).value_or(""); };
  PageMetadata page{best_meta(tags, kTitleTags, as_title), best_meta(tags, kDescriptionTags, as_description),
                    best_meta(tags, kImageTags, as_url)};
  if (page.title.empty()) page.title = as_title(tags.title);
  return page;
}

}  // namespace chasqui::outbound
