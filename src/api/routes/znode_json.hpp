#pragma once

// Helpers that the znode routes share to write their JSON answers.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/routes/api_call.hpp"
#include "base/json_writer.hpp"
#include "tree/common/status.hpp"
#include "tree/common/types.hpp"

namespace quorate::api {

[[nodiscard]] int http_status_of(tree::Status status);
// Answers with ZooKeeper's name for `status`, which is not ok, and a sentence about `path`.
void fail_with(const ApiCall& call, tree::Status status, std::string_view path, std::string_view addition = {});

// Writes the key "stat".
void write_stat(JsonWriter& json, const tree::Stat& stat);

// Writes the permission bits as an array of names such as "read".
void write_permissions(JsonWriter& json, std::string_view key, std::int32_t bits);
// Writes the keys "acl", without password hashes, and "acl_entries".
void write_acl(JsonWriter& json, tree::AclView acl);
// Writes UTF-8 data under the key "data", and any other data under "data_hex". Both keys are null without data.
void write_bytes(JsonWriter& json, std::optional<std::string_view> data);
// Like write_bytes(), but adds "data_null", which distinguishes a null value from one that is withheld.
void write_data(JsonWriter& json, std::optional<std::string_view> data, bool is_null);

// Capitalizes an internal error message and appends a full stop.
[[nodiscard]] std::string as_sentence(std::string message);

}  // namespace quorate::api
