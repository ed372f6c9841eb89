#include "programs/cli/manual/man_page.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <span>
#include <vector>

#include "programs/cli/manual/catalog.hpp"
#include "programs/cli/manual/notes.hpp"
#include "programs/cli/manual/prose.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::manual {
namespace {

std::string page_name(std::span<const std::string> path) {
  return fmt::format("{}", fmt::join(path, "-"));
}

std::string roff_bold(std::string_view text) {
  return "\\fB" + escape_roff(text) + "\\fR";
}

std::string roff_italic(std::string_view text) {
  return "\\fI" + escape_roff(text) + "\\fR";
}

// Adds the full stop that help texts lack, because in a man page more sentences may follow.
std::string roff_sentence(const std::string& text) {
  return text.empty() ? "" : escape_roff(text) + (text.ends_with('.') ? "\n" : ".\n");
}

// Sets the words between backticks in bold.
std::string roff_line(std::string_view text) {
  std::string out;
  bool is_literal = false;
  for (const std::string_view part : split(text, '`')) {
    out += is_literal ? roff_bold(part) : escape_roff(part);
    is_literal = !is_literal;
  }
  return out + "\n";
}

std::string roff_prose(std::string_view markup) {
  std::string out;
  for (const ProseBlock& block : parse_prose(markup)) {
    if (block.kind == ProseBlock::Kind::example) {
      out += ".PP\n.RS 4\n.nf\n";
      for (const std::string_view line : split(block.text, '\n')) {
        out += escape_roff(line) + "\n";
      }
      out += ".fi\n.RE\n";
    } else {
      out += (block.kind == ProseBlock::Kind::item ? ".IP \\(bu 2\n" : ".PP\n") + roff_line(block.text);
    }
  }
  return out;
}

std::string topics_section() {
  std::string out = ".SH CONVENTIONS\n";
  for (const std::span<const Note> topics : {connection_topics(), general_topics()}) {
    for (const Note& topic : topics) {
      out += ".SS \"" + escape_roff(topic.subject) + "\"\n" + roff_prose(topic.text);
    }
  }
  return out;
}

std::string synopsis_section(const Command& command) {
  std::string out = ".SH SYNOPSIS\n" + roff_bold(fmt::format("{}", fmt::join(command.path, " ")));
  if (!command.options.empty()) {
    out += " [\\fIoptions\\fR]";
  }
  for (const Parameter& argument : command.arguments) {
    const std::string word = roff_italic(argument.names.front()) + (argument.is_repeatable ? "..." : "");
    out += argument.is_required ? " " + word : " [" + word + "]";
  }
  if (!command.subcommands.empty()) {
    out += command.needs_subcommand ? " \\fIcommand\\fR" : " [\\fIcommand\\fR]";
  }
  return out + "\n";
}

std::string parameter_paragraph(const std::string& tag, const Parameter& parameter) {
  const std::string description = list_of(
      split_nonempty(parameter.description, '\n'),
      [](const std::string_view line) { return roff_sentence(std::string(line)); }, ".br\n");
  std::string out = ".TP\n" + tag + "\n" + description;
  if (!parameter.choices.empty()) {
    out += roff_sentence(fmt::format("One of: {}", fmt::join(parameter.choices, ", ")));
  }
  if (!parameter.default_value.empty()) {
    out += "Default: " + roff_bold(parameter.default_value) + ".\n";
  }
  if (!parameter.environment_variable.empty()) {
    out += "Environment variable: " + roff_bold(parameter.environment_variable) + ".\n";
  }
  return parameter.is_required ? out + "Required.\n" : out;
}

std::string option_tag(const Parameter& option) {
  const std::string tag = list_of(option.names, roff_bold);
  return option.value_name.empty() ? tag : tag + " " + roff_italic(option.value_name);
}

std::string options_section(const Command& command) {
  std::vector<std::string> groups;
  for (const Parameter& option : command.options) {
    if (std::ranges::count(groups, option.group) == 0) {
      groups.push_back(option.group);
    }
  }
  std::string out = groups.empty() ? "" : ".SH OPTIONS\n";
  for (const std::string& group : groups) {
    if (group != "Options" || group != groups.front()) {
      out += ".SS \"" + escape_roff(group) + "\"\n";
    }
    for (const Parameter& option : command.options) {
      if (option.group == group) {
        out += parameter_paragraph(option_tag(option), option);
      }
    }
  }
  return out;
}

std::string examples_section(const Command& command) {
  std::string lines;
  for (const std::string& example : examples_of(command.path)) {
    lines += escape_roff(example) + "\n";
  }
  return lines.empty() ? "" : ".SH EXAMPLES\n.nf\n" + lines + ".fi\n";
}

std::string see_also_section(const Command& command) {
  std::vector<std::string> pages;
  for (std::size_t length = 1; length < command.path.size(); ++length) {
    pages.push_back(roff_bold(page_name(std::span(command.path).first(length))) + "(1)");
  }
  for (const Command& subcommand : command.subcommands) {
    pages.push_back(roff_bold(page_name(subcommand.path)) + "(1)");
  }
  return pages.empty() ? "" : fmt::format(".SH \"SEE ALSO\"\n{}\n", fmt::join(pages, ",\n"));
}

}  // namespace

std::string escape_roff(std::string_view text) {
  // In roff, a leading full stop starts a command and a leading space breaks the paragraph. \& prevents both.
  std::string out =
      !text.empty() && (text.front() == '.' || static_cast<unsigned char>(text.front()) <= ' ') ? "\\&" : "";
  static const std::map<char, std::string_view> escapes{{'\\', "\\e"},  {'-', "\\-"},   {'\'', "\\(aq"}, {'"', "\\(dq"},
                                                        {'`', "\\(ga"}, {'^', "\\(ha"}, {'~', "\\(ti"}};
  for (const char c : text) {
    if (const auto escape = escapes.find(c); escape != escapes.end()) {
      out += escape->second;
    } else {
      out += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    }
  }
  return out;
}

std::string man_page_file(const Command& command) {
  return page_name(command.path) + ".1";
}

std::string man_page(const Command& command, std::string_view source, std::string_view date) {
  const std::string name = page_name(command.path);
  // Turn off hyphenation and justification, so that a search for an option name finds it.
  std::string out = fmt::format(".TH \"{}\" 1 \"{}\" \"{}\" \"User Commands\"\n.nh\n.ad l\n", escape_roff(upper(name)),
                                date, escape_roff(source));
  out += fmt::format(".SH NAME\n{} \\- {}\n", escape_roff(name), escape_roff(command.description));
  out += synopsis_section(command);
  out += ".SH DESCRIPTION\n" + roff_sentence(command.description);
  if (!command.aliases.empty()) {
    out += roff_sentence(fmt::format("Aliases: {}", fmt::join(command.aliases, ", ")));
  }
  out += roff_prose(note_on(command.path)) + roff_prose(command.footer);
  out += command.arguments.empty() ? "" : ".SH ARGUMENTS\n";
  for (const Parameter& argument : command.arguments) {
    out += parameter_paragraph(roff_italic(argument.names.front()), argument);
  }
  out += command.subcommands.empty() ? "" : ".SH COMMANDS\n";
  for (const Command& subcommand : command.subcommands) {
    out += ".TP\n" + roff_bold(subcommand.path.back()) + "\n" + roff_sentence(subcommand.description);
  }
  out += options_section(command) + examples_section(command);
  out += command.path.size() == 1 ? topics_section() : "";
  out += ".SH \"EXIT STATUS\"\n" + roff_sentence(std::string(exit_codes_of(command.path)));
  return out + see_also_section(command);
}

}  // namespace quorate::cli::manual
