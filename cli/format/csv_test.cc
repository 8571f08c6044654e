#include "cli/format/csv.h"

#include <gtest/gtest.h>

namespace chasqui::cli::csv_test {
namespace {

TEST(Csv, a_cell_cannot_add_a_column_or_a_row) {
  EXPECT_EQ(csv_line({"José", "", "a,b", "say \"hi\"", "two\nlines"}),
            "José,,\"a,b\",\"say \"\"hi\"\"\",\"two\nlines\"\r\n");
}

TEST(Csv, a_formula_stays_text) {
  EXPECT_EQ(csv_line({"=1+1", "+1", "-1", "@SUM(A1)", " =1", "1-1"}), "'=1+1,'+1,'-1,'@SUM(A1),' =1,1-1\r\n");
  EXPECT_EQ(csv_line({"\t1", "\r1"}), "\"'\t1\",'\uFFFD1\r\n");
}

TEST(Csv, another_separator_reveals_no_formula) {
  EXPECT_EQ(csv_line({"x;=1;y", "x\t+1", "x\n @a", "x;\"=1"}), "\"x;'=1;y\",\"x\t'+1\",\"x\n' @a\",\"x;'\"\"=1\"\r\n");
}

}  // namespace
}  // namespace chasqui::cli::csv_test
