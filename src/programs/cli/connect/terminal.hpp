#pragma once

// Output helpers for the client commands. Znode names and data are untrusted, so control characters in them are escaped
// before they reach a terminal.

#include <quorate/error.hpp>
#include <string>
#include <string_view>

namespace quorate::cli {

enum class Lines : bool { escape, keep };

// Writes control characters (C0, DEL, C1 and the bidirectional overrides) and bytes that are not UTF-8 as \xNN. With
// Lines::keep, line feeds and tabs stay as they are.
[[nodiscard]] std::string escape_controls(std::string_view text, Lines lines = Lines::escape);

[[nodiscard]] bool stdout_is_terminal();

// Escapes control characters and invisible ones (support/base/display/visible.hpp) if standard output is a terminal.
// Otherwise it returns `text` unchanged.
[[nodiscard]] std::string for_stdout(std::string_view text, Lines lines = Lines::escape);
// Does the same for a name or a path, in which stray spaces are escaped too.
[[nodiscard]] std::string name_for_stdout(std::string_view path);
// Escapes a message for standard error, which a person reads even if it goes to a file.
[[nodiscard]] std::string for_stderr(std::string_view message);

// Writes any bytes to standard output, which is buffered. Errors: system_error.
zk::Result<void> write_stdout(std::string_view bytes);
zk::Result<void> flush_stdout();

// Writes for_stdout(text) and a line feed. A failure is reported by the next flush_stdout().
void print_line(std::string_view text, Lines lines = Lines::escape);

// Writes "quorate COMMAND: MESSAGE" as one escaped line to standard error.
void report(std::string_view command, std::string_view message);

// Reports the error and returns its exit code: 2 for bad_arguments, and otherwise 1.
int report_failure(std::string_view command, const zk::Error& error);

}  // namespace quorate::cli
