#include "zookeeper/wire/zookeeper/children_page.hpp"

#include <utility>

#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::wire {

std::optional<ChildrenPageRequest> decode_page_request(ByteView body) {
  Reader reader(body);
  ChildrenPageRequest request{.path = reader.read_string(),
                              .bytes = reader.read_int(),
                              .start = {.order = reader.read_long(), .zxid = Zxid{reader.read_long()}},
                              .anchors = read_page_names(reader, page_anchors_max),
                              .watch = reader.read_bool()};
  return reader.ok() ? std::optional(std::move(request)) : std::nullopt;
}

void encode_page_reply(std::string& out, std::int32_t xid, Zxid zxid, const ChildrenPageReply& reply) {
  Writer writer(out);
  const std::size_t frame = writer.begin_frame();
  writer.write_int(xid);
  writer.write_long(raw(zxid));
  writer.write_int(0);  // No error.
  writer.write_long(reply.start.order);
  writer.write_long(raw(reply.start.zxid));
  writer.write_int(reply.anchors_gone);
  writer.write_bool(reply.is_last);
  write_stat(writer, reply.stat);
  write_page_names(writer, reply.names);
  writer.end_frame(frame);
}

}  // namespace quorate::wire
