#include "runtime/services/previews/link_previewer.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/gateway/profile_content.h"
#include "runtime/formats/encoding.h"
#include "runtime/outbound/url.h"
#include "runtime/services/previews/page_metadata.h"

namespace chasqui {
namespace {

constexpr std::size_t kPreviewsInProgressMax = 32;
constexpr std::size_t kPreviewDownloadBytesMax = 1024 * 1024;
constexpr int kPreviewRedirectsMax = 5;

bool is_html_page(const outbound::Response& response) {
  return response.content_type.empty() || absl::StartsWithIgnoreCase(response.content_type, "text/html") ||
         absl::StartsWithIgnoreCase(response.content_type, "application/xhtml+xml");
}

}  // namespace

absl::Status check_preview_user_agent(const std::string& user_agent) {
  if (!user_agent.empty() && std::ranges::all_of(user_agent, absl::ascii_isprint)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("link_previews.user_agent is ", outbound::quote_value(user_agent),
                                                 ": use one line of printable ASCII, such as \"ChasquiBot\""));
}

// One preview in progress. Its steps run one after another: first the page, and then the image.
struct LinkPreviewer::Fetch {
  outbound::Clock::time_point deadline;
  Done done;
  bool is_for_guest = false;
  api::LinkPreview preview;

  [[nodiscard]] bool has_page() const { return preview.has_title(); }
};

LinkPreviewer::LinkPreviewer(outbound::SenderConfig config, std::string user_agent, std::chrono::milliseconds timeout)
    : user_agent_(std::move(user_agent)),
      timeout_(timeout),
      http_(std::move(config)),
      worker_(1, kPreviewsInProgressMax) {}

void LinkPreviewer::fetch(const std::string& link, const Done& done, bool is_for_guest) {
  auto url = outbound::resolve_link(link);
  if (!url.ok()) return done(url.status());
  if (++in_progress_ > kPreviewsInProgressMax) {
    --in_progress_;
    return done(absl::ResourceExhaustedError(absl::StrCat("the server is already fetching ", kPreviewsInProgressMax,
                                                          " link previews: try again in a few seconds")));
  }
  const auto fetch = std::make_shared<Fetch>(Fetch{outbound::Clock::now() + timeout_, done, is_for_guest, {}});
  fetch->preview.set_url(std::string(absl::StripAsciiWhitespace(link)));
  download(fetch, *std::move(url), 0);
}

void LinkPreviewer::download(const std::shared_ptr<Fetch>& fetch, std::string url, int redirects) {
  // The guard permits plain HTTP only for exempt origins, but most sites serve the same page over HTTPS.
  if (url.starts_with("http:") && !http_.check_url(url, fetch->is_for_guest).ok())
    url = absl::StrCat("https", url.substr(url.find(':')));
  outbound::Request request;
  request.url = url;
  request.user_agent = user_agent_;
  request.headers = {
      {"Accept", fetch->has_page() ? "image/jpeg, image/png, image/webp" : "text/html, application/xhtml+xml"}};
  request.response_bytes_max = kPreviewDownloadBytesMax;
  request.timeout_ms = static_cast<std::uint32_t>(timeout_.count());
  request.deadline = fetch->deadline;
  request.is_for_guest = fetch->is_for_guest;
  request.lane = outbound::Lane::Interactive;
  request.accepts_gzip = true;
  http_.send(std::move(request), [this, fetch, url, redirects](absl::StatusOr<outbound::Response> response) {
    if (!response.ok()) return finish(*fetch);
    if (response->status / 100 == 3 && redirects < kPreviewRedirectsMax) {
      auto target = outbound::resolve_link(response->location, url);
      if (target.ok()) return download(fetch, *std::move(target), redirects + 1);
    }
    if (response->status != 200) return finish(*fetch);
    if (fetch->has_page()) {
      if (!response->is_truncated && gateway::is_picture(response->body))
        fetch->preview.set_image(absl::Base64Escape(response->body));
      return finish(*fetch);
    }
    if (!worker_.submit([this, fetch, url, page = *std::move(response)] { read_page(fetch, url, page); }))
      finish(*fetch);
  });
}

void LinkPreviewer::read_page(const std::shared_ptr<Fetch>& fetch, const std::string& url,
                              const outbound::Response& page) {
  // The grace period serves a page whose head arrived in time but whose end did not.
  const bool is_late = outbound::Clock::now() > fetch->deadline + std::chrono::seconds(1);
  if (is_late || !is_html_page(page)) return finish(*fetch);
  const outbound::PageMetadata metadata = outbound::read_page_metadata(page.body, page.content_type, url);
  if (metadata.title.empty()) return finish(*fetch);
  fetch->preview.set_title(metadata.title);
  if (!metadata.description.empty()) fetch->preview.set_description(metadata.description);
  if (metadata.image_url.empty()) return finish(*fetch);
  download(fetch, metadata.image_url, 0);
}

void LinkPreviewer::finish(Fetch& fetch) {
  --in_progress_;
  if (!fetch.has_page()) {
    return fetch.done(
        absl::NotFoundError("the link has no preview: it must lead to an HTML page with a title, on a public HTTPS "
                            "server or in link_previews.allow"));
  }
  api::ExternalResponse response;
  *response.mutable_link_preview() = std::move(fetch.preview);
  fetch.done(std::move(response));
}

}  // namespace chasqui
