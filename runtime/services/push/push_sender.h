// Encrypts push messages and hands them to push services (RFC 8030), APNs or FCM. The core decides what to send and
// when to retry.
//
// It is thread-safe, and all cryptography runs on its own thread. Errors never contain an endpoint's path, which is a
// secret. push_response.h describes what they quote of a response.
#pragma once

#include <array>
#include <atomic>
#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "proto/api.pb.h"
#include "runtime/base/dependency_health.h"
#include "runtime/base/worker.h"
#include "runtime/outbound/http_sender.h"
#include "runtime/services/push/app_service.h"
#include "runtime/services/push/vapid.h"

namespace chasqui {

class PushSender {
 public:
  // Called once, on any thread, unless the process stops first.
  using Done = std::function<void(absl::StatusOr<api::ExternalResponse>)>;

  // `http` must outlive this object, and must be stopped before this object is destroyed. `contact` is the VAPID
  // subject; if it is empty, each subscription's origin is used. `origins` is http.public.
  PushSender(outbound::HttpSender& http, std::string contact, std::vector<std::string> origins,
             std::vector<PushApp> apps = {});

  // Records each app's outcomes in `health`, which outlives this object. Call it before the first push.
  void report_to(DependencyHealth& health) { health_ = &health; }

  // Responds with a new VAPID key.
  void generate_key(const Done& done);
  // Fails with INVALID_ARGUMENT if the subscription is unusable. It contacts nobody.
  void check(api::SetPushRequest subscription, const Done& done, bool is_for_guest = false);
  // Never fails: ExternalResponse.push describes every outcome. After a 413, it sends a shorter push at once.
  void send(api::ExternalRequest::Push push, const Done& done, bool is_for_guest = false);

  // Returns how often each outcome has occurred.
  [[nodiscard]] boost::json::object attempts() const;

 private:
  struct Attempt;

  void submit(const std::shared_ptr<Attempt>& attempt);
  [[nodiscard]] absl::StatusOr<outbound::Request> build_request(Attempt& attempt);
  void finish(const Attempt& attempt, const absl::StatusOr<outbound::Response>& sent);
  void respond(const Attempt& attempt, api::ExternalResponse response);

  void send_to_app(const std::shared_ptr<Attempt>& attempt);
  void on_app_response(const std::shared_ptr<Attempt>& attempt, const PushApp& app, const outbound::Response& sent);
  void fail_for_app(const Attempt& attempt, const PushApp* app, const absl::Status& why);
  void record(const PushApp* app, const absl::Status& outcome);

  outbound::HttpSender& http_;
  const std::string contact_;
  const std::vector<std::string> origins_;
  const std::vector<PushApp> apps_;
  DependencyHealth* health_ = nullptr;
  std::array<std::atomic<std::uint64_t>, api::PushResult::Outcome_ARRAYSIZE> attempts_{};
  outbound::VapidTokens tokens_;  // Used only by the worker.
  Worker worker_;                 // Declared last, so that it stops before the other members are destroyed.
};

}  // namespace chasqui
