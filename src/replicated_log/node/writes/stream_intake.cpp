#include "replicated_log/node/writes/stream_intake.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/limits.hpp"

namespace quorate::node {
namespace {

// The size limit of one sender's queue. It exceeds what a sender can have in flight.
constexpr std::size_t queue_bytes_max = stream_window_bytes + limits::batch_bytes_max;

}  // namespace

// One server's share of a proposal.
struct StreamIntake::Share {
  raft::ProposalRoom& room;
  std::size_t bytes = 0;  // The size of the share. The last command may exceed it.
  std::size_t taken = 0;
  bool has_room = true;

  bool operator()(std::size_t command_bytes) {
    if (taken > bytes) {
      return false;
    }
    has_room = room.take(command_bytes);
    taken += has_room ? command_bytes : 0;
    return has_room;
  }
};

StreamIntake::Queue& StreamIntake::queue_of(NodeId server) {
  const auto found = std::ranges::find(queues_, server, &Queue::server);
  if (found != queues_.end()) {
    return *found;
  }
  queues_.push_back(Queue{.server = server, .commands = {}});
  return queues_.back();
}

std::optional<std::uint64_t> StreamIntake::offer(formats::StreamWrites&& writes) {
  ensure(in_log_.has_value(), "learn_log() is called before the first offer() (R-318)");
  Queue& queue = queue_of(writes.stream.server);
  std::uint64_t number = writes.first;
  for (Blob& command : writes.commands) {
    if (queue.bytes > queue_bytes_max) {
      return std::nullopt;
    }
    switch (in_log_->judge(writes.stream, number)) {
      case StreamVerdict::execute:
        queue.bytes += command.size();
        queue.commands.push_back(std::move(command));
        break;
      case StreamVerdict::repeated:
        break;
      case StreamVerdict::gap:
        return in_log_->next(writes.stream);
      case StreamVerdict::older_start:
        return std::nullopt;
    }
    ++number;
  }
  return std::nullopt;
}

std::size_t StreamIntake::waiting() const {
  return total_of<std::size_t>(queues_, [](const Queue& queue) { return queue.commands.size(); });
}

void StreamIntake::gather(OwnStream& own, raft::ProposalRoom room, std::vector<Blob>& into) {
  gathered_from_.clear();
  const auto waiting =
      static_cast<std::size_t>(std::ranges::count_if(queues_, [](const Queue& queue) { return queue.bytes > 0; })) +
      (own.waiting() > 0 ? 1 : 0);
  if (waiting == 0) {
    return;
  }
  const std::size_t share_bytes = room.bytes() / waiting;
  const std::size_t servers = 1 + queues_.size();
  for (std::size_t i = 0; i < servers; ++i) {
    const std::size_t server = (turn_ + i) % servers;
    Share share{.room = room, .bytes = share_bytes};
    if (server == 0) {
      own.take(into, share);
    } else {
      Queue& queue = queues_[server - 1];
      while (!queue.commands.empty() && share(queue.commands.front().size())) {
        queue.bytes -= queue.commands.front().size();
        into.push_back(queue.commands.pop_front());
      }
      if (share.taken > 0) {
        gathered_from_.push_back(queue.server);
      }
    }
    if (!share.has_room) {
      turn_ = server;  // The next call starts with the server whose write did not fit.
      return;
    }
  }
}

}  // namespace quorate::node
