#include "programs/cli/znodes/notation.hpp"

#include <fmt/format.h>
#include <optional>

#include "support/base/text.hpp"
#include "support/base/utf8.hpp"
#include "support/net/time_text.hpp"
#include "zookeeper/dump/base64.hpp"

namespace quorate::cli::znodes {

namespace {

std::string local_time_text(std::int64_t milliseconds) {
  return net::local_text(WallTime{milliseconds}, "%a %b %d %T %Z %Y");
}

}  // namespace

std::string stat_text(const zk::Stat& stat) {
  return fmt::format(
      "cZxid = {}\nctime = {}\nmZxid = {}\nmtime = {}\npZxid = {}\ncversion = {}\ndataVersion = {}\naclVersion = {}\n"
      "ephemeralOwner = {}\ndataLength = {}\nnumChildren = {}",
      hex_id(stat.czxid), local_time_text(stat.ctime), hex_id(stat.mzxid), local_time_text(stat.mtime),
      hex_id(stat.pzxid), stat.cversion, stat.version, stat.aversion, hex_id(stat.ephemeral_owner), stat.data_length,
      stat.num_children);
}

std::string value_text(std::string_view data, bool is_null) {
  std::string storage;
  return is_null                          ? "null"
         : as_utf8(data, storage) == data ? JsonWriter::format(data)
                                          : "base64:" + dump::to_base64(data);
}

JsonWriter stat_json(const zk::Stat& stat, bool has_children) {
  const auto if_known = [has_children](std::int64_t number) {
    return has_children ? std::optional(number) : std::nullopt;
  };
  // A session id is a string because it uses all 64 bits, and many JSON readers keep only 53.
  return json_line()
      .field("czxid", stat.czxid)
      .field("mzxid", stat.mzxid)
      .field("pzxid", if_known(stat.pzxid))
      .field("ctime", stat.ctime)
      .field("mtime", stat.mtime)
      .field("version", stat.version)
      .field("cversion", if_known(stat.cversion))
      .field("aversion", stat.aversion)
      .text_or_null("ephemeral_owner", stat.ephemeral_owner == 0 ? "" : hex_id(stat.ephemeral_owner))
      .field("data_length", stat.data_length)
      .field("num_children", if_known(stat.num_children));
}

}  // namespace quorate::cli::znodes
