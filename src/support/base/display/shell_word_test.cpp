#include "support/base/display/shell_word.hpp"

#include <cstdio>
#include <gtest/gtest.h>

#include "support/base/display/visible.hpp"

namespace quorate {
namespace {

std::string output_of_shell(const std::string& shell, const std::string& script) {
  // NOLINTNEXTLINE(bugprone-command-processor,cert-env33-c)
  std::FILE* const pipe = ::popen((shell + " <<'END'\n" + script + "\nEND\n").c_str(), "r");
  if (pipe == nullptr) {
    return {};
  }
  std::string output(256, '\0');
  output.resize(std::fread(output.data(), 1, output.size(), pipe));
  (void)::pclose(pipe);
  return output;
}

TEST(shell_word, shows_invisible_characters_and_still_runs) {
  for (const std::string path : {"", "/db ", "/a  b : c", "/d\u200Bb", "/it's\u200F\u00A0$x%s\\1\u2060", "/数据",
                                 "/d\t# ssd", "/a\r\x1B\x7F\n"}) {
    const std::string word = shell_word(path);
    const std::string message = "/a exists; run rm " + word;
    EXPECT_EQ(visible_message(message), message);
    EXPECT_EQ(word.find_first_of("\t\r\n\x1B\x7F"), std::string::npos) << word;
    for (const char* shell : {"sh", "bash"}) {
      EXPECT_EQ(output_of_shell(shell, "printf '[%s]' " + word), "[" + path + "]") << shell;
    }
  }
}

}  // namespace
}  // namespace quorate
