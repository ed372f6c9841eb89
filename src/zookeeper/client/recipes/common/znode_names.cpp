#include "zookeeper/client/recipes/common/znode_names.hpp"

#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::client::recipes {

std::optional<std::int64_t> item_number(std::string_view name) {
  const bool is_item = name.starts_with("entry-") && name.size() >= item_prefix_bytes + sequence_digits &&
                       name.find_last_not_of("0123456789") == item_prefix_bytes - 1;
  return is_item ? parse_number<std::int64_t>(name.substr(item_prefix_bytes)) : std::nullopt;
}

zk::Result<void> check_recipe_path(std::string_view path) {
  if (!tree::is_valid_path(path)) {
    return zk::error(zk::Code::bad_arguments, "'" + std::string(path) + "' is not a valid path");
  }
  return {};
}

zk::Error sequence_used_up(std::string_view parent) {
  return {.code = zk::Code::limit_reached,
          .message = std::string(parent) +
                     ": its sequence numbers are used up; they start anew once it is empty, "
                     "if the client may replace it and read its whole ACL"};
}

std::string draw_hex(Prng& prng) {
  const std::string high = hex_digits(prng.next_u64());
  return high + hex_digits(prng.next_u64());
}

std::string draw_uuid(Prng& prng) {
  std::string uuid = draw_hex(prng);
  for (const std::size_t at : {8U, 13U, 18U, 23U}) {
    uuid.insert(at, 1, '-');
  }
  return uuid;
}

}  // namespace quorate::client::recipes
