#pragma once

// A shared counter, and a generator of unique ids. Both may be used from any thread. A timeout of 0 means
// Options::call_timeout.

#include <cstdint>
#include <memory>
#include <quorate/client.hpp>
#include <string>

namespace quorate::zk {

// How a counter is stored in its znode. The format is never guessed: other data fails with Code::bad_data.
enum class CounterFormat : std::uint8_t {
  int64,    // 8 bytes, big-endian, as Curator's DistributedAtomicLong.
  int32,    // 4 bytes, big-endian, as Curator's DistributedAtomicInteger and SharedCount.
  decimal,  // Text, as kazoo's Counter.
};

// An integer in one znode, changed by compare-and-set. A missing or empty znode counts as 0.
class Counter {
 public:
  Counter(const Client& client, std::string path, CounterFormat format = CounterFormat::int64);

  // The value, including every change that had completed before the call. Errors: bad_data.
  Result<std::int64_t> get(Duration timeout = {}) const;
  // Adds `delta` at most once, and returns the new value. If a reply is lost and other clients have changed the counter
  // since, the error has Outcome::unknown. Errors: bad_data, limit_reached (the sum does not fit the format).
  Result<std::int64_t> add(std::int64_t delta, Duration timeout = {}) const;
  // Stores `desired` if the value is `expected`. Errors: bad_version (it is not), and those of add().
  Result<std::int64_t> compare_and_set(std::int64_t expected, std::int64_t desired, Duration timeout = {}) const;

 private:
  std::shared_ptr<client::Runtime> runtime_;
  std::string path_;
  CounterFormat format_;
};

// Hands out 64-bit ids that are unique in the whole cluster. An id is greater than every id that was handed out before
// it was asked for. There are gaps.
class IdGenerator {
 public:
  // `path` is created if it is missing. Nothing stays below it.
  IdGenerator(const Client& client, std::string path);

  Result<std::int64_t> next(Duration timeout = {}) const;

 private:
  std::shared_ptr<client::Runtime> runtime_;
  std::string path_;
};

}  // namespace quorate::zk
