// profile: the name and the picture that somebody shows. One's own are set first, if that is asked for.
#include <boost/json.hpp>
#include <chrono>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/args/typed_words.h"
#include "cli/commands/ask_once.h"
#include "cli/commands/commands.h"
#include "cli/commands/file_command.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/home/file.h"
#include "cli/ipc/channel.h"
#include "cli/media/outgoing_file.h"
#include "cli/media/small_picture.h"
#include "cli/terminal/terminal_pictures.h"
#include "core/base/bounds.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr SmallSize own_picture_sizes[] = {{256, 80}, {256, 60}, {256, 40}, {192, 50}, {128, 50}};
constexpr auto own_picture_time = std::chrono::seconds(10);  // somebody waits for it, and for nothing else

// Without the program that makes pictures small it goes as it is, if it has room.
absl::StatusOr<std::string> picture_to_show(const std::string& path) {
  const auto failed = [&path](const absl::Status& why) {
    return absl::Status(why.code(), absl::StrCat(printable(path, " "), ": ", why.message()));
  };
  const absl::StatusOr<OutgoingFile> file = OutgoingFile::open(path, true);
  if (!file.ok()) return file.status();
  const absl::StatusOr<PictureMeasures> measures = measures_of(file->descriptor(), own_picture_time);
  if (measures.ok()) {
    absl::StatusOr<std::string> small =
        small_picture(file->descriptor(), own_picture_sizes, bounds::picture_bytes_max, own_picture_time);
    if (!small.ok()) return failed(small.status());
    if (small->empty())
      return failed(
          absl::ResourceExhaustedError("the image cannot be scaled down to the size limit: choose another image"));
    return small;
  }
  if (!absl::IsUnimplemented(measures.status())) return failed(measures.status());
  const absl::StatusOr<OutgoingFile> cleaned = OutgoingFile::open(path, false);
  if (!cleaned.ok()) return cleaned.status();
  if (cleaned->size_bytes() > bounds::picture_bytes_max) {
    return absl::FailedPreconditionError(absl::StrCat(printable(path, " "), " is larger than ",
                                                      bounds::picture_bytes_max / 1'024,
                                                      " KiB and cannot be scaled down: ", measures.status().message(),
                                                      " (scaling requires the Debian package libvips-tools)"));
  }
  std::string bytes(cleaned->size_bytes(), '\0');
  const absl::StatusOr<std::size_t> got = cleaned->read(0, bytes.data(), bytes.size());
  if (!got.ok()) return got.status();
  bytes.resize(*got);
  return bytes;
}

absl::StatusOr<json::object> profile_request(const Options& options, bool with_picture) {
  const ProfileOptions& wanted = options.profile;
  json::object body{{"who", options.who}, {"with_picture", with_picture}};
  if (wanted.name) {
    if (!is_utf8(*wanted.name))
      return absl::InvalidArgumentError("the name is not UTF-8, so nothing was changed: convert it to UTF-8");
    body["name"] = composed(tidy_name(*wanted.name));
  }
  if (wanted.no_picture) body["picture"] = "";
  if (!wanted.picture.empty()) {
    const absl::StatusOr<std::string> picture = picture_to_show(wanted.picture);
    if (!picture.ok()) return picture.status();
    body["picture"] = absl::Base64Escape(*picture);
  }
  return json::object{{"profile", std::move(body)}};
}

const char* end_of_name(std::string_view picture) {
  return picture.starts_with("RIFF") ? ".webp" : picture.starts_with("\x89PNG") ? ".png" : ".jpg";
}

void print_profile(const json::object& profile, TerminalPictures& pictures, const std::string& picture) {
  const std::string name = string_at(profile, "name");
  const bool has_picture = profile.contains("picture");
  const char* more = has_picture ? ", with a picture" : name.empty() ? " shows neither name nor picture" : "";
  std::printf("%s%s%s%s\n", introduced(name, string_at(profile, "user")).c_str(),
              flag_at(profile, "is_bot") ? " [bot]" : "", flag_at(profile, "is_suspended") ? " [suspended]" : "", more);
  if (profile.contains("nickname"))
    std::printf("Your nickname for them: %s\n", printable(string_at(profile, "nickname"), " ").c_str());
  std::fputs(pictures.show_picture(picture).bytes.c_str(), stdout);
}

absl::Status show_profile(const Options& options) {
  TerminalPictures pictures = TerminalPictures::choose(options.json ? "never" : options.color);
  absl::StatusOr<json::object> request = profile_request(options, !options.out.empty() || pictures.can_show());
  if (!request.ok()) return request.status();
  absl::StatusOr<json::object> profile = ask_for(options, *std::move(request), "profile");
  if (!profile.ok()) return profile.status();
  std::string picture;
  const bool is_base64 = absl::Base64Unescape(string_at(*profile, "picture_bytes"), &picture);
  if (!is_base64)
    return absl::InternalError(
        "the chasqui process using this client data directory returned an invalid picture: close it and try again");
  profile->erase("picture_bytes");
  if (!options.out.empty()) {
    const std::string user = string_at(*profile, "user");
    if (picture.empty())
      return absl::NotFoundError(absl::StrCat(printable(user, " "), " has no profile picture that you can see"));
    const std::string path = free_path(options.out, user + end_of_name(picture));
    if (absl::Status saved = write_file_durably(path, picture); !saved.ok()) return saved;
    (*profile)["path"] = path;
  }
  if (options.json) {
    std::printf("%s\n", json::serialize(*profile).c_str());
  } else if (!options.out.empty()) {
    std::printf("%s\n", printable(string_at(*profile, "path"), " ").c_str());
  } else {
    print_profile(*profile, pictures, picture);
  }
  return std::fflush(stdout) == 0 ? absl::OkStatus() : absl::DataLossError("stdout cannot be written");
}

}  // namespace

int run_profile(const Options& options) {
  const absl::Status status = show_profile(options);
  report(status);
  return exit_code(status);
}

}  // namespace chasqui::cli
