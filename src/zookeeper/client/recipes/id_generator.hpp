#pragma once

#include <cstdint>
#include <string>

#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::IdGenerator. A single multi creates a child, sets it to obtain its Stat, and deletes it.
// The id is that child's czxid. A lost reply therefore leaves nothing behind (T-02), and there is no 32-bit sequence
// number to run out (T-08).
class IdGenerator {
 public:
  IdGenerator(Session& session, std::string path);

  // Only one call may be pending at a time.
  void next(zk::Callback<std::int64_t> done);

 private:
  void draw();
  void on_error(const zk::Error& error);

  std::string path_;
  zk::Callback<std::int64_t> done_;
  Retrying scope_;
};

}  // namespace quorate::client::recipes
