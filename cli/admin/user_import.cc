#include "cli/admin/user_import.h"

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/admin/import_accounts.h"
#include "cli/admin/pending_links.h"
#include "cli/admin/people_file.h"
#include "cli/args/typed_words.h"
#include "cli/format/csv.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/text_lines.h"
#include "cli/home/file.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace user_import {
namespace {

constexpr std::size_t file_bytes_max = 16 << 20;
constexpr int admin_requests_max = 4;  // concurrently; the admin socket accepts eight connections
constexpr int scim_requests_max = 16;

std::atomic<bool> is_interrupted = false;

// The first signal lets pending requests finish, because a response has the only copy of a password link.
void note_interruption(int signal) {
  is_interrupted = true;
  if (signal != SIGHUP) (void)std::signal(signal, SIG_DFL);  // One dropped connection can send SIGHUP twice.
}

std::string argument(const Options& options, const char* member) {
  const auto given = options.admin.values.find(member);
  return given == options.admin.values.end() ? std::string() : given->second.front();
}

absl::StatusOr<std::string> read_input(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(path == "-" ? nullptr : std::fopen(path.c_str(), "re"),
                                                             std::fclose);
  std::FILE* stream = path == "-" ? stdin : file.get();
  std::string bytes(file_bytes_max + 1, '\0');
  if (stream != nullptr) bytes.resize(std::fread(bytes.data(), 1, bytes.size(), stream));
  if (stream == nullptr || std::ferror(stream) != 0)
    return usage_error(std::string(errno_status("read", path).message()));
  if (bytes.size() > file_bytes_max)
    return usage_error(absl::StrCat(path, " is larger than ", file_bytes_max >> 20, " MiB: split it"));
  return bytes;
}

absl::StatusOr<PeopleFile> read_people(const Options& options) {
  const std::string path = argument(options, "file");
  const absl::StatusOr<std::string> bytes = read_input(path);
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<PeopleFile> file =
      parse_people_file(*bytes, argument(options, "encoding"), options.admin.values.contains("scim_token_file"));
  if (!file.ok()) return usage_error(absl::StrCat(path, ": ", file.status().message()));
  for (const std::string& notice : file->notices) print_notice("chasqui: warning: " + notice);
  if (file->has_external_ids != options.admin.values.contains("scim_token_file")) {
    return usage_error(
        file->has_external_ids
            ? "the file has external IDs: pass --scim-token-file for single sign-on, or remove that column"
            : "--scim-token-file needs the column external_id: add each person's subject at the identity provider");
  }
  for (const std::string& error : file->errors) print_notice("chasqui: " + error);
  if (!file->errors.empty()) return usage_error(absl::StrCat("nobody was imported: correct these rows of ", path));
  return file;
}

absl::StatusOr<std::string> read_token(const std::string& path) {
  const absl::StatusOr<std::string> bytes = read_input(path);
  if (!bytes.ok()) return bytes.status();
  TextLines lines;
  lines.add(*bytes);
  lines.end();
  std::string token = tidy_name(lines.next().value_or(TextLines::Line()).text);
  const std::size_t dot = token.find('.');
  if (dot != std::string::npos && token.find_first_not_of("0123456789") == dot) return token;
  return usage_error(absl::StrCat(path, " has no token: create one with `chasqui admin bot token BOT --scope scim`"));
}

struct Target {
  ApiClient api;  // creates the accounts
  ExistingAccounts existing;
};

absl::StatusOr<Target> open_scim_target(const ApiClient& admin, const Options& options) {
  const absl::StatusOr<std::string> token = read_token(argument(options, "scim_token_file"));
  if (!token.ok()) return token.status();
  const absl::StatusOr<ApiClient> scim = admin.with_token(options, *token);
  if (!scim.ok()) return scim.status();
  // The admin socket of another server would not reveal who has been deleted.
  const std::string bot = token->substr(0, token->find('.'));
  absl::Status owner = admin.call("GET", "/v1/admin/users/id:" + bot).status();
  if (absl::IsNotFound(owner))
    return usage_error(
        "the SCIM token belongs to no bot of this server: create one with `chasqui admin bot token BOT --scope scim`");
  if (!owner.ok()) return owner;
  absl::StatusOr<ExistingAccounts> existing = ExistingAccounts::read(admin, &*scim, bot);
  if (!existing.ok()) return existing.status();
  return Target{*scim, *std::move(existing)};
}

absl::StatusOr<Target> open_target(const ApiClient& admin, const Options& options, const boost::json::object& settings,
                                   bool uses_scim) {
  if (uses_scim && !settings.contains("sso_name"))
    print_notice(
        "chasqui: warning: single sign-on is off, so each person needs a link from `chasqui admin user "
        "reset-password`");
  if (uses_scim) return open_scim_target(admin, options);
  if (!flag_at(settings, "password_login"))
    return usage_error(
        "password login is off, so these people could not log in: add the column external_id, and pass "
        "--scim-token-file");
  absl::StatusOr<ExistingAccounts> existing = ExistingAccounts::read(admin, nullptr, "");
  if (!existing.ok()) return existing.status();
  return Target{admin, *std::move(existing)};
}

// Hands out the rows to the threads that call work(), and prints their outcomes.
class Import {
 public:
  Import(const Options& options, const PeopleFile& file, const Target& target)
      : options_(options),
        people_(file.people),
        has_emails_(file.has_emails),
        target_(target),
        pending_(options.home),
        addresses_(options.home) {}

  absl::Status run(int threads) {
    if (!options_.json) print_csv({"row", "status", "username", "name", "link"}, "email");
    failure_ = flush_stdout();
    std::vector<std::thread> workers;
    for (int i = 0; i < (is_dry_run() ? 1 : threads); ++i) workers.emplace_back([this] { work(); });
    for (std::thread& worker : workers) worker.join();
    pending_.tidy();
    print_progress();
    if (is_dry_run()) print_notice("This was a dry run, so nothing has changed.");
    if (done_ < people_.size()) failure_.Update(absl::CancelledError("interrupted"));
    if (!failure_.ok())
      return {failure_.code(),
              absl::StrCat("the import has stopped (", failure_.message(), "): run it again to continue")};
    if (counts_.contains("failed"))
      return absl::FailedPreconditionError("some rows have failed: correct them, and run the import again");
    return absl::OkStatus();
  }

 private:
  [[nodiscard]] bool is_dry_run() const { return options_.admin.values.contains("dry_run"); }

  void work() {
    const ApiClient api = target_.api.with_kept_connection();
    std::unique_lock lock(mutex_);
    while (next_ < people_.size() && failure_.ok() && !is_interrupted) {
      const ListedPerson& person = people_[next_++];
      lock.unlock();
      const absl::StatusOr<ImportOutcome> outcome = import_person(api, person);
      lock.lock();
      if (outcome.ok()) {
        print_outcome(person, *outcome);
      } else {
        failure_.Update({outcome.status().code(), absl::StrCat("row ", person.row, ": ", outcome.status().message())});
      }
    }
  }

  [[nodiscard]] bool needs_new_link(const ImportOutcome& known) const {
    return std::string_view(known.status) == "no_password" && !is_dry_run() &&
           (options_.admin.values.contains("new_links") || pending_.contains(known.handle));
  }

  void warn_of_home(const absl::Status& status) {
    if (status.ok() || has_warned_of_home_.exchange(true)) return;
    print_notice(
        absl::StrCat("chasqui: warning: ", status.message(), ": if this import crashes, repeat it with --new-links"));
  }

  absl::StatusOr<ImportOutcome> import_person(const ApiClient& api, const ListedPerson& person) {
    const std::optional<ImportOutcome> known = target_.existing.find(person, addresses_);
    if (known && !needs_new_link(*known)) return *known;
    if (is_dry_run()) return ImportOutcome{"new"};
    if (person.external_id.empty()) warn_of_home(pending_.add(known ? known->handle : person.username));
    const MonoTime deadline = mono_now() + seconds(options_.timeout_s);
    for (;;) {
      absl::StatusOr<ImportOutcome> outcome =
          known ? replace_password_link(api, *known) : create_imported_account(api, person);
      if (!absl::IsResourceExhausted(outcome.status()) || deadline < mono_now()) return outcome;
      if (is_interrupted) return absl::CancelledError("interrupted");
      std::this_thread::sleep_for(std::chrono::milliseconds(250));
    }
  }

  // The address comes last, and only if the file has addresses, so that the other columns keep their places.
  void print_csv(std::vector<std::string> cells, const std::string& email) const {
    if (has_emails_) cells.push_back(email);
    std::fputs(csv_line(cells).c_str(), stdout);
  }

  void print_outcome(const ListedPerson& person, const ImportOutcome& outcome) {
    const std::string& username = outcome.handle.empty() ? person.username : outcome.handle;
    if (!outcome.link.empty() && !person.email.empty()) warn_of_home(addresses_.add(outcome.account_id, person.email));
    if (options_.json) {
      boost::json::object line{
          {"row", person.row}, {"status", outcome.status}, {"username", username}, {"name", person.name}};
      if (!person.external_id.empty()) line["external_id"] = person.external_id;
      if (!person.email.empty()) line["email"] = person.email;
      if (!outcome.link.empty()) line["link"] = outcome.link;
      if (!outcome.error.empty()) line["error"] = outcome.error;
      print_json_line(line);
    } else {
      print_csv({absl::StrCat(person.row), outcome.status, username, person.name, outcome.link}, person.email);
    }
    const absl::Status printed = flush_stdout();
    failure_.Update(printed);
    if (printed.ok() && !outcome.link.empty()) pending_.remove(username);
    if (!outcome.error.empty()) print_notice(absl::StrCat("chasqui: row ", person.row, ": ", outcome.error));
    ++counts_[outcome.status];
    if (++done_ < people_.size() && progress_printed_ + seconds(2) < mono_now()) print_progress();
  }

  void print_progress() {
    std::string line = absl::StrCat(done_, " of ", people_.size(), " rows done");
    for (const auto& [status, count] : counts_) absl::StrAppend(&line, ", ", status, ": ", count);
    print_notice(line);
    progress_printed_ = mono_now();
  }

  const Options& options_;
  const std::vector<ListedPerson>& people_;
  const bool has_emails_;
  const Target& target_;
  const PendingLinks pending_;
  const ImportedAddresses addresses_;
  std::atomic<bool> has_warned_of_home_ = false;

  std::mutex mutex_;  // guards the members below, and the output
  std::size_t next_ = 0;
  std::size_t done_ = 0;
  std::map<std::string, std::size_t> counts_;  // by status
  MonoTime progress_printed_ = mono_now();
  absl::Status failure_;
};

}  // namespace
}  // namespace user_import

absl::Status import_users(const ApiClient& admin, const Options& options) {
  using namespace user_import;
  const absl::StatusOr<boost::json::object> settings = admin.call("GET", "/v1/settings");
  if (!settings.ok()) return settings.status();
  const absl::StatusOr<PeopleFile> file = read_people(options);
  if (!file.ok()) return file.status();
  const absl::StatusOr<Target> target = open_target(admin, options, *settings, file->has_external_ids);
  if (!target.ok()) return target.status();
  for (const int signal : {SIGINT, SIGTERM}) (void)std::signal(signal, note_interruption);
  if (std::signal(SIGHUP, note_interruption) == SIG_IGN) (void)std::signal(SIGHUP, SIG_IGN);  // as under nohup
  return Import(options, *file, *target).run(file->has_external_ids ? scim_requests_max : admin_requests_max);
}

}  // namespace chasqui::cli
