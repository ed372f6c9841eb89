#include "programs/cli/manual/prose.hpp"

#include <cstddef>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "support/base/text.hpp"

namespace quorate::cli::manual {
namespace {

constexpr std::string_view example_indent = "    ";

// Breaks `text` between words. The first line begins with `lead`, and the others with as many spaces.
std::string fill_lines(std::string_view lead, std::string text) {
  constexpr std::size_t columns = 80;
  std::erase(text, '`');
  return wrap_line(fmt::format("{}{}", lead, fmt::join(split_nonempty(text, ' '), " ")), columns, lead.size());
}

}  // namespace

std::vector<ProseBlock> parse_prose(std::string_view markup) {
  using enum ProseBlock::Kind;
  std::vector<ProseBlock> blocks;
  bool is_open = false;  // Whether the next line can continue the last block.
  for (const std::string_view line : split(markup, '\n')) {
    if (line.empty()) {
      is_open = false;
      continue;
    }
    if (is_open && blocks.back().kind == example && line.starts_with(example_indent)) {
      blocks.back().text.append("\n").append(line.substr(example_indent.size()));
    } else if (line.starts_with(example_indent)) {
      blocks.push_back({example, std::string(line.substr(example_indent.size()))});
    } else if (line.starts_with("- ")) {
      blocks.push_back({item, std::string(line.substr(2))});
    } else if (is_open && blocks.back().kind != example) {
      blocks.back().text.append(" ").append(trimmed(line));
    } else {
      blocks.push_back({paragraph, std::string(line)});
    }
    is_open = true;
  }
  return blocks;
}

std::string prose_for_terminal(std::string_view markup) {
  using enum ProseBlock::Kind;
  std::string text;
  ProseBlock::Kind previous = paragraph;
  for (const ProseBlock& block : parse_prose(markup)) {
    text += block.kind == item && previous == item ? "" : "\n";
    if (block.kind == example) {
      for (const std::string_view line : split(block.text, '\n')) {
        text.append(example_indent).append(line).append("\n");
      }
    } else {
      text += fill_lines(block.kind == item ? "  - " : "", block.text);
    }
    previous = block.kind;
  }
  return text;
}

}  // namespace quorate::cli::manual
