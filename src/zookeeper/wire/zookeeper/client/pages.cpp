#include "zookeeper/wire/zookeeper/client/pages.hpp"

#include <utility>

#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::wire {

std::string encode_page_request(const ChildrenPageRequest& request) {
  std::string body;
  Writer writer(body);
  writer.write_string(request.path);
  writer.write_int(request.bytes);
  writer.write_long(request.start.order);
  writer.write_long(raw(request.start.zxid));
  write_page_names(writer, request.anchors);
  writer.write_bool(request.watch);
  return body;
}

std::optional<ChildrenPageReply> decode_page_reply(ByteView body) {
  Reader reader(body);
  ChildrenPageReply reply{.start = {.order = reader.read_long(), .zxid = Zxid{reader.read_long()}},
                          .anchors_gone = reader.read_int(),
                          .is_last = reader.read_bool(),
                          .stat = read_stat(reader),
                          .names = read_page_names(reader, body.size())};
  return reader.ok() ? std::optional(std::move(reply)) : std::nullopt;
}

}  // namespace quorate::wire
