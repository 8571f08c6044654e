#include "runtime/outbound/http_sender.h"

#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <pthread.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <mutex>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "net/curl/client.h"
#include "runtime/base/status_macros.h"
#include "runtime/outbound/address_guard.h"
#include "runtime/outbound/transfer.h"
#include "runtime/outbound/url.h"

namespace chasqui::outbound {
namespace {

constexpr char kGuestUrlRefusal[] = "a guest can use only a public HTTPS URL on port 443";

constexpr std::size_t kIdleConnectionsMax = 128;
constexpr std::size_t kSlowUrlsMax = 16'384;
constexpr int kWaitingPollMs = 50;  // For queue deadlines and the lookup of peers, which do not wake the thread.
constexpr int kIdlePollMs = 60'000;

absl::Status check_headers(const Request& request) {
  constexpr std::string_view line_ends("\r\n\0", 3);
  for (const auto& [name, value] : request.headers) {
    if ((name + value).find_first_of(line_ends) != std::string::npos) {
      return absl::InvalidArgumentError("a request header contains a line break or a NUL byte");
    }
  }
  return absl::OkStatus();
}

absl::Status overload_error(const std::string& origin) {
  return absl::ResourceExhaustedError(absl::StrCat(
      "the request to ", origin, " was not sent because too many requests are pending: check for slow endpoints"));
}

bool is_ca_file(const std::string& path) {
  const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(X509_STORE_new(), X509_STORE_free);
  const bool is_loaded = X509_STORE_load_file(store.get(), path.c_str()) == 1;
  ERR_clear_error();
  return is_loaded;
}

}  // namespace

absl::Status check_origins(const char* key, const std::vector<std::string>& origins) {
  for (const std::string& origin : origins) {
    if (const auto url = parse_url(origin); !url.ok() || url->has_path || origin.find('*') != std::string::npos) {
      return absl::InvalidArgumentError(absl::StrCat(
          key, " contains \"", origin,
          "\", which is not an origin: use a scheme, an exact host and a port, as in \"http://127.0.0.1:9000\""));
    }
  }
  return absl::OkStatus();
}

absl::Status check_sender_config(const SenderConfig& config) {
  CHASQUI_TRY(check_origins("outbound.allow", config.allowed_origins));
  if (!config.ca_file.empty() && !is_ca_file(config.ca_file)) {
    return absl::InvalidArgumentError(absl::StrCat("outbound.ca: cannot load certificates from ", config.ca_file,
                                                   ": check that it is a readable PEM file"));
  }
  if (!config.proxy.empty() && !is_proxy_url(config.proxy)) {  // The value can contain a password.
    return absl::InvalidArgumentError("outbound.proxy is not a URL: use the form http://HOST:PORT");
  }
  return absl::OkStatus();
}

class HttpSender::Impl {
 public:
  explicit Impl(SenderConfig config) : config_(std::move(config)) {
    for (const std::string& origin : config_.allowed_origins) {
      if (const auto url = parse_url(origin); url.ok()) allowed_.insert(url->origin);
    }
  }

  absl::StatusOr<Url> permitted_url(std::string_view input, bool is_trusted, bool is_for_guest) const {
    CHASQUI_ASSIGN(url, parse_url(input));
    // The guard alone is not enough, because a request could reuse a connection that has skipped it.
    if (is_for_guest && allowed_.contains(url.origin)) return absl::InvalidArgumentError(kGuestUrlRefusal);
    if (allowed_.contains(url.origin) || (is_trusted && (url.is_https || url.is_loopback))) return url;
    if (url.is_loopback || (url.ip && !is_allowed_address(*url.ip))) {
      return guard_error(url.origin, "is not a public address");
    }
    if (!url.is_https || !url.has_default_port) return guard_error(url.origin, "does not use HTTPS on port 443");
    return url;
  }

  void send(Request request, Callback done) {
    const auto url = permitted_url(request.url, request.is_trusted, request.is_for_guest);
    absl::Status status = url.ok() ? check_headers(request) : url.status();
    std::unique_lock lock(mutex_);
    if (is_stopped_) return;
    if (request.lane == Lane::Push && slow_urls_.contains(url_hash(request))) request.lane = Lane::SlowPush;
    SendQueue& queue = queue_for(request);
    if (status.ok())
      status = queue.has_room(url->origin, Clock::now()) ? ensure_started() : overload_error(url->origin);
    if (status.ok()) {
      queue.push(make_job(*url, std::move(request), std::move(done)));
      client_->wake();
      return;
    }
    ++inline_callbacks_;
    lock.unlock();
    done(status);
    lock.lock();
    --inline_callbacks_;
    callback_returned_.notify_all();
  }

  void set_cluster_hosts(std::vector<std::string> host_ports) {
    const std::lock_guard lock(mutex_);
    cluster_hosts_ = std::move(host_ports);
  }

  void stop() {
    std::call_once(stop_once_, [this] {
      std::unique_lock lock(mutex_);
      is_stopped_ = true;
      if (client_) client_->wake();
      callback_returned_.wait(lock, [this] { return inline_callbacks_ == 0; });
      lock.unlock();
      if (thread_.joinable()) thread_.join();
      client_.reset();
      for (SendQueue& queue : queues_) queue = SendQueue();
    });
  }

 private:
  SendQueue& queue_for(const Request& request) { return queues_.at(static_cast<std::size_t>(request.lane)); }

  static std::size_t url_hash(const Request& request) { return std::hash<std::string>()(request.url); }

  Job make_job(const Url& url, Request request, Callback done) const {
    const bool is_allowed = allowed_.contains(url.origin);
    Job job;
    job.origin = url.origin;
    job.start_deadline = std::min(request.deadline, Clock::now() + std::chrono::milliseconds(request.timeout_ms));
    job.uses_proxy = !config_.proxy.empty() && !is_allowed && !url.is_loopback;
    job.is_guarded = !is_allowed && !request.is_trusted && !job.uses_proxy;
    job.request = std::move(request);
    job.done = std::move(done);
    return job;
  }

  absl::Status ensure_started() {
    if (client_) return absl::OkStatus();
    client_ = curl::MultiClient::create(kIdleConnectionsMax);
    if (!client_) {
      return absl::UnavailableError("cannot initialize libcurl: check the server's memory and open file limit");
    }
    thread_ = std::thread([this] { run(); });
    return absl::OkStatus();
  }

  void run() {
    pthread_setname_np(pthread_self(), "outbound");
    for (std::unique_lock lock(mutex_); !is_stopped_; lock.lock()) {
      SendQueue::Due due;
      if (has_waiting_jobs()) {
        const bool is_guard_ready = cluster_.refresh(cluster_hosts_);
        for (SendQueue& queue : queues_) queue.pop_due(Clock::now(), is_guard_ready, due);
      }
      const int poll_ms = has_waiting_jobs() ? kWaitingPollMs : kIdlePollMs;
      lock.unlock();
      dispatch(std::move(due));
      if (!client_->advance()) client_->wait(milliseconds(poll_ms));  // A finished transfer makes room for a job.
    }
  }

  bool has_waiting_jobs() const { return !std::ranges::all_of(queues_, &SendQueue::empty); }

  void dispatch(SendQueue::Due due) {
    for (const Job& job : due.expired) job.done(overload_error(job.origin));
    for (Job& job : due.started) {
      const auto transfer = std::make_shared<Transfer>(std::move(job), cluster_);
      client_->start(transfer->request(config_),
                     [this, transfer](curl::Result result) { finish(*transfer, std::move(result)); });
    }
  }

  void finish(const Transfer& transfer, curl::Result outcome) {
    const Job& job = transfer.job();
    const bool has_timed_out = outcome.failure == curl::Failure::Timeout;
    auto result = transfer.response(std::move(outcome));
    const bool has_succeeded = result.ok() && result->status / 100 == 2 && !has_timed_out;
    {
      const std::lock_guard lock(mutex_);
      queue_for(job.request).finish(job, has_succeeded, Clock::now());
      if (!has_timed_out) {
        slow_urls_.erase(url_hash(job.request));
      } else if (job.request.lane == Lane::Push) {
        if (slow_urls_.size() >= kSlowUrlsMax) slow_urls_.clear();
        slow_urls_.insert(url_hash(job.request));
      }
    }
    job.done(std::move(result));
  }

  const SenderConfig config_;
  std::set<std::string> allowed_;
  std::once_flag stop_once_;

  std::mutex mutex_;  // Protects this group of members. It is never held during a callback.
  bool is_stopped_ = false;
  std::array<SendQueue, 4> queues_{SendQueue(kWebhookLimits), SendQueue(kInteractiveLimits), SendQueue(kPushLimits),
                                   SendQueue(kSlowPushLimits)};  // In the order of Lane.
  std::set<std::size_t> slow_urls_;  // Hashes of the push endpoints whose latest request timed out.
  std::vector<std::string> cluster_hosts_;
  unsigned inline_callbacks_ = 0;  // Callbacks that are running inside send().
  std::condition_variable callback_returned_;
  std::thread thread_;

  // While the thread runs, other threads use these only for wake().
  ClusterAddresses cluster_;
  std::unique_ptr<curl::MultiClient> client_;
};

HttpSender::HttpSender(SenderConfig config) : impl_(std::make_unique<Impl>(std::move(config))) {}

HttpSender::~HttpSender() {
  stop();
}

absl::Status HttpSender::check_url(std::string_view url, bool is_for_guest) const {
  const absl::Status status = impl_->permitted_url(url, /*is_trusted=*/false, is_for_guest).status();
  return status.ok() || !is_for_guest ? status : absl::InvalidArgumentError(kGuestUrlRefusal);
}

void HttpSender::send(Request request, Callback done) {
  impl_->send(std::move(request), std::move(done));
}

void HttpSender::set_cluster_hosts(std::vector<std::string> host_ports) {
  impl_->set_cluster_hosts(std::move(host_ports));
}

void HttpSender::stop() {
  impl_->stop();
}

}  // namespace chasqui::outbound
