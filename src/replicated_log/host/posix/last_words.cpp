#include "replicated_log/host/posix/last_words.hpp"

#include <algorithm>
#include <atomic>
#include <fmt/format.h>
#include <variant>

#include "replicated_log/raft/describe.hpp"
#include "support/base/ensure.hpp"

namespace quorate::host {
namespace {

std::atomic<const LastWords*> speaker = nullptr;

std::string speak() {
  const LastWords* const last = speaker;
  return last == nullptr ? std::string() : last->text();
}

raft::Message without_load(const raft::Message& message) {
  if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
    return raft::AppendRequest{.term = append->term,
                               .previous = append->previous,
                               .commit = append->commit,
                               .sequence = append->sequence,
                               .entries = {}};
  }
  if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&message)) {
    return raft::SnapshotChunk{
        .term = chunk->term, .id = chunk->id, .offset = chunk->offset, .total = chunk->total, .bytes = {}};
  }
  return message;
}

}  // namespace

LastWords::LastWords(const raft::Core& core) : core_(core) {
  speaker = this;
  set_failure_context(speak);
}

LastWords::~LastWords() {
  const LastWords* own = this;
  speaker.compare_exchange_strong(own, nullptr);
}

void LastWords::before_message(NodeId from, const formats::PeerMessage& message, MonoTime now) {
  const auto* const to_core = std::get_if<raft::Message>(&message);
  heard_[count_++ % heard_.size()] = Heard{
      .at = now, .from = from, .message = to_core == nullptr ? std::nullopt : std::optional(without_load(*to_core))};
}

std::string LastWords::text() const {
  std::string text = raft::describe(core_) + "\n";
  const std::size_t first = count_ - std::min(count_, heard_.size());
  for (std::size_t each = first; each < count_; ++each) {
    const Heard& heard = heard_[each % heard_.size()];
    text += fmt::format("  {:.6f} s from server {}: {}\n", static_cast<double>(raw(heard.at)) / 1e6, raw(heard.from),
                        heard.message ? raft::describe(*heard.message) : "forwarded writes or session updates");
  }
  return text;
}

}  // namespace quorate::host
