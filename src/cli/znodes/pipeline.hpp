#pragma once

// Many requests in flight from one blocking thread.

#include <cstddef>
#include <deque>
#include <future>
#include <memory>
#include <quorate/error.hpp>
#include <utility>

namespace quorate::cli::znodes {

// How many znodes a command works on at a time.
inline constexpr std::size_t pipeline_depth = 128;

template <class T>
using Reply = std::future<zk::Result<T>>;

// Runs `call`, which passes the callback that it is given to one of zk::Client's asynchronous methods.
template <class T, class Call>
[[nodiscard]] Reply<T> start_call(const Call& call) {
  auto promise = std::make_shared<std::promise<zk::Result<T>>>();
  Reply<T> reply = promise->get_future();
  const zk::Result<void> accepted = call([promise](zk::Result<T> result) { promise->set_value(std::move(result)); });
  if (!accepted) {
    promise->set_value(std::unexpected(accepted.error()));
  }
  return reply;
}

// Runs call(index, callback) for each index below `count`, with at most `depth` calls in flight, and passes each result
// to take(index, result) in the same order. No call is started after `take` has returned an error.
template <class T, class Call, class Take>
[[nodiscard]] zk::Result<void> pipeline(std::size_t count, std::size_t depth, const Call& call, const Take& take) {
  std::deque<Reply<T>> in_flight;
  for (std::size_t taken = 0; taken < count; ++taken) {
    for (std::size_t next = taken + in_flight.size(); next < count && in_flight.size() < depth; ++next) {
      in_flight.push_back(start_call<T>([&](zk::Callback<T> done) { return call(next, std::move(done)); }));
    }
    if (zk::Result<void> result = take(taken, in_flight.front().get()); !result) {
      return result;
    }
    in_flight.pop_front();
  }
  return {};
}

// The error of a result, if it has one, without its value.
template <class T>
[[nodiscard]] zk::Result<void> outcome_of(const zk::Result<T>& result) {
  return result ? zk::Result<void>() : std::unexpected(result.error());
}

}  // namespace quorate::cli::znodes
