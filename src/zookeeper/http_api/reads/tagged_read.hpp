#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "zookeeper/http_api/reads/feed_waiters.hpp"
#include "zookeeper/http_api/reads/read_extent.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {

// A read whose answer has a tag, which stands for the state that it shows. A tag is a hash of replicated facts that the
// caller may see, so it is equal at all servers (W-503).
class TaggedRead {
 public:
  virtual ~TaggedRead() = default;

  // Runs a slice on the main loop, and returns true to be called again. If its tag turns out to be `known`, it may end
  // without preparing an answer.
  virtual bool advance(MainLoop& loop, SliceTimer& timer, std::optional<std::uint64_t> known) = 0;
  [[nodiscard]] virtual std::optional<std::uint64_t> tag() const = 0;
  // Whether the tree has changed under the read, so that its tag equals no other.
  [[nodiscard]] virtual bool is_outdated() const { return false; }
  // Runs on the HTTP thread, because encoding large values would block the main loop for milliseconds.
  virtual void answer() = 0;
};

[[nodiscard]] std::uint64_t tag_of(std::string_view name, std::initializer_list<std::int64_t> facts);

// A missing or forbidden znode has a tag too, so that a caller can wait for it to appear.
[[nodiscard]] std::uint64_t tag_of_refusal(tree::Status status);
void refuse_with_tag(const ApiCall& call, tree::Status status, const ReadPoint& point);

// Answers the call with a read that `make` returns. With the parameters wait_ms and tag, it first waits until a read
// has another tag (W-504).
void answer_tagged_read(ReadGate& gate, FeedWaiters& waiters, const ApiCall& call, ReadExtent extent,
                        std::function<std::shared_ptr<TaggedRead>()> make);

}  // namespace quorate::http_api
