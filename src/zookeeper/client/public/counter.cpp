#include "zookeeper/client/recipes/counter.hpp"

#include <quorate/counter.hpp>
#include <utility>

#include "zookeeper/client/public/hosting.hpp"
#include "zookeeper/client/recipes/id_generator.hpp"

namespace quorate::zk {

Counter::Counter(const Client& client, std::string path, CounterFormat format)
    : runtime_(client::Runtime::of(client)), path_(std::move(path)), format_(format) {}

Result<std::int64_t> Counter::get(Duration timeout) const {
  return client::run_once<std::int64_t, client::recipes::Counter>(
      *runtime_, timeout, [](auto& counter, const auto& finish) { counter.get(finish); }, path_, format_);
}

Result<std::int64_t> Counter::add(std::int64_t delta, Duration timeout) const {
  return client::run_once<std::int64_t, client::recipes::Counter>(
      *runtime_, timeout, [=](auto& counter, const auto& finish) { counter.add(delta, finish); }, path_, format_);
}

Result<std::int64_t> Counter::compare_and_set(std::int64_t expected, std::int64_t desired, Duration timeout) const {
  return client::run_once<std::int64_t, client::recipes::Counter>(
      *runtime_, timeout,
      [=](auto& counter, const auto& finish) { counter.compare_and_set(expected, desired, finish); }, path_, format_);
}

IdGenerator::IdGenerator(const Client& client, std::string path)
    : runtime_(client::Runtime::of(client)), path_(std::move(path)) {}

Result<std::int64_t> IdGenerator::next(Duration timeout) const {
  return client::run_once<std::int64_t, client::recipes::IdGenerator>(
      *runtime_, timeout, [](auto& generator, const auto& finish) { generator.next(finish); }, path_);
}

}  // namespace quorate::zk
