#pragma once

// Reading what users and servers hand to the client commands.

#include <quorate/error.hpp>
#include <string>

#include "base/excerpt.hpp"
#include "base/result.hpp"

namespace quorate::cli {

// Empty if the variable is not set.
[[nodiscard]] std::string environment_value(const char* name);

// An error of InputFile as that of a client command: bad_arguments for the content, and otherwise system_error.
[[nodiscard]] std::unexpected<zk::Error> input_error(const Error& error);

// The data for a znode: `argument`, or for "-" the bytes of standard input. Errors: those of input_error().
[[nodiscard]] zk::Result<std::string> data_argument(const std::string& argument);

}  // namespace quorate::cli
