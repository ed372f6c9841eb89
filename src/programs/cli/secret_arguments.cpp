#include "programs/cli/secret_arguments.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "programs/server/config/properties.hpp"

namespace quorate::cli {

namespace {

bool is_secret_flag(std::string flag) {
  if (!flag.starts_with('-') || flag.contains('=')) {
    return false;
  }
  std::erase(flag, '-');  // The flag of superDigest ends in super-digest.
  return flag == "auth" || server::find_secret(flag + "=") != std::string_view::npos;
}

// Returns where the secret begins in the word at this position, or npos.
std::size_t find_secret_argument(const std::vector<std::string>& words, std::size_t position) {
  if ((position >= 1 && is_secret_flag(words[position - 1])) || (position >= 2 && words[position - 2] == "addauth")) {
    return 0;
  }
  const std::string& word = words[position];
  const std::size_t equals = word.find('=');
  return equals != std::string::npos && is_secret_flag(word.substr(0, equals)) ? equals + 1 : server::find_secret(word);
}

}  // namespace

void blank_secret_arguments(std::span<char* const> arguments) {
  const std::vector<std::string> words(arguments.begin(), arguments.end());
  for (std::size_t position = 1; position < words.size(); ++position) {
    const std::span<char> word(arguments[position], words[position].size());
    std::ranges::fill(word.subspan(std::min(find_secret_argument(words, position), word.size())), 'x');
  }
}

}  // namespace quorate::cli
