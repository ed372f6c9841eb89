#include "programs/cli/connect/text.hpp"

#include <cstdlib>
#include <quorate/options.hpp>
#include <utility>

#include "programs/cli/input/input_file.hpp"

namespace quorate::cli {

std::string environment_value(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::unexpected<zk::Error> input_error(const Error& error) {
  return zk::error(error.code == ErrorCode::invalid ? zk::Code::bad_arguments : zk::Code::system_error, error.message);
}

zk::Result<std::string> data_argument(const std::string& argument) {
  if (argument != "-") {
    return argument;
  }
  Result<InputFile> input = InputFile::open(argument, InputFile::Content::bytes, zk::Options{}.max_request_bytes);
  Result<std::string> bytes = input ? input->read_all() : std::unexpected(input.error());
  if (!bytes) {
    return input_error(bytes.error());
  }
  return std::move(*bytes);
}

}  // namespace quorate::cli
