#include "runtime/media/s3/object_store.h"

#include <utility>

#include "runtime/base/running_digest.h"

namespace chasqui {

ObjectBytes object_of(std::string bytes) {
  const auto digest = [&bytes](const EVP_MD* kind) {
    RunningDigest running(kind);
    running.add(bytes);
    return running.end();
  };
  ObjectBytes object{bytes.size(), digest(EVP_sha256()), digest(EVP_md5()), nullptr};
  object.read = [all = std::move(bytes)](std::uint64_t offset, std::uint64_t count) {
    return all.substr(offset, count);
  };
  return object;
}

}  // namespace chasqui
