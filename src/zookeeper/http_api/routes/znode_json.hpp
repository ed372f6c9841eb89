#pragma once

// Helpers that the znode routes share to write their JSON answers.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"
#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::http_api {

inline constexpr std::size_t acl_entries_max = 1000;  // The most entries of an ACL that the API shows or takes.

[[nodiscard]] int http_status_of(tree::Status status);
// Answers with ZooKeeper's name for `status`, which is not ok, and a sentence about `path`. `json` may hold further
// keys.
void fail_with(const ApiCall& call, tree::Status status, std::string_view path, JsonWriter json = JsonWriter());

// Writes the key "stat", from the tree's Stat or from that of the client library.
void write_stat(JsonWriter& json, const auto& stat) {
  json.key("stat").begin_object();
  json.field("czxid", hex_id(raw(Zxid{stat.czxid})));
  json.field("mzxid", hex_id(raw(Zxid{stat.mzxid})));
  json.field("pzxid", hex_id(raw(Zxid{stat.pzxid})));
  json.field("ctime_ms", raw(WallTime{stat.ctime}));
  json.field("mtime_ms", raw(WallTime{stat.mtime}));
  json.field("version", stat.version);
  json.field("cversion", stat.cversion);
  json.field("aversion", stat.aversion);
  json.text_or_null("ephemeral_owner", stat.ephemeral_owner == 0 ? "" : hex_id(stat.ephemeral_owner));
  json.field("data_length", stat.data_length);
  json.field("num_children", stat.num_children);
  json.end();
}

// Writes the permission bits as an array of names such as "read".
void write_permissions(JsonWriter& json, std::string_view key, std::int32_t bits);
// Writes the key "acl".
void write_acl_entries(JsonWriter& json, tree::AclView acl, bool with_hashes);
// Writes the keys "acl", without password hashes, and "acl_entries".
void write_acl(JsonWriter& json, tree::AclView acl);
// Writes UTF-8 data under the key "data", and any other data under "data_hex". Both keys are null without data.
void write_bytes(JsonWriter& json, std::optional<std::string_view> data);
// Like write_bytes(), but adds "data_null", which distinguishes a null value from one that is withheld.
void write_data(JsonWriter& json, std::optional<std::string_view> data, bool is_null);

// Capitalizes an internal error message and appends a full stop.
[[nodiscard]] std::string as_sentence(std::string message);

}  // namespace quorate::http_api
