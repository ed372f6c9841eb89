#include "cli/connect/text.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <fmt/format.h>
#include <memory>
#include <system_error>

namespace quorate::cli {

std::vector<std::string_view> pieces_of(std::string_view text, char separator) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(separator), text.size());
    if (end > 0) {
      pieces.push_back(text.substr(0, end));
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return pieces;
}

zk::Result<std::string> read_input(const std::string& file, std::size_t bytes_max) {
  const bool is_stdin = file == "-";
  const std::string name = is_stdin ? "standard input" : file;
  const auto close_file = [](std::FILE* stream) { (void)std::fclose(stream); };
  const std::unique_ptr<std::FILE, decltype(close_file)> opened(is_stdin ? nullptr : std::fopen(file.c_str(), "rbe"));
  std::FILE* const stream = is_stdin ? stdin : opened.get();
  std::string bytes;
  std::array<char, 65536> block{};
  while (stream != nullptr && std::feof(stream) == 0 && std::ferror(stream) == 0) {
    bytes.append(block.data(), std::fread(block.data(), 1, block.size(), stream));
    if (bytes.size() > bytes_max) {
      return zk::error(zk::Code::bad_arguments, fmt::format("{} is larger than {} bytes", name, bytes_max));
    }
  }
  if (stream == nullptr || std::ferror(stream) != 0) {
    return zk::error(zk::Code::system_error,
                     fmt::format("cannot read {}: {}", name, std::generic_category().message(errno)));
  }
  return bytes;
}

}  // namespace quorate::cli
