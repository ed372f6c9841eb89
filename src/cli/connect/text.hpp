#pragma once

// Reading what users and servers hand to the client commands.

#include <cstddef>
#include <quorate/error.hpp>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace quorate::cli {

// Empty if the variable is not set.
[[nodiscard]] std::string environment_value(const char* name);

// `text`, or if it is long, its beginning and "...". For quoting input in a message.
[[nodiscard]] std::string excerpt(std::string_view text, std::size_t bytes_max = 200);

// An error of InputFile as that of a client command: bad_arguments for the content, and otherwise system_error.
[[nodiscard]] std::unexpected<zk::Error> input_error(const Error& error);

// The data for a znode: `argument`, or for "-" the bytes of standard input. Errors: those of input_error().
[[nodiscard]] zk::Result<std::string> data_argument(const std::string& argument);

}  // namespace quorate::cli
