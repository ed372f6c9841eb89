#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <span>
#include <string>
#include <vector>

#include "programs/cli/manual/command_tree.hpp"
#include "programs/cli/manual/completion.hpp"
#include "programs/cli/manual/man_page.hpp"
#include "programs/cli/manual/notes.hpp"
#include "programs/cli/manual/prose.hpp"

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

TEST(manual, a_page_keeps_whole_value_names_variables_and_lines) {
  std::string text;
  CLI::App app{"A tool", "tool"};
  app.add_option("--auth", text, "A login\nanother line")->type_name("USER:PASSWORD")->envname("TOOL_AUTH");
  EXPECT_THAT(man_page(describe_commands(app), "Tool 1", ""),
              HasSubstr("\\fIUSER:PASSWORD\\fR\nA login.\n.br\nanother line.\nEnvironment variable: \\fBTOOL_AUTH"));
}

TEST(manual, help_text_never_becomes_a_roff_request) {
  EXPECT_EQ(escape_roff("'a' \\fB \"-\""), "\\(aqa\\(aq \\efB \\(dq\\-\\(dq");
  const Command root = sample_commands();
  const std::string page = man_page(*all_commands(root).back(), "Tool 1", "");
  EXPECT_THAT(page, HasSubstr(".SH DESCRIPTION\n\\&.so file .br.\n"));
  EXPECT_THAT(page, HasSubstr("[\\fIoptions\\fR] \\fInames\\fR...\n"));
}

constexpr const char* sample_prose = R"(
One `--flag`
and more.

- An item that is long enough to need a second line on a terminal,
  which has eighty columns.
- Another.

    $ tool  `a`
    .b
)";

TEST(manual, prose_is_filled_for_a_terminal_but_examples_stay) {
  EXPECT_EQ(prose_for_terminal(sample_prose),
            "\nOne --flag and more.\n\n"
            "  - An item that is long enough to need a second line on a terminal, which has\n    eighty columns.\n"
            "  - Another.\n\n    $ tool  `a`\n    .b\n");
  EXPECT_EQ(prose_for_terminal(""), "");
}

TEST(manual, a_man_page_keeps_the_structure_of_prose) {
  Command command = sample_commands().subcommands.at(0);
  command.footer = sample_prose;
  const std::string page = man_page(command, "Tool 1", "");
  EXPECT_THAT(page, HasSubstr(".PP\nOne \\fB\\-\\-flag\\fR\\& and more.\n.IP \\(bu 2\nAn item"));
  EXPECT_THAT(page, HasSubstr(".nf\n$ tool  \\(gaa\\(ga\n\\&.b\n.fi\n"));
}

TEST(manual, every_note_closes_its_backticks) {
  for (const std::span<const Note> notes :
       {znode_notes(), coordination_notes(), cluster_notes(), connection_topics(), general_topics()}) {
    for (const Note& note : notes) {
      for (const ProseBlock& block : parse_prose(note.text)) {
        EXPECT_EQ(std::ranges::count(block.text, '`') % 2, 0) << block.text;
      }
    }
  }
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
