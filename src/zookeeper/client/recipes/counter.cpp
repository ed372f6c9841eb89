#include "zookeeper/client/recipes/counter.hpp"

#include <cstddef>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"

namespace quorate::client::recipes {
namespace {

std::size_t counter_width(zk::CounterFormat format) {
  return format == zk::CounterFormat::int32 ? 4 : 8;
}

std::optional<std::int64_t> decode_counter(std::string_view bytes, zk::CounterFormat format) {
  if (bytes.empty()) {
    return 0;
  }
  if (format == zk::CounterFormat::decimal) {
    return parse_number<std::int64_t>(bytes);
  }
  if (bytes.size() != counter_width(format)) {
    return std::nullopt;
  }
  std::uint64_t bits = 0;
  for (const char byte : bytes) {
    bits = (bits << 8U) | static_cast<unsigned char>(byte);
  }
  return format == zk::CounterFormat::int32 ? static_cast<std::int32_t>(bits) : static_cast<std::int64_t>(bits);
}

std::string encode_counter(std::int64_t value, zk::CounterFormat format) {
  if (format == zk::CounterFormat::decimal) {
    return std::to_string(value);
  }
  std::string bytes;
  for (std::size_t left = counter_width(format); left > 0; --left) {
    bytes.push_back(static_cast<char>(static_cast<std::uint64_t>(value) >> (8 * (left - 1))));
  }
  return bytes;
}

}  // namespace

Counter::Counter(Session& session, std::string path, zk::CounterFormat format)
    : path_(std::move(path)), format_(format), scope_(session) {}

void Counter::get(zk::Callback<std::int64_t> done) {
  start({}, std::move(done));
}

void Counter::add(std::int64_t delta, zk::Callback<std::int64_t> done) {
  const auto change = [this, delta](std::int64_t value) -> zk::Result<std::int64_t> {
    std::int64_t sum = 0;
    if (__builtin_add_overflow(value, delta, &sum)) {
      return zk::error(zk::Code::limit_reached, path_ + ": the sum does not fit into 64 bits");
    }
    return sum;
  };
  start(change, std::move(done));
}

void Counter::compare_and_set(std::int64_t expected, std::int64_t desired, zk::Callback<std::int64_t> done) {
  const auto change = [this, expected, desired](std::int64_t value) -> zk::Result<std::int64_t> {
    if (value != expected) {
      return zk::error(zk::Code::bad_version,
                       path_ + ": the counter is " + std::to_string(value) + ", not " + std::to_string(expected));
    }
    return desired;
  };
  start(change, std::move(done));
}

void Counter::start(Change change, zk::Callback<std::int64_t> done) {
  change_ = std::move(change);
  done_ = std::move(done);
  doubt_.reset();
  scope_.succeeded();
  read();
}

void Counter::read() {
  const auto on_error = [this](const zk::Error& error) {
    if (!scope_.repeats(error, [this] { read(); })) {
      finish(std::unexpected(doubt_ ? doubt_->error : error));
    }
  };
  // The server may lag (T-11), and an old value would make a lost write look as if it had not been applied.
  scope_.sync(path_, [this, on_error](const zk::Result<Synced>& synced) {
    if (!synced) {
      on_error(synced.error());
      return;
    }
    scope_.get(path_, [this, on_error](const zk::Result<zk::Data>& data) {
      if (data || data.error().code == zk::Code::no_node) {
        on_read(data ? std::optional(*data) : std::nullopt);
      } else {
        on_error(data.error());
      }
    });
  });
}

bool Counter::was_not_applied(const std::optional<zk::Data>& found) const {
  if (!found) {
    return !doubt_->before;
  }
  if (doubt_->before && doubt_->before->czxid != found->stat.czxid) {
    return false;
  }
  const std::int64_t writes = std::int64_t{found->stat.version} - (doubt_->before ? doubt_->before->version : -1);
  // If the one write since then stored our value, it may be ours or that of another client that added the same amount.
  return writes == 0 || (writes == 1 && found->bytes != doubt_->written);
}

void Counter::on_read(const std::optional<zk::Data>& found) {
  if (doubt_ && !was_not_applied(found)) {
    finish(std::unexpected(doubt_->error));
    return;
  }
  doubt_.reset();
  const std::optional<std::int64_t> value = found ? decode_counter(found->bytes, format_) : 0;
  if (!value) {
    finish(zk::error(zk::Code::bad_data, path_ + ": its " + std::to_string(found->bytes.size()) +
                                             " bytes are not a counter of the chosen format"));
    return;
  }
  const zk::Result<std::int64_t> next = change_ ? change_(*value) : *value;
  if (!change_ || !next) {
    finish(next);
  } else if (format_ == zk::CounterFormat::int32 && !std::in_range<std::int32_t>(*next)) {
    finish(zk::error(zk::Code::limit_reached, path_ + ": the value does not fit into 32 bits"));
  } else {
    write(*next, found ? std::optional(found->stat) : std::nullopt);
  }
}

void Counter::write(std::int64_t value, const std::optional<zk::Stat>& before) {
  const std::string bytes = encode_counter(value, format_);
  const auto on_written = [this, value, before, bytes](const auto& result) {
    if (result) {
      finish(value);
    } else {
      on_write_error(result.error(), {.before = before, .written = bytes, .error = result.error()});
    }
  };
  if (before) {
    scope_.set(path_, bytes, before->version, on_written);
  } else {
    scope_.create(path_, bytes, {.acl = recipe_acl()}, on_written);
  }
}

void Counter::on_write_error(const zk::Error& error, Doubt doubt) {
  const auto again = [this] { read(); };
  if (error.code == zk::Code::no_node && !doubt.before) {
    scope_.ensure_path(path_above(path_), zk::CreateMode::persistent, [this, again](const zk::Result<void>& made) {
      if (made) {
        read();
      } else if (!scope_.repeats(made.error(), again)) {
        finish(zk::error(made.error().code, made.error().message));
      }
    });
    return;
  }
  if (error.outcome == zk::Outcome::unknown) {
    doubt_ = std::move(doubt);
  }
  if (error.code == zk::Code::bad_version || error.code == zk::Code::node_exists || error.code == zk::Code::no_node) {
    // Another client was faster. Reset the backoff, because a growing pause would starve this client.
    scope_.succeeded();
    scope_.back_off(again);
  } else if (!scope_.repeats(error, again)) {
    finish(std::unexpected(error));
  }
}

void Counter::finish(zk::Result<std::int64_t> result) {
  std::exchange(done_, {})(std::move(result));
}

}  // namespace quorate::client::recipes
