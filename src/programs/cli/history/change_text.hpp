#pragma once

// Formats changes as text and as JSON. Print the text with print_line(), which escapes control characters in paths.

#include <cstddef>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <string_view>

#include "support/base/json_writer.hpp"

namespace quorate::cli {

// "1 znode", "43 znodes".
[[nodiscard]] std::string counted_znodes(std::size_t count);
// The data on one line, cut off if it is long.
[[nodiscard]] std::string short_value(const zk::ZnodeImage& image);
// Shows both values if they are short, and otherwise only the places where they differ (H-520).
[[nodiscard]] std::string value_change_text(const zk::ZnodeImage& before, const zk::ZnodeImage& after);
// Describes how two images of a znode differ, such as `"a" -> "b"` or `ACL world:anyone:r -> ...`.
[[nodiscard]] std::string difference_text(const zk::ZnodeImage& before, const zk::ZnodeImage& after);

// Returns nothing if `image` is null.
[[nodiscard]] std::optional<JsonWriter> image_json(std::string_view path, const zk::ZnodeImage* image);
[[nodiscard]] JsonWriter change_json(const zk::Change& change);

}  // namespace quorate::cli
