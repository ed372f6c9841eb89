#pragma once

// Asks a cluster's /api/v1/, and reads its answers.

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "programs/cli/reports/commands.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::reports {

using Json = nlohmann::json;

struct ApiRequest {
  std::string route{};
  const char* key = "";               // A JSON key that every successful answer contains.
  std::optional<std::string> body{};  // If set, the request is a POST with this body.
};

struct ApiAnswer {
  std::string text{};
  Json json{};
};

// Tries the target's servers in turn. Errors: invalid for the arguments, and otherwise refused.
[[nodiscard]] Result<ApiAnswer> ask_any_admin(std::string_view command, const ConnectionOptions& connection,
                                              const ApiRequest& request);

// Prints the raw `answer` with --json, and otherwise calls `print`. Returns the exit code.
int print_answer(std::string_view command, const ReportOptions& options, const Result<ApiAnswer>& answer,
                 const std::function<void(const Json&)>& print);
// Calls ask_any_admin() and then print_answer().
int show_answer(std::string_view command, const ReportOptions& options, const ApiRequest& request,
                const std::function<void(const Json&)>& print);

// Parses JSON up to a limited depth. Malformed text gives a value without members.
[[nodiscard]] Json parse_answer(const std::string& text);

// These accessors treat a missing or wrongly typed member as empty, so that no answer can make the JSON library throw.
[[nodiscard]] const Json& member_of(const Json& object, const char* name);
// Returns the member as text. The elements of an array are joined with commas.
[[nodiscard]] std::string text_at(const Json& object, const char* name);
[[nodiscard]] std::string duration_at(const Json& object, const char* name);
[[nodiscard]] std::string time_at(const Json& object, const char* name);

// Aligns the columns. An empty cell is shown as a dash.
void print_table(std::vector<std::vector<std::string>> rows);

}  // namespace quorate::cli::reports
