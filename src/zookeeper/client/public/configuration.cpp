#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <quorate/configuration.hpp>
#include <utility>

#include "zookeeper/client/public/hosting.hpp"
#include "zookeeper/client/recipes/cache/publication.hpp"
#include "zookeeper/client/recipes/cache/subscription.hpp"
#include "zookeeper/client/recipes/common/last_good.hpp"

namespace quorate::zk {

// The I/O thread runs no user code, so values are validated on the callback thread and guarded by a mutex.
struct Configuration::Impl {
  Impl(const Client& client, std::string its_path, ConfigurationOptions its_options)
      : path(std::move(its_path)),
        options(std::move(its_options)),
        subscription(client, [this](client::Session& session, client::Deliverer deliver) {
          const client::NewestOnly<Result<Data>> pass(std::move(deliver), [this](const Result<Data>& value) {
            if (value) {
              receive(*value);
            } else {
              report(value.error(), value.error().code != Code::no_node);
            }
          });
          return std::make_unique<client::recipes::Subscription>(session, path, pass);
        }) {}

  [[nodiscard]] Result<void> validate(std::string_view bytes) const {
    return options.validate ? options.validate(bytes) : Result<void>();
  }

  void receive(const Data& data) {
    const Result<void> valid = validate(data.bytes);
    std::unique_lock lock(mutex);
    last_good.see(data, valid.has_value());
    const std::optional<ConfigurationValue> value = valid ? last_good.value() : std::nullopt;
    lock.unlock();
    changed.notify_all();
    if (!value) {
      report(valid.error(), false);
    } else if (options.on_change) {
      options.on_change(*value);
    }
  }

  void report(const Error& error, bool is_final) {
    if (is_final) {
      const std::scoped_lock lock(mutex);
      failure = error;
      changed.notify_all();
    }
    if (options.on_error) {
      options.on_error(error);
    }
  }

  std::string path;
  ConfigurationOptions options;
  std::mutex mutex;
  std::condition_variable changed;
  client::recipes::LastGood last_good;
  std::optional<Error> failure;
  // Declared last, so that callbacks stop before the other members are destroyed.
  client::Hosted<client::recipes::Subscription> subscription;
};

Configuration::Configuration(const Client& client, std::string path, ConfigurationOptions options)
    : impl_(std::make_unique<Impl>(client, std::move(path), std::move(options))) {}
Configuration::Configuration(Configuration&&) noexcept = default;
Configuration& Configuration::operator=(Configuration&&) noexcept = default;
Configuration::~Configuration() = default;

Result<ConfigurationValue> Configuration::get(Duration timeout) const {
  const client::Runtime& runtime = impl_->subscription.runtime();
  std::optional<MonoTime> stale_since;
  if (const Result<void> ran = impl_->subscription.run([&](const auto& it) { stale_since = it.stale_since(); }); !ran) {
    return std::unexpected(ran.error());
  }
  std::unique_lock lock(impl_->mutex);
  const auto is_settled = [this] { return impl_->last_good.value() || impl_->failure; };
  if (!is_settled()) {
    if (runtime.is_callback_thread()) {
      return error(Code::would_deadlock, impl_->path + ": a callback cannot wait for the first value");
    }
    // wait_for() would overflow with zk::forever.
    const Duration limit =
        std::min<Duration>(timeout == Duration(0) ? runtime.options().call_timeout : timeout, std::chrono::years(100));
    if (!impl_->changed.wait_for(lock, limit, is_settled)) {
      return error(Code::deadline_exceeded, impl_->path + ": no valid value has arrived");
    }
    stale_since.reset();
  }
  if (!impl_->last_good.value()) {
    return std::unexpected(*impl_->failure);
  }
  ConfigurationValue value = *impl_->last_good.value();
  value.stale_since = client::by_wall_clock(stale_since);
  return value;
}

Result<std::int32_t> Configuration::publish(std::string_view bytes, std::int32_t version, Duration timeout) const {
  if (const Result<void> valid = impl_->validate(bytes); !valid) {
    return std::unexpected(valid.error());
  }
  return client::run_once<std::int32_t, client::recipes::Publication>(
      impl_->subscription.runtime(), timeout,
      [&](auto& publication, const auto& finish) { publication.publish(std::string(bytes), version, finish); },
      impl_->path);
}

}  // namespace quorate::zk
