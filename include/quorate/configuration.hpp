#pragma once

// Configuration, or publish/subscribe, through one znode. Every subscriber ends at the newest value, and may skip
// values on the way. Set Options::renew_session, so that it carries on after its session has expired.

#include <cstdint>
#include <functional>
#include <memory>
#include <quorate/client.hpp>
#include <quorate/freshness.hpp>
#include <string>
#include <string_view>

namespace quorate::zk {

struct ConfigurationValue {
  std::string bytes{};
  std::int32_t version = 0;   // Of the znode.
  std::uint64_t skipped = 0;  // Values that this subscriber has not seen because a newer one replaced them, in total.
  StaleSince stale_since{};   // Set without a connection.
};

// All three run on the client's callback thread, and never after the destructor. publish() also calls `validate`, on
// the caller's thread.
struct ConfigurationOptions {
  // Returns an error for a value that must not be used. Without it every value is good.
  std::function<Result<void>(std::string_view)> validate{};
  std::function<void(const ConfigurationValue&)> on_change{};  // Gets each good value.
  // Gets the error of `validate`, no_node if the znode is missing, or the error that ends the subscription.
  std::function<void(const Error&)> on_error{};
};

// Keeps the last good value of a znode: an invalid value, a deletion or a lost connection does not take it away. It may
// be used from any thread.
class Configuration {
 public:
  Configuration(const Client& client, std::string path, ConfigurationOptions options = {});
  Configuration(Configuration&&) noexcept;
  Configuration& operator=(Configuration&&) noexcept;
  ~Configuration();

  // The last good value, from memory. It waits only if there has never been one.
  // Errors: deadline_exceeded, or the error that ended the subscription before it had a value.
  Result<ConfigurationValue> get(Duration timeout = {}) const;
  // Validates and stores a value, and returns its version. With any_version it creates the znode and its parents if
  // they are missing. Errors: that of `validate`, bad_version, no_node, and those of Client::set().
  Result<std::int32_t> publish(std::string_view bytes, std::int32_t version = any_version, Duration timeout = {}) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk
