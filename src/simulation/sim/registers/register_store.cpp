#include "simulation/sim/registers/register_store.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <type_traits>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

constexpr std::size_t write_bytes = 8 + 4 + 1 + 8 + 8;

// A snapshot is a list of key-value items. It starts with three metadata items, which have the negative keys below. One
// item per register follows.
constexpr std::size_t item_bytes = 8 + 8;
constexpr std::int64_t time_key = -1;
constexpr std::int64_t log_digest_key = -2;
constexpr std::int64_t digest_key = -3;

template <class Number>
void put(char*& at, Number number) {
  std::memcpy(at, &number, sizeof number);
  at += sizeof number;
}

template <class Number>
Number take(const char*& at) {
  Number number{};
  std::memcpy(&number, at, sizeof number);
  at += sizeof number;
  return number;
}

std::unexpected<Error> corrupt(const std::string& what) {
  return failure(ErrorCode::corrupt, what);
}

Result<void> check_term_start(ByteView bytes, formats::EntryFacts& facts) {
  facts.has_leases = bytes == "1";
  return bytes.size() == 1 ? Result<void>() : corrupt("the start of a term is malformed");
}

Result<void> check_command(ByteView bytes, formats::EntryFacts& facts) {
  const Result<ByteView> body = formats::decode_command(bytes, facts.command);
  if (!body) {
    return std::unexpected(body.error());
  }
  const bool is_write = facts.command.kind == formats::opaque_kind;
  facts.is_essential = !is_write;
  facts.may_be_forwarded = true;
  if (facts.command.kind == formats::raise_level_kind) {
    const Result<std::uint32_t> level = formats::decode_feature_level(*body);
    facts.feature_level = level.value_or(0);
    return level ? Result<void>() : std::unexpected(level.error());
  }
  const bool is_valid = is_write ? body->size() >= write_bytes : facts.command.kind == formats::abandoned_kind;
  return is_valid ? Result<void>() : corrupt("a command is not a register write");
}

Result<void> check_header(const formats::SnapshotHeader& header) {
  return header.extensions.empty() ? Result<void>() : corrupt("the snapshot does not contain registers");
}

Result<std::uint64_t> count_items(ByteView block) {
  return block.size() % item_bytes == 0 ? Result<std::uint64_t>(block.size() / item_bytes)
                                        : corrupt("a block ends inside an item");
}

Result<WallTime> read_time(ByteView block) {
  const char* at = block.data();
  if (block.size() < item_bytes || take<std::int64_t>(at) != time_key) {
    return corrupt("the first item is not the time");
  }
  return take<WallTime>(at);
}

}  // namespace

const formats::ContentFormat register_format{.check_term_start = check_term_start,
                                             .check_command = check_command,
                                             .check_header = check_header,
                                             .count_items = count_items,
                                             .read_time = read_time};

std::string encode(const RegisterWrite& write, std::size_t padding) {
  std::string body(write_bytes + padding, padding % 2 == 0 ? 'x' : '\0');  // Zeros look unwritten.
  char* at = body.data();
  put(at, write.mark);
  put(at, write.key);
  put(at, static_cast<std::uint8_t>(write.is_compare_and_set));
  put(at, write.expected);
  put(at, write.value);
  return body;
}

std::optional<RegisterWrite> decode_register_write(const node::Committed& committed) {
  if (committed.entry->kind != raft::EntryKind::command || committed.is_void ||
      committed.command.kind != formats::opaque_kind) {
    return std::nullopt;
  }
  const char* at = committed.body.data();
  RegisterWrite write;
  write.mark = take<std::uint64_t>(at);
  write.key = take<std::uint32_t>(at);
  write.is_compare_and_set = take<std::uint8_t>(at) != 0;
  write.expected = take<std::int64_t>(at);
  write.value = take<std::int64_t>(at);
  return write;
}

std::optional<RegisterStore::Applied> RegisterStore::apply(const node::Committed& committed) {
  const raft::Entry& entry = *committed.entry;
  time_ = std::max(time_, entry.time);
  digest_ = checksum(entry.command.view(), digest_ + raw(entry.term) + raw(entry.index));
  const std::optional<RegisterWrite> write = decode_register_write(committed);
  if (!write) {
    return std::nullopt;
  }
  ensure(write->key < values_.size(), "a committed write names an existing register");
  Applied applied{.write = *write};
  const std::int64_t value = values_[write->key];
  applied.took_effect = !write->is_compare_and_set || value == write->expected;
  if (applied.took_effect) {
    set(write->key, write->value);
  }
  return applied;
}

void RegisterStore::set(std::size_t key, std::int64_t value) {
  const auto digest_of = [key](const std::int64_t& each) {
    return checksum(ByteView(reinterpret_cast<const char*>(&each), sizeof each), key + 1);
  };
  values_digest_ += digest_of(value) - digest_of(values_[key]);
  values_[key] = value;
}

void RegisterStore::write_items(const formats::ItemWriter& write, std::uint64_t flipped) const {
  const auto write_item = [&write](std::int64_t key, auto value) {
    std::array<char, item_bytes> item{};
    char* at = item.data();
    put(at, key);
    put(at, value);
    write({item.data(), item.size()});
  };
  write_item(time_key, time_);
  write_item(log_digest_key, digest_ ^ flipped);
  write_item(digest_key, digest());
  for (std::size_t key = 0; key < values_.size(); ++key) {
    write_item(static_cast<std::int64_t>(key), values_[key]);
  }
}

formats::SnapshotSink RegisterStore::sink() {
  return {.reset = [this] { *this = RegisterStore(values_.size()); },
          .block = [this](ByteView block) { return load(block); },
          .finish =
              [this] {
                const bool is_whole = loaded_ == values_.size() && digest() == expected_digest_;
                return is_whole ? Result<void>() : corrupt("the registers are incomplete or have a wrong digest");
              }};
}

Result<std::uint64_t> RegisterStore::load(ByteView block) {
  Result<std::uint64_t> count = count_items(block);
  const char* at = block.data();
  for (std::uint64_t left = count.value_or(0); left > 0; --left) {
    const auto key = take<std::int64_t>(at);
    if (key == time_key) {
      time_ = take<WallTime>(at);
    } else if (key == log_digest_key || key == digest_key) {
      (key == digest_key ? expected_digest_ : digest_) = take<std::uint64_t>(at);
    } else if (static_cast<std::size_t>(key) < values_.size()) {
      ++loaded_;
      set(static_cast<std::size_t>(key), take<std::int64_t>(at));
    } else {
      return corrupt("the snapshot does not contain registers");
    }
  }
  return count;
}

}  // namespace quorate::sim
