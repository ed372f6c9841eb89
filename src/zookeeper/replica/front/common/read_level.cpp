#include "zookeeper/replica/front/common/read_level.hpp"

namespace quorate::replica {

std::optional<ReadLevel> parse_read_level(std::string_view text) {
  if (text == "session") {
    return ReadLevel::session;
  }
  if (text == "linearizable") {
    return ReadLevel::linearizable;
  }
  if (text == "lease") {
    return ReadLevel::lease;
  }
  return std::nullopt;
}

}  // namespace quorate::replica
