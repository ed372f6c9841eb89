#pragma once

#include <cstdint>
#include <optional>
#include <quorate/configuration.hpp>
#include <utility>

namespace quorate::client::recipes {

// The last valid value of a subscription, and the count of values that the subscriber never saw.
class LastGood {
 public:
  // Records a new value. `is_valid` is the result of the subscriber's validation.
  void see(zk::Data data, bool is_valid) {
    if (seen_) {
      // Count the versions between the previous value and this one. A different czxid means that the znode was
      // re-created, so count from version 0. Updates that were missed just before the deletion are not counted.
      const std::int64_t next = seen_->czxid == data.stat.czxid ? std::int64_t{seen_->version} + 1 : 0;
      skipped_ += data.stat.version > next ? static_cast<std::uint64_t>(data.stat.version - next) : 0;
    }
    seen_ = data.stat;
    if (is_valid) {
      value_ = zk::ConfigurationValue{.bytes = std::move(data.bytes), .version = data.stat.version};
    }
    if (value_) {
      value_->skipped = skipped_;
    }
  }

  [[nodiscard]] const std::optional<zk::ConfigurationValue>& value() const { return value_; }

 private:
  std::optional<zk::Stat> seen_;
  std::uint64_t skipped_ = 0;
  std::optional<zk::ConfigurationValue> value_;
};

}  // namespace quorate::client::recipes
