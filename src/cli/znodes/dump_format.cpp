#include "cli/znodes/dump_format.hpp"

#include <fmt/format.h>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "cli/connect/base64.hpp"
#include "cli/connect/json.hpp"
#include "cli/znodes/notation.hpp"
#include "tree/path.hpp"

namespace quorate::cli::znodes {

namespace {

std::unexpected<zk::Error> invalid_dump(std::string_view why) {
  return zk::error(zk::Code::bad_arguments, std::string(why));
}

zk::Result<void> read_dumped_acl(const nlohmann::json& value, zk::Acl& acl) {
  if (!value.is_array() || value.empty()) {
    return invalid_dump("acl must be an array with at least one entry");
  }
  for (const nlohmann::json& text : value) {
    if (!text.is_string()) {
      return invalid_dump("each entry of acl must be a string");
    }
    zk::Result<zk::AclEntry> entry = parse_acl_entry(text.get_ref<const std::string&>());
    if (!entry) {
      return std::unexpected(entry.error());
    }
    acl.push_back(std::move(*entry));
  }
  return {};
}

zk::Result<void> read_dumped_member(const std::string& key, nlohmann::json& value, DumpedZnode& znode) {
  if (key == "path" && value.is_string()) {
    znode.path = std::move(value.get_ref<std::string&>());
  } else if (key == "data" && value.is_string()) {
    znode.data = std::move(value.get_ref<std::string&>());
  } else if (key == "data" && value.is_null()) {
    znode.is_null = true;
  } else if (key == "data_base64" && value.is_string()) {
    std::optional<std::string> bytes = from_base64(value.get_ref<const std::string&>());
    if (!bytes) {
      return invalid_dump("data_base64 is not base64");
    }
    znode.data = std::move(*bytes);
  } else if (key == "ephemeral" && value.is_boolean()) {
    znode.is_ephemeral = value.get<bool>();
  } else if (key == "acl") {
    return read_dumped_acl(value, znode.acl);
  } else {
    return invalid_dump(fmt::format("the key '{}' is unknown or has a value of the wrong type", key));
  }
  return {};
}

// `is_ephemeral` has the znodes that came before.
zk::Result<DumpedZnode> read_dumped_znode(nlohmann::json& record,
                                          const std::map<std::string, bool, std::less<>>& is_ephemeral) {
  if (!record.is_object() || !record.contains("path")) {
    return invalid_dump("expected an object with a path");
  }
  if (record.contains("data") && record.contains("data_base64")) {
    return invalid_dump("it has both data and data_base64");
  }
  DumpedZnode znode;
  for (auto& [key, value] : record.get_ref<nlohmann::json::object_t&>()) {
    if (const zk::Result<void> read = read_dumped_member(key, value, znode); !read) {
      return std::unexpected(read.error());
    }
  }
  if (const zk::Result<void> valid = check_path(znode.path); !valid) {
    return std::unexpected(valid.error());
  }
  if (is_ephemeral.contains(znode.path)) {
    return invalid_dump(znode.path + " is listed twice");
  }
  if (znode.path != "/") {
    const auto parent = is_ephemeral.find(tree::parent_of(znode.path));
    if (parent == is_ephemeral.end() || parent->second) {
      return invalid_dump(fmt::format("the parent of {} must come before it, and must not be ephemeral", znode.path));
    }
  }
  return znode;
}

}  // namespace

std::string dump_record(const DumpedZnode& znode) {
  JsonObject record;
  record.text("path", znode.path).data(znode.data, znode.is_null);
  std::vector<std::string> entries;
  entries.reserve(znode.acl.size());
  for (const zk::AclEntry& entry : znode.acl) {
    entries.push_back(acl_text(entry));
  }
  if (!entries.empty()) {
    record.raw("acl", json_strings(entries));
  }
  if (znode.is_ephemeral) {
    record.boolean("ephemeral", true);
  }
  return record.str();
}

zk::Result<std::vector<DumpedZnode>> parse_dump(std::string_view text) {
  if (text.contains('\0')) {  // The parser would take it for the end of the input.
    return invalid_dump("the input is not JSON: it contains a NUL byte");
  }
  nlohmann::json document;
  try {
    document = nlohmann::json::parse(text);
  } catch (const nlohmann::json::exception& error) {
    const std::string_view what = error.what();
    return invalid_dump(fmt::format("the input is not JSON: {}", what.substr(what.find(' ') + 1, 200)));
  }
  if (!document.is_object() || document["format"] != "quorate-dump") {
    return invalid_dump("the input is not the output of quorate dump");
  }
  if (document["version"] != 1) {
    return invalid_dump("this release reads only version 1 of the dump format");
  }
  nlohmann::json& records = document["znodes"];
  if (!records.is_array() || records.empty()) {
    return invalid_dump("znodes must be an array that starts with the path /");
  }
  std::vector<DumpedZnode> dumped;
  std::map<std::string, bool, std::less<>> is_ephemeral;
  for (nlohmann::json& record : records) {
    zk::Result<DumpedZnode> znode = read_dumped_znode(record, is_ephemeral);
    if (!znode) {
      return invalid_dump(fmt::format("znode {} of the input: {}", dumped.size() + 1, znode.error().message));
    }
    is_ephemeral.emplace(znode->path, znode->is_ephemeral);
    dumped.push_back(std::move(*znode));
  }
  return dumped;
}

}  // namespace quorate::cli::znodes
