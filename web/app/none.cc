// A chasquid without the client for browsers: CHASQUI_WEB is off.
#include "net/http/web_files.h"

namespace chasqui {

std::span<const WebFile> embedded_web_files() {
  return {};
}

}  // namespace chasqui
