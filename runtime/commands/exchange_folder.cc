#include "runtime/commands/exchange_folder.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "runtime/backup/object_operations.h"
#include "runtime/backup/writer.h"
#include "runtime/base/parallel.h"
#include "runtime/base/status_macros.h"
#include "storage/format.h"

namespace chasqui::restore {

void ExchangeFolder::complete(parallel::Settings& settings) const {
  constexpr std::size_t outboxes_bytes_max = 64 << 20;
  settings.nonce = storage::random_store_id();
  settings.outbox_bytes_max = std::min(backup::chunk_bytes, outboxes_bytes_max / settings.all.size());
  settings.put_now = std::bind_front(&ExchangeFolder::put_objects, this);
}

absl::Status ExchangeFolder::put_objects(const parallel::PutObjects& put) const {
  const backup::Repository folder = put.required.empty() ? folder_ : folder_.requiring(put.required);
  return for_each_in_parallel(put.objects.size(), backup::parallel_requests,
                              [&](std::size_t i) { return folder.put(put.objects[i].path, put.objects[i].content); });
}

absl::Status ExchangeFolder::perform(const parallel::Operation& operation, parallel::Result& result) const {
  if (const auto* put = std::get_if<parallel::PutObjects>(&operation)) return put_objects(*put);
  if (const auto* remove = std::get_if<parallel::RemoveObject>(&operation)) return folder_.remove(remove->path);
  if (const auto* list = std::get_if<parallel::ListObjects>(&operation)) {
    CHASQUI_ASSIGN(names, folder_.list(list->folder));
    result.names = std::move(names);
  } else if (const auto* get = std::get_if<parallel::GetObject>(&operation)) {
    CHASQUI_ASSIGN(content, folder_.get(get->path));
    result.content = std::move(content);
  } else if (const auto* pause = std::get_if<parallel::Pause>(&operation)) {
    std::this_thread::sleep_for(std::chrono::nanoseconds(pause->duration.ns));
  } else if (const auto* notice = std::get_if<parallel::ShowNotice>(&operation)) {
    job_.notice(notice->text);
  } else {
    return absl::UnimplementedError("the exchange cannot perform this operation");
  }
  return absl::OkStatus();
}

}  // namespace chasqui::restore
