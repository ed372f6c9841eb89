#pragma once

// The AdminServer commands that show a status snapshot, with ZooKeeper's keys and types (operations 3.2).

#include <span>
#include <string_view>
#include <vector>

#include "support/base/json_writer.hpp"
#include "zookeeper/admin/four_letter_words.hpp"
#include "zookeeper/admin/status.hpp"

namespace quorate::admin {

inline constexpr std::string_view not_serving_error = "This ZooKeeper instance is not currently serving requests";

struct StatusCommand {
  std::vector<std::string_view> names;  // The primary name, then aliases.
  Parts parts;                          // What `write` reads besides Snapshot::server.
  // Writes the command's JSON fields, and returns the text for the key "error", which is empty on success. If a list in
  // the snapshot is incomplete, it adds `"truncated" : true`.
  std::string_view (*write)(const Snapshot& snapshot, JsonWriter& json) = nullptr;
  // If false, the command also answers without a leader, and from an empty snapshot while the server starts.
  bool needs_serving = true;
};

[[nodiscard]] std::span<const StatusCommand> status_commands();

}  // namespace quorate::admin
