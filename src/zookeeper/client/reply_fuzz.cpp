// Whatever a server sends, the client neither crashes nor loses a call. The bytes are tried as the body of every
// operation's reply, and then as the stream that a session with calls and watches receives.

#include <cstddef>
#include <cstdint>
#include <string>

#include "support/base/ensure.hpp"
#include "zookeeper/client/scope.hpp"
#include "zookeeper/client/session.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::client {
namespace {

constexpr int fuzzed_calls = 8;

// Call number `kind` is made first, so that it gets xid 1.
void make_call(Scope& scope, int kind, int& completed) {
  const auto count = [&completed](const auto&) { ++completed; };
  switch (kind % fuzzed_calls) {
    case 0:
      scope.watch_data("/a", {}, count);
      break;
    case 1:
      scope.watch_children("/a", {}, count);
      break;
    case 2:
      scope.add_watch("/", zk::WatchMode::recursive, {}, count);
      break;
    case 3:
      scope.create("/a", "", {}, count);
      break;
    case 4:
      scope.multi({zk::Op::create("/a"), zk::Op::set("/a", "")}, count);
      break;
    case 5:
      scope.multi_read({zk::ReadOp::get("/a"), zk::ReadOp::children("/a")}, count);
      break;
    case 6:
      scope.get_acl("/a", count);
      break;
    default:
      scope.ephemerals("/", count);
  }
}

void feed_session(ByteView stream, int first_call) {
  const MonoTime now{1};
  const ConnectionId connection{1};
  int completed = 0;
  Session session({.servers = "a/root", .renew_session = true, .max_reply_bytes = 1024}, Prng(1), now);
  for (int call = 0; call < fuzzed_calls; ++call) {
    make_call(session.background(), first_call + call, completed);
  }
  session.tick(now);
  session.on_connected(connection, now);
  std::string grant;
  wire::encode_connect_reply(grant, {.timeout_ms = 4000, .session = SessionId{1}});
  session.on_bytes(connection, grant, now);
  session.tick(now);
  session.on_bytes(connection, stream.substr(0, stream.size() / 2), now);
  session.on_bytes(connection, stream.substr(stream.size() / 2), now);
  session.tick(after_ms(now, 60'000));
  ensure(completed == fuzzed_calls, "every call completes exactly once");
}

void fuzz_replies(ByteView bytes) {
  (void)wire::decode_session_grant(bytes);
  (void)wire::decode_notification(bytes);
  (void)wire::decode_multi_reply(bytes, 100);
  for (const wire::OpcodeInfo& info : wire::opcode_table()) {
    (void)wire::decode_reply(info.opcode, bytes);
  }
  std::string reply;
  wire::Writer writer(reply);
  const std::size_t frame = writer.begin_frame();
  writer.write_int(1);
  writer.write_long(1);
  writer.write_int(0);
  reply.append(bytes);
  writer.end_frame(frame);
  for (int call = 0; call < fuzzed_calls; ++call) {
    feed_session(bytes, call);
    feed_session(reply, call);
  }
}

}  // namespace
}  // namespace quorate::client

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  quorate::client::fuzz_replies(quorate::ByteView(reinterpret_cast<const char*>(data), size));
  return 0;
}
