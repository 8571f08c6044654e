#include "net/http/file_type.h"

#include <gtest/gtest.h>

#include <string>

namespace chasqui::file_type_test {
namespace {

TEST(FileType, is_told_by_the_first_bytes) {
  EXPECT_EQ(shown_type("\xff\xd8\xff\xe0 JFIF"), "image/jpeg");
  EXPECT_EQ(shown_type("RIFF....WEBPVP8 "), "image/webp");
  EXPECT_EQ(shown_type("RIFF....WAVEfmt "), "audio/wav");
  EXPECT_EQ(shown_type(std::string("\0\0\0\x20", 4) + "ftypheic"), "image/heic");
  EXPECT_EQ(shown_type(std::string("\0\0\0\x20", 4) + "ftypisom"), "video/mp4");
}

TEST(FileType, what_could_hold_a_program_has_none) {
  for (const char* bytes : {"", "<!doctype html>", "<svg xmlns=", "%PDF-1.7",
                            "\x7f"
                            "ELF",
                            "GIF", "hello"}) {
    EXPECT_EQ(shown_type(bytes), "") << bytes;
  }
}

}  // namespace
}  // namespace chasqui::file_type_test
