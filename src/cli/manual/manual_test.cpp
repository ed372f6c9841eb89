#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "cli/manual/command_tree.hpp"
#include "cli/manual/completion.hpp"
#include "cli/manual/man_page.hpp"

namespace quorate::cli::manual {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

Command sample_commands() {
  std::string text;
  std::vector<std::string> texts;
  CLI::App app{"A tool", "tool"};
  app.require_subcommand(1);
  app.add_subcommand("secret")->group("");
  CLI::App* remote = app.add_subcommand("remote", "Manage remotes")->alias("r");
  remote->add_option("-l,--level", text, "It's [a]: $(b)")
      ->check(CLI::IsMember({"low", "high", "$(echo x)"}))
      ->default_str("low");
  remote->add_flag("--hidden")->group("");
  remote->add_option_group("Output")->add_flag("--json")->description("Print JSON");
  CLI::App* add = remote->add_subcommand("tag", "Tags")->fallthrough()->add_subcommand("add", ".so file\n.br");
  add->add_option("names", texts, "What to add")->required();
  return describe_commands(app);
}

// Returns bash's completions for the last of `words`, which are in shell syntax.
std::string bash_offers(const std::string& words) {
  const std::string script = bash_completion(sample_commands()) + "COMP_WORDS=(tool " + words +
                             "); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _tool; printf %s \"${COMPREPLY[*]}\"\n";
  // NOLINTNEXTLINE(bugprone-command-processor): the shell is what the completions are tested in.
  std::FILE* const shell = ::popen(("bash 2>&1 <<'END'\n" + script + "END\n").c_str(), "r");
  if (shell == nullptr) {
    return "bash did not start";
  }
  std::string output(4096, '\0');
  output.resize(std::fread(output.data(), 1, output.size(), shell));
  EXPECT_EQ(::pclose(shell), 0);
  return output;
}

TEST(manual, every_visible_command_has_a_page) {
  const Command root = sample_commands();
  std::vector<std::string> files;
  for (const Command* command : all_commands(root)) {
    files.push_back(man_page_file(*command));
  }
  EXPECT_THAT(files, ElementsAre("tool.1", "tool-remote.1", "tool-remote-tag.1", "tool-remote-tag-add.1"));
}

TEST(manual, a_page_lists_options_with_choices_and_defaults) {
  const std::string page = man_page(sample_commands().subcommands.at(0), "Tool 1", "2026-01-02");
  EXPECT_THAT(page, HasSubstr(".SH NAME\ntool\\-remote \\- Manage remotes\n"));
  EXPECT_THAT(page, HasSubstr("\\fB\\-l\\fR, \\fB\\-\\-level\\fR \\fITEXT\\fR\n"));
  EXPECT_THAT(page, HasSubstr("One of: low, high, $(echo x).\nDefault: \\fBlow\\fR.\n"));
  EXPECT_THAT(page, HasSubstr("\\fB\\-\\-json\\fR\nPrint JSON.\n"));
  EXPECT_THAT(page, HasSubstr("\\fBtool\\fR(1),\n\\fBtool\\-remote\\-tag\\fR(1)\n"));
  EXPECT_THAT(page, Not(HasSubstr("hidden")));
}

TEST(manual, help_text_never_becomes_a_roff_request) {
  EXPECT_EQ(escape_roff("'a' \\fB \"-\""), "\\(aqa\\(aq \\efB \\(dq\\-\\(dq");
  const Command root = sample_commands();
  const std::string page = man_page(*all_commands(root).back(), "Tool 1", "");
  EXPECT_THAT(page, HasSubstr(".SH DESCRIPTION\n\\&.so file .br.\n"));
  EXPECT_THAT(page, HasSubstr("[\\fIoptions\\fR] \\fInames\\fR...\n"));
}

TEST(manual, bash_completes_commands_at_any_depth) {
  EXPECT_EQ(bash_offers("''"), "remote");
  EXPECT_EQ(bash_offers("r t"), "tag");
  EXPECT_EQ(bash_offers("remote --json --level = low tag ''"), "add");
  EXPECT_EQ(bash_offers("remote --level tag ''"), "tag");  // The first "tag" is the option's value.
}

TEST(manual, bash_completes_own_and_inherited_options) {
  EXPECT_EQ(bash_offers("--"), "--help");
  EXPECT_EQ(bash_offers("remote tag add --"), "--help --level --json");
}

TEST(manual, bash_completes_values_without_expanding_them) {
  EXPECT_EQ(bash_offers("remote -l h"), "high");
  EXPECT_EQ(bash_offers("remote --level ="), "low high \\$\\(echo\\ x\\)");
}

TEST(manual, zsh_specifications_are_escaped) {
  const std::string script = zsh_completion(sample_commands());
  EXPECT_THAT(script, HasSubstr(R"x('--level=[It'\''s \[a\]\: \$(b)]:TEXT:(low high \$\(echo\ x\))')x"));
  EXPECT_THAT(script, HasSubstr("'remote'|'r') _tool_1 "));
  EXPECT_THAT(script, HasSubstr("'*:names:_files'"));
  EXPECT_THAT(script, Not(HasSubstr("secret")));
}

}  // namespace
}  // namespace quorate::cli::manual
