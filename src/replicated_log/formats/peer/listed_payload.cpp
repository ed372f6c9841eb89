#include "replicated_log/formats/peer/listed_payload.hpp"

#include <algorithm>
#include <functional>

#include "replicated_log/formats/peer/payload_fields.hpp"

namespace quorate::formats {

void encode_listed_servers(std::string& out, const ListedServers& listed, FrameCounter& counter) {
  const std::size_t begun = begin_frame(out);
  FieldWriter writer(out);
  const auto write_id = [](FieldWriter& to, NodeId id) { to.server(id); };
  writer.list(listed.ids, 1, write_id);
  writer.list(listed.observers, 1, write_id);
  if (!listed.groups.empty()) {
    writer.groups(listed.groups);
  }
  finish_frame(out, begun, FrameType::listed_servers, counter);
}

Result<ListedServers> decode_listed_servers(const Frame& frame) {
  FieldReader reader(frame.payload);
  const auto read_ids = [&reader](std::vector<NodeId>& ids) {
    reader.list(ids, 1, [](FieldReader& from, NodeId& id) { from.server(id); });
    return std::ranges::adjacent_find(ids, std::greater_equal<>()) == ids.end();
  };
  ListedServers listed;
  // A configuration file always lists a voter. An empty list would be taken as a wish to retire every member.
  bool is_valid = read_ids(listed.ids) && !listed.ids.empty() && read_ids(listed.observers) &&
                  std::ranges::includes(listed.ids, listed.observers);
  if (is_valid && !reader.finished()) {
    reader.groups(listed.groups);
    is_valid = !listed.groups.empty();
  }
  if (!is_valid || !reader.finished()) {
    return failure(ErrorCode::corrupt, "peer message: the list of configured servers is malformed");
  }
  return listed;
}

}  // namespace quorate::formats
