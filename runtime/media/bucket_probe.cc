#include "runtime/media/bucket_probe.h"

#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/curl/client.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/config/object_config.h"
#include "runtime/media/direct_objects.h"
#include "runtime/media/s3/open_object_store.h"
#include "runtime/media/s3/s3_proxy.h"
#include "storage/format.h"

namespace chasqui {
namespace {

constexpr char probe_content[] = "Chasqui has written this object to test the bucket. You can delete it.\n";

std::string new_probe_name(const std::string& prefix) {
  return absl::StrCat(prefix, "check-", absl::BytesToHexString(storage::random_store_id()));
}

// `name` exists, and has probe_content.
absl::Status probe_direct_url(const Config& config, ObjectStore& store, const std::string& name) {
  const ClientAccess access{direct_address(config).value(), config.direct_url_rewrites_host};
  const std::string bucket = access.address.origin + access.address.path;
  const std::string subject = absl::StrCat("media.direct_url (", bucket, ")");
  CHASQUI_ASSIGN(proxy, choose_s3_proxy(config.object_store_proxy, access.address));
  curl::Client client;
  curl::Request request{.url = absl::StrCat(bucket, "/", name),
                        .proxy = proxy,
                        .trust = curl::TrustFiles{.ca_file = config.object_store_ca, .includes_system_directory = true},
                        .timeouts = {.connect = seconds(2), .total = seconds(5)}};
  const auto failure = [&](const curl::Result& result) {
    if (result.status == 0 || result.status >= 500) {
      return absl::UnavailableError(
          absl::StrCat(subject, " cannot be reached from this machine: ",
                       result.status == 0 ? result.reason : absl::StrCat("HTTP ", result.status)));
    }
    return absl::FailedPreconditionError(absl::StrCat(
        subject, " does not serve a signed ", request.method, " (HTTP ", result.status,
        "), so files pass through the nodes; check it and media.direct_url_rewrites_host, or leave it empty"));
  };

  const curl::Result anonymous = client.send(request);
  if (anonymous.status == 0) return failure(anonymous);
  if (anonymous.body == probe_content) {
    return absl::FailedPreconditionError(
        absl::StrCat(subject,
                     " serves attachments to anyone without a signature; turn off public access to the bucket, and on "
                     "Cloudflare R2 leave media.direct_url empty"));
  }
  request.url = store.signed_url({name, std::nullopt, DirectObjects::url_lasts_s}, access);
  if (const curl::Result read = client.send(request); read.body != probe_content) return failure(read);

  const ObjectBytes object = object_of(probe_content);
  request.url = store.signed_url({name, object.size_bytes, DirectObjects::url_lasts_s, object.md5}, access);
  request.method = "PUT";
  request.headers = {"Content-Type: application/octet-stream", "Content-MD5: " + absl::Base64Escape(object.md5)};
  request.body = std::string_view(probe_content);
  const curl::Result written = client.send(request);
  return written.status / 100 == 2 ? absl::OkStatus() : failure(written);
}

absl::Status probe_copy(ObjectStore& store, const std::string& prefix) {
  const std::string source = new_probe_name(prefix);
  const std::string target = new_probe_name(prefix);
  const ObjectBytes object = object_of(probe_content);
  CHASQUI_TRY(store.put(source, object));
  absl::Status status = store.copy(source, target, object.size_bytes);
  for (const std::string& name : {source, target}) status.Update(store.remove(name));
  return status;
}

}  // namespace

BucketProbe probe_bucket(const Config& config, ObjectStore& store, const std::string& prefix) {
  const std::string name = new_probe_name(prefix);
  BucketProbe probe;
  ObjectBytes like_a_client = object_of(probe_content);
  like_a_client.md5.clear();
  probe.store = store.put(name, like_a_client);
  if (absl::IsFailedPrecondition(probe.store)) {
    probe.store = store.put(name, object_of(probe_content));
    probe.needs_md5 = probe.store.ok();
  }
  if (!probe.store.ok()) return probe;
  const absl::StatusOr<std::string> read = store.get(name, 0, like_a_client.size_bytes);
  probe.store = read.status();
  if (absl::IsNotFound(probe.store) || (read.ok() && *read != probe_content))
    probe.store = absl::FailedPreconditionError("the object store does not return an object that it has just accepted");
  if (probe.store.ok() && config.direct_transfers && !config.direct_url.empty())
    probe.direct_url = probe_direct_url(config, store, name);
  probe.store.Update(store.remove(name));
  return probe;
}

absl::Status check_bucket(const Config& config) {
  CHASQUI_ASSIGN(store, open_object_store(config));
  if (!store) return absl::OkStatus();
  const std::string prefix = object_check_folder(config);
  CHASQUI_TRY(store->list(prefix, "").status());
  const BucketProbe probe = probe_bucket(config, *store, prefix);
  CHASQUI_TRY(probe.store);
  if (config.direct_transfers) CHASQUI_TRY(probe_copy(*store, prefix));
  if (!absl::IsUnavailable(probe.direct_url)) return probe.direct_url;
  logging::log(logging::Level::Warn,
               "the clients' address of the bucket was not checked: run chasqui doctor on a client",
               {{"reason", std_view(probe.direct_url.message())}});
  return absl::OkStatus();
}

}  // namespace chasqui
