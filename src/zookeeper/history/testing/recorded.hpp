#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "zookeeper/history/recorder.hpp"

namespace quorate::history::testing {

// Records an entry that sets `path` to `data`. The entry's time is `zxid` seconds.
inline void record_set(Recorder& recorder, std::int64_t zxid, std::string_view path, std::string_view data = "new") {
  recorder.begin_entry(Zxid{zxid}, WallTime{zxid * 1000});
  recorder.set_author({.session = SessionId{7}, .server = NodeId{1}});
  recorder.add({.type = tree::ChangeType::data, .path = path, .znode = {.data = "old"}, .data = data, .number = 1});
  recorder.end_entry();
}

// Records a multi that deletes `count` znodes below /d, each with the value `data`.
inline void record_deletes(Recorder& recorder, std::int64_t zxid, int count, std::string_view data) {
  recorder.begin_entry(Zxid{zxid}, WallTime{zxid * 1000});
  recorder.set_author({.session = SessionId{7}, .server = NodeId{1}});
  for (int number = 0; number < count; ++number) {
    recorder.add({.type = tree::ChangeType::deleted, .path = "/d/" + std::to_string(number), .znode = {.data = data}});
  }
  recorder.end_entry();
}

inline wire::ChangesRequest all_from(std::int64_t zxid) {
  return {.path = "/", .query = {.recursive = true, .with_data = true, .from = zk::Position{zxid}}};
}

}  // namespace quorate::history::testing
