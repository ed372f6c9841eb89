#pragma once

// Helpers that read the input of client commands from arguments, standard input and the environment.

#include <quorate/error.hpp>
#include <string>

#include "support/base/excerpt.hpp"
#include "support/base/result.hpp"

namespace quorate::cli {

// Empty if the variable is not set.
[[nodiscard]] std::string environment_value(const char* name);

// Converts an InputFile error to a client error: bad_arguments for invalid content, and otherwise system_error.
[[nodiscard]] std::unexpected<zk::Error> input_error(const Error& error);

// Returns the data for a znode, which is `argument` itself, or the bytes of standard input if `argument` is "-".
// Errors: those of input_error().
[[nodiscard]] zk::Result<std::string> data_argument(const std::string& argument);

}  // namespace quorate::cli
