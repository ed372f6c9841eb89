#include "zookeeper/replica/writes/write_queue.hpp"

#include <utility>

namespace quorate::replica {

namespace {

node::Caller caller_of(std::uint32_t front, ConnectionRef connection) {
  static_assert(Origin::nobody == node::Caller::nobody);
  return {.thread = front, .connection = (std::uint64_t{connection.slot} << 32U) | connection.life};
}

}  // namespace

[[gnu::flatten]] void WriteQueue::enqueue(wire::Command& command, Origin&& origin) {
  writes_.enqueue(caller_of(origin.front, origin.connection),
                  [&command](std::string& out, const formats::StreamId& stream, std::uint64_t number) {
                    command.stream = stream;
                    command.number = number;
                    wire::encode_command(out, command);
                  });
  if (origin.front != Origin::nobody) {
    pending_growth_ += origin.growth;
    waiting_.push_back({.number = command.number, .origin = std::move(origin)});
  }
}

void WriteQueue::decide(wire::CommandKind kind, ByteView request, SessionId session, std::uint32_t generation) {
  wire::Command command{
      .kind = kind, .stream = {}, .session = session, .generation = generation, .credentials = {}, .request = request};
  enqueue(command, Origin{});
}

void WriteQueue::withdraw(std::uint32_t front, ConnectionRef connection) {
  writes_.withdraw(caller_of(front, connection));
}

[[gnu::flatten]] Origin WriteQueue::resolve(std::uint64_t number) {
  if (waiting_.empty() || waiting_.front().number != number) {
    return {};
  }
  pending_growth_ -= waiting_.front().origin.growth;
  return waiting_.pop_front().origin;
}

void WriteQueue::on_installed() {
  while (!waiting_.empty() && waiting_.front().number < writes_.first_unapplied()) {
    pending_growth_ -= waiting_.pop_front().origin.growth;
  }
}

}  // namespace quorate::replica
