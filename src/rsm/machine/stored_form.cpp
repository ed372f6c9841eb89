#include "rsm/machine/stored_form.hpp"

#include <exception>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "base/text.hpp"
#include "formats/disk/snapshot_format.hpp"
#include "formats/packing.hpp"

namespace quorate::rsm {

namespace {

static_assert(bytes_max <= limits::frame_bytes_ceiling);

quorate::Result<void> check_term_start(ByteView bytes, formats::EntryFacts& /*facts*/) {
  if (bytes != term_start_payload) {
    return failure(ErrorCode::unsupported, "the log was written by another program, or by a newer version");
  }
  return {};
}

quorate::Result<void> check_command(ByteView bytes, formats::EntryFacts& facts) {
  const quorate::Result<ByteView> body = formats::decode_command(bytes, facts.command);
  if (!body) {
    return std::unexpected(body.error());
  }
  facts.is_essential = facts.command.kind != formats::opaque_kind;
  facts.may_be_forwarded = facts.command.kind != formats::refuse_change_kind;
  facts.feature_level = 0;
  switch (facts.command.kind) {
    case formats::opaque_kind:
    case formats::abandoned_kind:
    case set_members_kind:
      return {};
    case formats::refuse_change_kind: {
      const quorate::Result<formats::ChangeRefusal> refusal = formats::decode_change_refusal(*body);
      return refusal ? quorate::Result<void>() : std::unexpected(refusal.error());
    }
    case formats::raise_level_kind: {
      const quorate::Result<std::uint32_t> level = formats::decode_feature_level(*body);
      facts.feature_level = level.value_or(0);
      return level ? quorate::Result<void>() : std::unexpected(level.error());
    }
    default:
      return failure(ErrorCode::unsupported, "a command was written by another program, or by a newer version");
  }
}

quorate::Result<void> check_header(const formats::SnapshotHeader& header) {
  if (header.extensions != header_extensions) {
    return failure(ErrorCode::unsupported, "the snapshot was written by another program, or by a newer version");
  }
  return {};
}

quorate::Result<std::uint64_t> count_items(ByteView block) {
  std::uint64_t count = 0;
  formats::Unpacker items(block);
  for (; items.remaining() > 0; ++count) {
    items.read_sized();
  }
  return items.ok() ? quorate::Result<std::uint64_t>(count) : failure(ErrorCode::corrupt, "a block ends in a record");
}

quorate::Result<WallTime> read_time(ByteView block) {
  const std::optional<std::int64_t> time = parse_number<std::int64_t>(formats::Unpacker(block).read_sized());
  return time ? quorate::Result<WallTime>(WallTime{*time}) : failure(ErrorCode::corrupt, "a snapshot has no time");
}

class ItemRecordWriter final : public RecordWriter {
 public:
  explicit ItemRecordWriter(const formats::ItemWriter& write) : write_(write) {}

  void write(std::string_view record) override {
    if (record.size() > bytes_max) {
      is_too_long = true;
      return;
    }
    item_.clear();
    formats::Packer(item_).write_sized(record);
    bytes += item_.size();
    write_(item_);
  }

  std::uint64_t bytes = 0;
  bool is_too_long = false;

 private:
  const formats::ItemWriter& write_;
  std::string item_;
};

// Frees each block when it has been read.
class BlockRecordReader final : public RecordReader {
 public:
  explicit BlockRecordReader(std::deque<std::string>& blocks) : blocks_(blocks) {}

  [[nodiscard]] bool at_end() const override { return blocks_.empty(); }
  std::string read() override {
    if (at_end()) {
      note("it reads more records than save() wrote");
      return {};
    }
    formats::Unpacker items(ByteView(blocks_.front()).substr(position_));
    std::string record(items.read_sized());
    position_ += items.position();
    if (items.remaining() == 0) {
      blocks_.pop_front();
      position_ = 0;
    }
    return record;
  }
  std::int64_t read_number() override {
    const std::optional<std::int64_t> number = parse_number<std::int64_t>(read());
    if (!number) {
      note("it reads a number from a record that holds none");
    }
    return number.value_or(0);
  }
  void note(std::string what) {
    if (mistake.empty()) {
      mistake = std::move(what);
    }
  }

  std::string mistake;  // The first one.

 private:
  std::deque<std::string>& blocks_;
  std::size_t position_ = 0;
};

}  // namespace

const formats::ContentFormat content_format{.check_term_start = check_term_start,
                                            .check_command = check_command,
                                            .check_header = check_header,
                                            .count_items = count_items,
                                            .read_time = read_time};

std::string describe_exception() {
  try {
    throw;
  } catch (const std::exception& thrown) {
    return thrown.what();
  } catch (...) {
    return "an exception that is no std::exception";
  }
}

quorate::Result<std::uint64_t> save_state(const StateMachine& machine, WallTime time,
                                          const formats::ItemWriter& write) {
  ItemRecordWriter records(write);
  records.write_number(raw(time));
  try {
    machine.save(records);
  } catch (...) {
    return failure(ErrorCode::invalid, "save() threw: " + describe_exception());
  }
  if (records.is_too_long) {
    return failure(ErrorCode::invalid, fmt::format("save() wrote a record of more than {} bytes", bytes_max));
  }
  return records.bytes;
}

formats::SnapshotSink LoadedState::sink() {
  return {.reset =
              [this] {
                machine_.reset();
                blocks_.clear();
                time = {};
                bytes = 0;
              },
          .block =
              [this](ByteView block) {
                bytes += block.size();
                if (!block.empty()) {
                  blocks_.emplace_back(block);
                }
                return count_items(block);
              },
          .finish = [this] { return finish(); }};
}

quorate::Result<void> LoadedState::finish() {
  BlockRecordReader records(blocks_);
  time = WallTime{records.read_number()};
  try {
    if (const Result<void> loaded = machine().load(records); !loaded) {
      records.mistake = loaded.error().message.empty() ? "it returned an error" : loaded.error().message;
    }
  } catch (...) {
    records.note("it threw: " + describe_exception());
  }
  if (!records.at_end()) {
    records.note("it leaves records unread that save() wrote");
  }
  if (!records.mistake.empty()) {
    refusal_ = {ErrorCode::unsupported, "the state machine's load() failed: " + records.mistake};
    if (on_refusal_) {
      on_refusal_(refusal_->message);
    }
    return std::unexpected(*refusal_);
  }
  return {};
}

StateMachine& LoadedState::machine() {
  if (!machine_) {
    machine_ = make_();
  }
  return *machine_;
}

void LoadedState::swap(LoadedState& other) noexcept {
  std::swap(machine_, other.machine_);
  std::swap(time, other.time);
  std::swap(bytes, other.bytes);
}

}  // namespace quorate::rsm
