#include "cli/media/camera_data.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>

#include "cli/media/camera_data_kinds.h"
#include "cli/media/outgoing_file.h"
#include "net/http/file_type.h"

namespace chasqui::cli {
namespace camera_data_test {

using namespace std::string_literals;

absl::StatusOr<Cuts> cuts_of(std::string_view bytes) {
  return find_camera_data(bytes.size(), [bytes](std::uint64_t at, std::size_t count) {
    return std::string(bytes.substr(std::min<std::uint64_t>(at, bytes.size()), count));
  });
}

// What is sent; a second pass changes nothing more.
std::string sent(const std::string& bytes) {
  const auto cuts = cuts_of(bytes);
  if (!cuts.ok()) return "refused: " + std::string(cuts.status().message());
  const std::string left = without(bytes, *cuts);
  const auto again = cuts_of(left);
  EXPECT_TRUE(again.ok() && without(left, *again) == left) << "what is sent can be sent on as it is";
  return left;
}

bool tells(const std::string& bytes) {
  return bytes.find("Lima") != std::string::npos;
}

std::string exif(std::uint64_t orientation) {
  std::string all = exif_of(orientation);
  return all + "GPS: Lima";
}

// ---------------------------------------------------------------------------------------------------------- pictures

std::string segment(std::uint64_t marker, const std::string& said) {
  return "\xFF" + bytes_of(marker, 1) + bytes_of(said.size() + 2, 2) + said;
}
const std::string jpeg_begin = "\xFF\xD8";
const std::string jpeg_needed = segment(0xE0, "JFIF\0\1\1\0"s) + segment(0xE2, "ICC_PROFILE\0\1\1 Display P3"s);
const std::string jpeg_picture = segment(0xDB, std::string(65, '\1')) + segment(0xC0, "size") + segment(0xDA, "first") +
                                 "pixels \xFF\0 \xFF\xD0 \xFF\xFF"s + segment(0xC4, "codes") + segment(0xDA, "second") +
                                 "more pixels\xFF\xD9";

TEST(CameraData, leaves_a_jpeg_with_its_pixels_its_colours_and_the_way_it_is_turned) {
  const std::string private_parts = segment(0xE1, "http://ns.adobe.com/xap/1.0/\0Lima"s) +
                                    segment(0xED, "Photoshop Lima") + segment(0xFE, "Lima") +
                                    segment(0xE2, "MPF\0 Lima"s);
  const std::string upright = segment(0xE1, "Exif\0\0"s + exif(1));
  const std::string turned = segment(0xE1, "Exif\0\0"s + exif(6));
  const std::string behind = "\xFF\xD8 a second picture, of Lima";
  EXPECT_EQ(sent(jpeg_begin + upright + jpeg_needed + private_parts + jpeg_picture + behind),
            jpeg_begin + jpeg_needed + jpeg_picture);
  EXPECT_EQ(sent(jpeg_begin + turned + jpeg_needed + private_parts + jpeg_picture),
            jpeg_begin + segment(0xE1, "Exif\0\0"s + exif_of(6)) + jpeg_needed + jpeg_picture);
  EXPECT_EQ(sent(jpeg_begin + jpeg_needed + jpeg_picture), jpeg_begin + jpeg_needed + jpeg_picture);
}

TEST(CameraData, keeps_an_adobe_rgb_declaration) {
  const std::string little_endian = "II*\0\x08\0\0\0"s + "\1\0\x69\x87\4\0\1\0\0\0\x1a\0\0\0\0\0\0\0"s +
                                    "\1\0\x05\xa0\4\0\1\0\0\0\x2c\0\0\0\0\0\0\0"s +
                                    "\1\0\1\0\2\0\4\0\0\0R03\0\0\0\0\0Lima"s;
  const std::string result = sent(jpeg_begin + segment(0xE1, "Exif\0\0"s + little_endian) + jpeg_picture);
  EXPECT_NE(result.find("R03"), std::string::npos);
  EXPECT_FALSE(tells(result));
}

TEST(CameraData, does_not_take_text_for_media) {
  for (const std::string text :
       {"Convert WEBP and keep EXIF", "The free version", "ID3 tags have a location", "The ftyp box"}) {
    EXPECT_EQ(shown_type(text), "") << text;
    EXPECT_EQ(sent(text), text);
  }
  EXPECT_EQ(shown_type("\0\0\0\x18"s + "ftypheix"), "image/heic");
  EXPECT_EQ(shown_type("\0\0\0\x18"s + "ftypmif1"), "image/heif");
}

TEST(CameraData, refuses_a_damaged_picture_only_if_it_may_tell) {
  EXPECT_EQ(sent("\xFF\xD8\xFF a llama"), "\xFF\xD8\xFF a llama");
  EXPECT_EQ(sent(jpeg_begin + segment(0xE1, "Exif\0\0"s + exif(1)) + "and noise"), "refused: the file is damaged");
}

std::string chunk(const std::string& name, const std::string& said) {
  return bytes_of(said.size(), 4) + name + said + "crc?";
}

TEST(CameraData, leaves_a_png_without_texts_and_without_what_was_cropped_away) {
  const std::string begin = "\x89PNG\r\n\x1a\n" + chunk("IHDR", "size") + chunk("iCCP", "colours");
  const std::string end = chunk("IDAT", "pixels") + chunk("IEND", "");
  EXPECT_EQ(sent(begin + chunk("eXIf", exif(1)) + chunk("tEXt", "Lima") + chunk("iTXt", "Lima") + end + "Lima"),
            begin + end);
  // Of Python's zlib.crc32: readers check it.
  EXPECT_EQ(sent(begin + chunk("eXIf", exif(8)) + end),
            begin + bytes_of(26, 4) + "eXIf" + exif_of(8) + bytes_of(0x86583034, 4) + end);
}

std::string little(std::uint64_t number) {
  const std::string big = bytes_of(number, 4);
  return {big.rbegin(), big.rend()};
}
std::string webp(const std::string& parts) {
  return "RIFF" + little(parts.size() + 4) + "WEBP" + parts;
}
std::string webp_part(const std::string& name, const std::string& said) {
  return name + little(said.size()) + said + std::string(said.size() % 2, '\0');
}

TEST(CameraData, leaves_a_webp_that_says_what_it_holds) {
  const auto head = [](char flags) { return webp_part("VP8X", std::string(1, flags) + "\0\0\0size.."s); };
  const std::string pixels = webp_part("ICCP", "colours") + webp_part("VP8 ", "pixels!");
  EXPECT_EQ(sent(webp(head('\x2C') + pixels + webp_part("EXIF", exif(1)) + webp_part("XMP ", "Lima"))),
            webp(head('\x20') + pixels));
  EXPECT_EQ(sent(webp(head('\x2C') + pixels + webp_part("EXIF", exif(3)) + webp_part("XMP ", "Lima"))),
            webp(head('\x28') + pixels + webp_part("EXIF", exif_of(3))));
}

// ------------------------------------------------------------------------------------------------------------- boxes

std::string box(const std::string& name, const std::string& content) {
  return bytes_of(content.size() + 8, 4) + name + content;
}
std::string free_box(std::size_t content_bytes) {
  return box("free", std::string(content_bytes, '\0'));
}
std::string handler(const std::string& kind) {
  return box("hdlr", std::string(8, '\0') + kind + std::string(13, '\0'));
}

// One chunk of two samples.
std::string track(const std::string& kind, std::uint64_t at, std::uint64_t first, std::uint64_t second,
                  const std::string& more = "") {
  const std::string none(4, '\0');
  const std::string sizes = box("stsz", none + none + bytes_of(2, 4) + bytes_of(first, 4) + bytes_of(second, 4));
  const std::string runs = box("stsc", none + bytes_of(1, 4) + bytes_of(1, 4) + bytes_of(2, 4) + bytes_of(1, 4));
  const std::string chunks = box("stco", none + bytes_of(1, 4) + bytes_of(at, 4));
  return box("trak", more + box("mdia", handler(kind) + box("minf", box("stbl", sizes + runs + chunks))));
}

TEST(CameraData, leaves_a_film_with_everything_where_it_was) {
  const std::string begin = box("ftyp", "isom") + box("mdat", "picturesLima,Peru");
  const std::uint64_t data = 12 + 8;
  const std::string places = track("meta", data + 8, 4, 5);
  const std::string film =
      begin + box("uuid", "Lima") +
      box("moov", track("vide", data, 4, 4, box("udta", "Lima")) + places + box("udta", "Lima") + box("meta", "Lima"));
  const std::string left =
      box("ftyp", "isom") + box("mdat", "pictures"s + std::string(9, '\0')) + free_box(4) +
      box("moov", track("vide", data, 4, 4, free_box(4)) + free_box(places.size() - 8) + free_box(4) + free_box(4));
  EXPECT_EQ(sent(film), left);
  EXPECT_EQ(sent(film + "\0\0\0\1Lima, behind the last box"s), left);
}

TEST(CameraData, refuses_a_film_whose_places_cannot_be_found) {
  const std::string begin = box("ftyp", "isom") + box("mdat", "Lima");
  EXPECT_EQ(sent(begin + box("moov", track("meta", 2, 4, 4))), "refused: the file is damaged");
  EXPECT_EQ(sent(begin + box("moov", track("meta", 20, 2, 2) + box("mvex", ""))),
            "refused: the file has a fragmented data track");
  EXPECT_EQ(sent(box("ftyp", "crx ") + begin), "refused: the file is a camera RAW image");
}

TEST(CameraData, leaves_a_heic_with_all_but_its_exif) {
  const std::string data = exif(1) + " and more of Lima" + "pixels";
  const std::uint64_t exif_size = data.size() - 6;
  const auto info = [](std::uint64_t id, const std::string& kind) {
    return box("infe", "\2\0\0\0"s + bytes_of(id, 2) + bytes_of(0, 2) + kind + "\0"s);
  };
  const std::string begin = box("ftyp", "heic") + box("mdat", data);
  const auto place = [](std::uint64_t id, std::uint64_t at, std::uint64_t size) {
    return bytes_of(id, 2) + bytes_of(0, 2) + bytes_of(1, 2) + bytes_of(at, 4) + bytes_of(size, 4);
  };
  const std::string meta =
      box("meta", bytes_of(0, 4) + handler("pict") +
                      box("iinf", bytes_of(0, 4) + bytes_of(2, 2) + info(1, "hvc1") + info(2, "Exif")) +
                      box("iloc", bytes_of(0, 4) + "\x44\0"s + bytes_of(2, 2) + place(1, 20 + exif_size, 6) +
                                      place(2, 20, exif_size)));
  const std::string left = sent(begin + meta + box("mpvd", "a film of Lima"));
  EXPECT_FALSE(tells(left));
  EXPECT_EQ(left.size(), (begin + meta + box("mpvd", "a film of Lima")).size());
  EXPECT_EQ(left.substr(20, 30), bytes_of(0, 4) + exif_of(1));
  EXPECT_EQ(left.substr(20 + exif_size, 6 + meta.size()), "pixels" + meta);
}

TEST(CameraData, leaves_all_other_files_alone) {
  for (const std::string& other : {"%PDF-1.7 Exif Lima"s, "OggS Lima"s, "Exif"s, ""s}) {
    EXPECT_EQ(sent(other), other);
  }
}

TEST(OutgoingFile, reads_from_anywhere_what_is_sent) {
  std::string path = ::testing::TempDir() + "/outgoing.XXXXXX";
  const int made = ::mkstemp(path.data());
  ASSERT_GE(made, 0);
  ::close(made);
  const std::string picture =
      jpeg_begin + jpeg_needed + segment(0xE1, "Exif\0\0"s + exif(6)) + segment(0xFE, "Lima") + jpeg_picture;
  std::ofstream(path, std::ios::binary) << picture;
  const auto read = [&path](bool is_unchanged, std::size_t from, std::size_t piece) {
    const auto file = OutgoingFile::open(path, is_unchanged);
    std::string all;
    for (std::string bytes(piece, '\0'); file.ok();) {
      const std::size_t got = file->read(from + all.size(), bytes.data(), bytes.size()).value_or(0);
      if (got == 0) break;
      all += bytes.substr(0, got);
    }
    return all;
  };
  const std::string left = sent(picture);
  EXPECT_EQ(read(true, 0, 1000), picture);
  for (const std::size_t from : {0U, 1U, 50U, 90U, 200U}) {
    for (const std::size_t piece : {1U, 7U, 1000U}) EXPECT_EQ(read(false, from, piece), left.substr(from));
  }
  ::unlink(path.c_str());
}

}  // namespace camera_data_test
}  // namespace chasqui::cli
