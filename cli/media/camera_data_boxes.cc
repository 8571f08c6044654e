// HEIC, AVIF, MP4 and MOV are boxes within boxes: 4 bytes length, 4 letters name, content. Some of them say at which
// byte of the file a sample lies: so nothing is moved. What must go becomes a box "free" full of zeros.
//
//   moov           a film: udta, meta, uuid go, here and in each trak (there uuid stays: it tells films of 360 degrees)
//     trak         one track; those that are neither picture, sound nor text go with their samples in mdat: places
//   meta           of a picture: its parts Exif and XMP go. Of a film: all of it
//   mdat           pictures and samples
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "cli/media/camera_data_kinds.h"

namespace chasqui::cli {
namespace {

using namespace std::string_view_literals;

constexpr std::uint64_t tables_bytes_max = 256ULL << 20;  // of moov, and of meta: read whole

constexpr std::array kept_boxes{"ftyp"sv, "styp"sv, "mdat"sv, "moof"sv, "mfra"sv,
                                "sidx"sv, "ssix"sv, "wide"sv, "pdin"sv, "prft"sv};
constexpr std::array kept_tracks{"vide"sv, "soun"sv, "subt"sv, "sbtl"sv, "text"sv,
                                 "clcp"sv, "tmcd"sv, "hint"sv, "auxv"sv, "pict"sv};

struct Box {
  std::string_view name;
  std::uint64_t at = 0;  // its first byte, in the file
  std::uint64_t head_bytes = 0;
  std::uint64_t size_bytes = 0;  // with its head
  std::string_view content;      // empty if it was not read

  [[nodiscard]] std::uint64_t begin() const { return at + head_bytes; }
  [[nodiscard]] std::uint64_t end() const { return at + size_bytes; }
};

// `head`: its first 16 bytes; `room`: what is left for it. nullopt: that is no box.
std::optional<Box> read_head(std::string_view head, std::uint64_t at, std::uint64_t room) {
  if (head.size() < 8) return std::nullopt;
  Box box{head.substr(4, 4), at, 8, number_in(head, 0, 4), {}};
  if (box.size_bytes == 0) box.size_bytes = room;
  if (box.size_bytes == 1) {
    box.head_bytes = 16;
    box.size_bytes = number_in(head, 8, 8);
  }
  const bool is_cut_short = box.name == "mdat" && box.size_bytes > room;  // a film that was not written to its end
  if (is_cut_short) box.size_bytes = room;
  if (box.size_bytes < box.head_bytes || box.size_bytes > room) return std::nullopt;
  return box;
}

// The boxes in the content of another, from `skipped` bytes on. What is no box ends them.
std::vector<Box> boxes_in(const Box& outer, std::uint64_t skipped = 0) {
  std::vector<Box> boxes;
  std::uint64_t at = skipped;
  while (at < outer.content.size()) {
    std::optional<Box> box = read_head(outer.content.substr(at, 16), outer.begin() + at, outer.content.size() - at);
    if (!box) break;
    box->content = outer.content.substr(at + box->head_bytes, box->size_bytes - box->head_bytes);
    at += box->size_bytes;
    boxes.push_back(*box);
  }
  return boxes;
}

Box box_in(const Box& outer, std::string_view name) {
  for (const Box& box : boxes_in(outer)) {
    if (box.name == name) return box;
  }
  return {};
}

// Numbers one after the other, as they stand in a box.
class Numbers {
 public:
  explicit Numbers(std::string_view bytes) : bytes_(bytes) {}
  std::uint64_t next(std::size_t count) {
    is_over_ = is_over_ || bytes_.size() - at_ < count;
    if (is_over_) return 0;
    at_ += count;
    return number_in(bytes_, at_ - count, count);
  }
  [[nodiscard]] bool is_over() const { return is_over_; }  // more was asked for than is there

 private:
  std::string_view bytes_;
  std::size_t at_ = 0;
  bool is_over_ = false;
};

class Cutter {
 public:
  Cutter(std::uint64_t size_bytes, const ReadAt& read, MediaInfo& info)
      : size_bytes_(size_bytes), read_(read), info_(info) {}

  absl::StatusOr<Cuts> run() {
    bool has_tables = false;
    for (std::uint64_t at = 0; at < size_bytes_;) {
      const std::string head = read_(at, 16);
      std::optional<Box> box = read_head(head, at, size_bytes_ - at);
      if (!box && !has_tables) return damaged_file();
      if (!box) {  // no player reads what stands behind the last box
        cuts_.push_back({at, size_bytes_ - at});
        break;
      }
      if (absl::Status status = look_at(*box); !status.ok()) return status;
      has_tables = has_tables || box->name == "moov" || box->name == "meta";
      at = box->end();
    }
    return all();
  }

 private:
  absl::Status look_at(Box& box) {
    if (box.name == "ftyp" && read_(box.begin(), 4) == "crx ") {
      return absl::FailedPreconditionError("the file is a camera RAW image");
    }
    if (box.name == "mdat") places_.emplace_back(box.begin(), box.end());
    if (is_one_of(box.name, kept_boxes)) return absl::OkStatus();
    if (box.name != "moov" && box.name != "meta") {
      blank(box);
      return absl::OkStatus();
    }
    if (box.size_bytes > tables_bytes_max)
      return absl::FailedPreconditionError("the file's index tables are too large");
    const std::string content = read_(box.begin(), box.size_bytes - box.head_bytes);
    box.content = content;
    return box.name == "moov" ? cut_film(box) : cut_picture(box);
  }

  void blank(const Box& box) {
    if (box.name != "free") cuts_.push_back({box.at + 4, 4, "free"});
    cuts_.push_back({box.begin(), box.size_bytes - box.head_bytes, {}, true});
  }

  // ------------------------------------------------------------------------------------------------------------- films

  // Sets the type and the risk. Returns true if the file has audio and no video.
  bool inspect_tracks(const Box& movie) {
    bool has_video = false;
    bool has_audio = false;
    bool has_text = false;
    for (const Box& track : boxes_in(movie)) {
      if (track.name == "gps ") info_.risk = "it has a dashcam's GPS log";
      const Box media = box_in(track, "mdia");
      const std::string_view handler = box_in(media, "hdlr").content.substr(0, 12);
      has_audio = has_audio || handler.ends_with("soun");
      has_text = has_text || handler.ends_with("text") || handler.ends_with("sbtl") || handler.ends_with("subt");
      if (!handler.ends_with("vide") && !handler.ends_with("pict")) continue;
      has_video = true;
      const Box tables = box_in(box_in(media, "minf"), "stbl");
      const std::uint64_t offset =
          std::max(number_in(box_in(tables, "stco").content, 8, 4), number_in(box_in(tables, "co64").content, 8, 8));
      const std::string frame = read_(std::min(offset, size_bytes_), 4);
      if (frame.starts_with("\xff\xd8\xff") || frame == "\x89PNG") info_.risk = still_frame_risk;
    }
    if (has_video && has_text) info_.risk = subtitle_risk;
    if (has_audio && !has_video) info_.type = "audio/mp4";
    return has_audio && !has_video;
  }

  absl::Status cut_film(const Box& film) {
    const bool is_in_fragments = !box_in(film, "mvex").name.empty();
    const bool is_audio = inspect_tracks(film);
    for (const Box& box : boxes_in(film)) {
      // A song keeps its title and cover unless they come with a location.
      const bool has_tags = box.name == "udta" || box.name == "meta" || box.name == "uuid" || box.name == "free";
      if (has_tags && (!is_audio || has_location_tag(box.content))) blank(box);
      if (box.name != "trak") continue;
      const Box media = box_in(box, "mdia");
      const std::string_view kind = box_in(media, "hdlr").content.substr(0, 12);
      if (kind.size() == 12 && is_one_of(kind.substr(8), kept_tracks)) {
        for (const Box& part : boxes_in(box)) {
          if (part.name == "udta" || part.name == "meta") blank(part);
        }
        continue;
      }
      if (is_in_fragments) return absl::FailedPreconditionError("the file has a fragmented data track");
      if (absl::Status status = blank_samples(box_in(box_in(media, "minf"), "stbl")); !status.ok()) return status;
      blank(box);
    }
    return absl::OkStatus();
  }

  // Samples lie in chunks: stco or co64 say where each begins, stsc how many samples are in it, stsz how long each is.
  absl::Status blank_samples(const Box& tables) {
    Numbers sizes(box_in(tables, "stsz").content);
    (void)sizes.next(4);
    const std::uint64_t size_of_all = sizes.next(4);
    std::uint64_t left = sizes.next(4);
    Numbers runs(box_in(tables, "stsc").content);
    (void)runs.next(4);
    std::uint64_t runs_left = runs.next(4);
    const bool is_long = box_in(tables, "stco").name.empty();
    Numbers chunks(box_in(tables, is_long ? "co64" : "stco").content);
    (void)chunks.next(4);
    const std::uint64_t chunks_count = chunks.next(4);
    if (sizes.is_over() || runs.is_over() || chunks.is_over()) return damaged_file();

    std::uint64_t samples = 0;  // of a chunk of this run
    std::uint64_t next_run = 0;
    std::uint64_t next_samples = 0;
    const auto read_run = [&] {
      next_run = runs_left == 0 ? 0 : runs.next(4);
      next_samples = runs_left == 0 ? 0 : runs.next(4);
      if (runs_left != 0) (void)runs.next(4), --runs_left;
    };
    read_run();
    for (std::uint64_t chunk = 1; chunk <= chunks_count; ++chunk) {
      if (chunk == next_run) {
        samples = next_samples;
        read_run();
      }
      const std::uint64_t at = chunks.next(is_long ? 8 : 4);
      if (samples > left || chunks.is_over() || runs.is_over()) return damaged_file();
      left -= samples;
      std::uint64_t bytes = size_of_all * samples;
      for (std::uint64_t i = 0; size_of_all == 0 && i < samples && !sizes.is_over(); ++i) bytes += sizes.next(4);
      if (sizes.is_over()) return damaged_file();
      if (bytes > 0) samples_.push_back({at, bytes, {}, true});
    }
    return left == 0 ? absl::OkStatus() : damaged_file();
  }

  // ---------------------------------------------------------------------------------------------------------- pictures

  absl::Status cut_picture(const Box& meta) {
    constexpr std::uint64_t version_bytes = 4;
    std::map<std::string_view, Box> parts;
    for (const Box& box : boxes_in(meta, version_bytes)) parts.emplace(box.name, box);
    if (parts["hdlr"].content.substr(0, 12) != "\0\0\0\0\0\0\0\0pict"sv) {
      blank(meta);
      return absl::OkStatus();
    }
    std::map<std::uint64_t, std::string_view> unwanted;  // kinds, by the part's number
    const Box& infos = parts["iinf"];
    for (const Box& info : boxes_in(infos, number_in(infos.content, 0, 1) == 0 ? 6 : 8)) {
      const std::uint64_t version = number_in(info.content, 0, 1);
      const std::size_t id_bytes = version >= 3 ? 4 : 2;
      if (version < 2 || info.content.size() < 10 + id_bytes) continue;
      const std::string_view kind = info.content.substr(6 + id_bytes, 4);
      if (kind == "Exif" || kind == "mime" || kind == "uri ") unwanted[number_in(info.content, 4, id_bytes)] = kind;
    }
    return blank_parts(parts["iloc"], parts["idat"], unwanted);
  }

  // `places` says where each part of the picture lies: in the file, or in the box `near`.
  absl::Status blank_parts(const Box& places, const Box& near,
                           const std::map<std::uint64_t, std::string_view>& unwanted) {
    Numbers numbers(places.content);
    const std::uint64_t version = numbers.next(1);
    (void)numbers.next(3);
    const std::uint64_t widths = numbers.next(2);
    const auto width = [widths](int place) { return static_cast<std::size_t>(widths >> (12 - 4 * place) & 15); };
    for (int place = 0; place < 4; ++place) {
      if (width(place) > 8) return damaged_file();
    }
    const std::size_t id_bytes = version < 2 ? 2 : 4;
    for (std::uint64_t count = numbers.next(id_bytes); count > 0 && !numbers.is_over(); --count) {
      const auto kind = unwanted.find(numbers.next(id_bytes));
      const std::uint64_t method = version == 0 ? 0 : numbers.next(2) & 15;
      const std::uint64_t other_file = numbers.next(2);
      const std::uint64_t base = numbers.next(width(2));
      for (std::uint64_t extents = numbers.next(2); extents > 0 && !numbers.is_over(); --extents) {
        if (version != 0) (void)numbers.next(width(3));
        const std::uint64_t at = base + numbers.next(width(0));
        const std::uint64_t size = numbers.next(width(1));
        if (kind == unwanted.end()) continue;
        const bool is_near = method == 1 && at <= near.content.size() && size <= near.content.size() - at;
        if (other_file != 0 || size == 0 || !(method == 0 || is_near)) return damaged_file();
        blank_part(method == 0 ? at : near.begin() + at, size, kind->second, is_near);
      }
    }
    return numbers.is_over() && !unwanted.empty() ? damaged_file() : absl::OkStatus();
  }

  void blank_part(std::uint64_t at, std::uint64_t size, std::string_view kind, bool is_near) {
    Cuts& where = is_near ? cuts_ : samples_;
    const std::string nothing = bytes_of(0, 4) + exif_of(1);  // how a picture is turned, boxes of its own say
    const bool has_room = kind == "Exif" && size > nothing.size();
    if (has_room) where.push_back({at, nothing.size(), nothing});
    const std::uint64_t taken = has_room ? nothing.size() : 0;
    where.push_back({at + taken, size - taken, {}, true});
  }

  // -------------------------------------------------------------------------------------------------------- everything

  // A number of the file led to what is in `samples_`: they must lie in mdat, and none twice.
  absl::StatusOr<Cuts> all() {
    for (const Cut& cut : samples_) {
      const auto holds = [&cut](const std::pair<std::uint64_t, std::uint64_t>& place) {
        return cut.at >= place.first && cut.at <= place.second && cut.size_bytes <= place.second - cut.at;
      };
      if (std::none_of(places_.begin(), places_.end(), holds)) return damaged_file();
    }
    cuts_.insert(cuts_.end(), samples_.begin(), samples_.end());
    std::erase_if(cuts_, [](const Cut& cut) { return cut.size_bytes == 0; });
    std::sort(cuts_.begin(), cuts_.end(), [](const Cut& a, const Cut& b) { return a.at < b.at; });
    for (std::size_t i = 1; i < cuts_.size(); ++i) {
      if (cuts_[i].at < cuts_[i - 1].at + cuts_[i - 1].size_bytes) return damaged_file();
    }
    return std::move(cuts_);
  }

  const std::uint64_t size_bytes_;
  const ReadAt& read_;
  MediaInfo& info_;
  Cuts cuts_;
  Cuts samples_;                                                 // likewise, of places that the file names by number
  std::vector<std::pair<std::uint64_t, std::uint64_t>> places_;  // of mdat: begin, end
};

}  // namespace

absl::StatusOr<Cuts> cut_boxes(std::uint64_t size_bytes, const ReadAt& read, MediaInfo& info) {
  return Cutter(size_bytes, read, info).run();
}

}  // namespace chasqui::cli
