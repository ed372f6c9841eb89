#include "programs/cli/history/change_text.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <fmt/format.h>
#include <span>
#include <utility>
#include <vector>

#include "programs/cli/znodes/notation.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "support/base/utf8.hpp"
#include "zookeeper/dump/notation.hpp"
#include "zookeeper/history/differences.hpp"
#include "zookeeper/history/login_text.hpp"
#include "zookeeper/history/net_changes.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t short_value_bytes_max = 60;

std::string whole_acl_text(const zk::Acl& acl, std::size_t entries_max = SIZE_MAX) {
  const std::string text = list_of(
      std::span(acl).first(std::min(acl.size(), entries_max)),
      [](const zk::AclEntry& entry) { return dump::acl_text(entry); }, ",");
  if (acl.empty()) {
    return "(withheld)";
  }
  return acl.size() > entries_max ? fmt::format("{} and {} more", text, acl.size() - entries_max) : text;
}

std::string acl_change_text(const zk::Acl& before, const zk::Acl& after) {
  constexpr std::size_t whole_bytes_max = 200;
  constexpr std::size_t entries_max = 10;
  const std::string old_text = whole_acl_text(before);
  const std::string new_text = whole_acl_text(after);
  if (before.empty() || after.empty()) {
    return fmt::format("ACL {} -> {}", whole_acl_text(before, entries_max), whole_acl_text(after, entries_max));
  }
  if (std::max(old_text.size(), new_text.size()) <= whole_bytes_max) {
    return fmt::format("ACL {} -> {}", old_text, new_text);
  }
  const zk::Acl removed = history::entries_missing_in(before, after);
  const zk::Acl added = history::entries_missing_in(after, before);
  if (removed.empty() && added.empty()) {
    return fmt::format("ACL has the same {} entries in another order", after.size());
  }
  return fmt::format("ACL {}{}{} ({} -> {} entries)",
                     removed.empty() ? "" : "loses " + whole_acl_text(removed, entries_max),
                     removed.empty() || added.empty() ? "" : " and ",
                     added.empty() ? "" : "gains " + whole_acl_text(added, entries_max), before.size(), after.size());
}

// Escapes unusual spaces, zero-width characters and combining marks as \uXXXX. `text` must be UTF-8.
std::string with_invisibles_escaped(std::string_view text) {
  constexpr auto ranges = std::to_array<std::pair<std::uint32_t, std::uint32_t>>({{0xA0, 0xA0},
                                                                                  {0xAD, 0xAD},
                                                                                  {0x300, 0x36F},
                                                                                  {0x2000, 0x200F},
                                                                                  {0x2028, 0x202F},
                                                                                  {0x205F, 0x2064},
                                                                                  {0x3000, 0x3000},
                                                                                  {0xFE00, 0xFE0F},
                                                                                  {0xFEFF, 0xFEFF}});
  std::string shown;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, std::max<std::size_t>(character_bytes(text), 1));
    std::uint32_t code = static_cast<unsigned char>(character.front()) & (0xFFU >> character.size());
    for (const char each : character.substr(1)) {
      code = (code << 6U) | (static_cast<unsigned char>(each) & 0x3FU);
    }
    const auto has_code = [code](const auto& range) { return code >= range.first && code <= range.second; };
    shown += std::ranges::any_of(ranges, has_code) ? fmt::format("\\u{:04X}", code) : std::string(character);
    text.remove_prefix(character.size());
  }
  return shown;
}

bool is_utf8_value(std::string_view value) {
  std::string storage;
  return as_utf8(value, storage) == value;
}

// Formats an excerpt of a value. Binary data is shown in hex, because in base64 the same bytes look different at
// different offsets, which makes excerpts hard to compare.
std::string piece_text(const history::ValuePiece& piece, std::size_t value_bytes, bool is_text) {
  return fmt::format("{}{}{}", piece.offset > 0 ? "..." : "",
                     is_text ? JsonWriter::format(piece.bytes) : "hex:" + bytes_to_hex(piece.bytes),
                     piece.offset + piece.bytes.size() < value_bytes ? "..." : "");
}

std::string long_change_text(std::string_view before, std::string_view after) {
  const history::ValueDifferences found = history::find_differences(before, after, 3, short_value_bytes_max);
  std::string text;
  for (const history::ValueDifference& place : found.places) {
    const bool is_text = is_utf8_value(place.before.bytes) && is_utf8_value(place.after.bytes);
    append_item(text,
                fmt::format("at byte {}: {} -> {}", place.offset, piece_text(place.before, before.size(), is_text),
                            piece_text(place.after, after.size(), is_text)),
                "; ");
  }
  return fmt::format("{} ({} -> {} bytes{})", text, before.size(), after.size(),
                     found.has_more ? "; more differs than is shown" : "");
}

}  // namespace

std::string counted_znodes(std::size_t count) {
  return fmt::format("{} znode{}", count, count == 1 ? "" : "s");
}

std::string short_value(const zk::ZnodeImage& image) {
  if (!image.has_data) {
    return "(withheld)";
  }
  const std::string text = znodes::value_text(history::head_of(image.data, short_value_bytes_max), image.is_null);
  return image.data.size() <= short_value_bytes_max ? text : fmt::format("{}... ({} bytes)", text, image.data.size());
}

std::string value_change_text(const zk::ZnodeImage& before, const zk::ZnodeImage& after) {
  const bool is_long = std::max(before.data.size(), after.data.size()) > short_value_bytes_max;
  if (!is_long || !before.has_data || !after.has_data || before.data.empty() || after.data.empty()) {
    return with_invisibles_escaped(fmt::format("{} -> {}", short_value(before), short_value(after)));
  }
  return before.data == after.data ? "the same value again, " + short_value(after)
                                   : with_invisibles_escaped(long_change_text(before.data, after.data));
}

std::string difference_text(const zk::ZnodeImage& before, const zk::ZnodeImage& after) {
  std::string text;
  if (history::has_other_data(before, after)) {
    append_item(text, value_change_text(before, after));
  }
  if (before.acl != after.acl) {
    append_item(text, acl_change_text(before.acl, after.acl));
  }
  if (history::has_other_kind(before, after)) {
    append_item(text, before.kind == after.kind
                          ? fmt::format("another {}", before.ttl_ms > 0 ? "TTL" : "owner")
                          : fmt::format("{} -> {}", zk::name_of(before.kind), zk::name_of(after.kind)));
  }
  return text;
}

std::optional<JsonWriter> image_json(std::string_view path, const zk::ZnodeImage* image) {
  if (image == nullptr) {
    return std::nullopt;
  }
  JsonWriter json =
      image->has_data ? dump::znode_json(path, image->data, image->is_null) : json_line().field("path", path);
  std::vector<std::string> acl(image->acl.size());
  std::ranges::transform(image->acl, acl.begin(), dump::acl_text);
  return json.field("acl", acl)
      .field("kind", zk::name_of(image->kind))
      .field("ttl_ms", image->ttl_ms > 0 ? std::optional(image->ttl_ms) : std::nullopt)
      .text_or_null("ephemeral_owner", image->ephemeral_owner == 0 ? "" : hex_id(image->ephemeral_owner))
      .field("czxid", image->czxid)
      .field("mzxid", image->mzxid)
      .field("ctime", image->ctime)
      .field("mtime", image->mtime)
      .field("version", image->version)
      .field("aversion", image->aversion)
      .field("counter", image->wide_counter());
}

JsonWriter change_json(const zk::Change& change) {
  std::optional<JsonWriter> author;
  if (change.author) {
    const std::vector<std::string> identities = vector_of(
        change.author->identities, [](const zk::Identity& identity) { return identity.scheme + ":" + identity.id; });
    author = json_line()
                 .text_or_null("session", change.author->session_id == 0 ? "" : hex_id(change.author->session_id))
                 .field("server", change.author->server_id)
                 .text_or_null("address", change.author->address)
                 .field("identities", identities)
                 .field("fingerprints", history::fingerprints_of(*change.author));
  }
  return json_line()
      .field("type", zk::name_of(change.type))
      .field("path", change.path)
      .field("zxid", change.position.zxid)
      .field("ordinal", change.position.ordinal)
      .field("time", change.time_ms)
      .field("cause", zk::name_of(change.cause))
      .field("author", author)
      .field("before", image_json(change.path, change.before ? &*change.before : nullptr))
      .field("after", image_json(change.path, change.after ? &*change.after : nullptr));
}

}  // namespace quorate::cli
