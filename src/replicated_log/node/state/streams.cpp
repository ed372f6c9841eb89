#include "replicated_log/node/state/streams.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::node {

StreamTable::StreamTable(std::vector<formats::StreamPosition> positions) : positions_(std::move(positions)) {
  std::ranges::sort(positions_, {}, [](const formats::StreamPosition& position) { return position.stream.server; });
  for (std::size_t i = 1; i < positions_.size(); ++i) {
    ensure(positions_[i - 1].stream.server != positions_[i].stream.server, "a member has one position");
  }
}

StreamVerdict StreamTable::judge(const formats::StreamId& stream, std::uint64_t number) {
  for (formats::StreamPosition& position : positions_) {
    if (position.stream == stream) {
      if (number == position.number + 1) {
        position.number = number;
        return StreamVerdict::execute;
      }
      return number <= position.number ? StreamVerdict::repeated : StreamVerdict::gap;
    }
  }
  return judge_new(stream, number);
}

[[gnu::noinline]] StreamVerdict StreamTable::judge_new(const formats::StreamId& stream, std::uint64_t number) {
  const auto at = std::ranges::lower_bound(
      positions_, stream.server, {}, [](const formats::StreamPosition& position) { return position.stream.server; });
  const bool known = at != positions_.end() && at->stream.server == stream.server;
  if (known && at->stream.incarnation == stream.incarnation && stream.start < at->stream.start) {
    return StreamVerdict::older_start;
  }
  if (number != 1) {
    return StreamVerdict::gap;
  }
  const formats::StreamPosition first{.stream = stream, .number = 1};
  if (known) {
    *at = first;
  } else {
    positions_.insert(at, first);
  }
  return StreamVerdict::execute;
}

const formats::StreamPosition* StreamTable::find(NodeId server) const {
  const auto at = std::ranges::find(positions_, server,
                                    [](const formats::StreamPosition& position) { return position.stream.server; });
  return at == positions_.end() ? nullptr : &*at;
}

std::uint64_t StreamTable::next(const formats::StreamId& stream) const {
  const formats::StreamPosition* position = find(stream.server);
  if (position == nullptr || position->stream.incarnation != stream.incarnation) {
    return 1;
  }
  if (stream.start < position->stream.start) {
    return 0;
  }
  return stream.start == position->stream.start ? position->number + 1 : 1;
}

std::uint64_t StreamTable::digest() const {
  std::uint64_t digest = positions_.size();
  for (const formats::StreamPosition& position : positions_) {
    const std::array<std::uint64_t, 4> words{raw(position.stream.server), position.stream.incarnation,
                                             position.stream.start, position.number};
    digest = checksum(ByteView(reinterpret_cast<const char*>(words.data()), sizeof(words)), digest);
  }
  return digest;
}

void StreamTable::keep_members(const raft::Configuration& configuration) {
  std::erase_if(positions_, [&configuration](const formats::StreamPosition& position) {
    return !is_of_member(configuration, position.stream);
  });
}

bool is_of_member(const raft::Configuration& configuration, const formats::StreamId& stream) {
  const raft::Member* member = raft::find_member(configuration, stream.server);
  return member != nullptr && member->incarnation_high == stream.incarnation;
}

}  // namespace quorate::node
