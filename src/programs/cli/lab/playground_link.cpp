#include "programs/cli/lab/playground_link.hpp"

#include <cctype>
#include <fmt/format.h>

namespace quorate::cli {

std::string playground_fragment(std::string_view scenario) {
  std::string fragment = "#text=";
  for (const char character : scenario) {
    const auto byte = static_cast<unsigned char>(character);
    if (character == ' ') {
      fragment += '+';
    } else if (std::isalnum(byte) != 0 || character == '-') {
      fragment += character;
    } else {
      fragment += fmt::format("%{:02X}", byte);
    }
  }
  return fragment;
}

}  // namespace quorate::cli
