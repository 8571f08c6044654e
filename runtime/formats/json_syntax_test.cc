#include "runtime/formats/json_syntax.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <initializer_list>
#include <string>
#include <utility>

namespace chasqui::outbound::json_syntax_test {

TEST(JsonSyntax, an_error_names_the_line_the_column_and_the_cause) {
  for (const auto& [input, expected] : std::initializer_list<std::pair<std::string, std::string>>{
           {"{\n \"ñ\": \"a\nb\"}", "line 2, column 9: a string contains a line break"},
           {"[\"\t\"]", "line 1, column 3: a string contains a tab"},
           {"[\"caf\xE9\"]", "line 1, column 6: a string is not UTF-8"},
           {"[\"\xED\xA0\x80\"]", "line 1, column 3: a string is not UTF-8"},
           {R"(["\ud83d"])", "line 1, column 3: a string has half of a surrogate pair"},
           {R"(["\d"])", "line 1, column 3: a string has an invalid escape sequence"},
           {"{'a': 1}", "line 1, column 2: a string has single quotes"},
           {"{a: 1}", "line 1, column 2: expected a member name"},
           {R"({"a" 1})", R"(line 1, column 6: expected ":")"},
           {R"({"a": "b"c"})", R"(line 1, column 10: expected "," or "}")"},
           {"[1,]", "line 1, column 4: a comma follows the last item"},
           {"[True]", "line 1, column 2: expected a value"},
           {"[01]", "line 1, column 2: a number must not have a leading zero"},
           {"[1.]", "line 1, column 4: expected a digit"},
           {R"({"a": "b)", "line 1, column 9: the text ends too early"},
           {"{} {}", "line 1, column 4: unexpected text"},
           {std::string(33, '['), "line 1, column 33: arrays and objects are nested"},
       }) {
    EXPECT_THAT(std::string(check_json_syntax(input).message()), ::testing::StartsWith(expected)) << input;
  }
}

TEST(JsonSyntax, valid_json_needs_no_repair) {
  const std::string input = R"({"a":[0,-1.5e+3,true,false,null,{},[]],"b":"ñ😀'\"\\\/\n\u00f1\ud83d\ude00"})";
  EXPECT_TRUE(check_json_syntax(input).ok());
  EXPECT_EQ(repair_json(input).value(), input);
}

}  // namespace chasqui::outbound::json_syntax_test
