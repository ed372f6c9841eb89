#pragma once

#include <cstdint>
#include <string>

#include "client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The machine behind zk::IdGenerator. An id is the creation zxid of a child that one multi creates, sets (which yields
// its Stat) and deletes. So a lost reply leaves nothing behind (T-02), and no 32-bit sequence number runs out (T-08).
class IdGenerator {
 public:
  IdGenerator(Session& session, std::string path);

  // One call at a time.
  void next(zk::Callback<std::int64_t> done);

 private:
  void draw();
  void on_error(const zk::Error& error);

  std::string path_;
  zk::Callback<std::int64_t> done_;
  Retrying scope_;
};

}  // namespace quorate::client::recipes
