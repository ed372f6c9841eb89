#include "rsm/machine/stored_form.hpp"

#include <exception>
#include <fmt/format.h>
#include <new>
#include <optional>
#include <system_error>
#include <utility>

#include "base/text.hpp"
#include "formats/disk/attachment_list.hpp"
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

// The code is not one of damage, so nothing is repaired or set aside.
std::unexpected<quorate::Error> abandoned_load() {
  return failure(ErrorCode::busy, "the member is being closed");
}

// The first way in which the user's code has broken the rules.
struct Mistake {
  void note(std::string what) {
    if (text.empty()) {
      text = std::move(what);
    }
  }
  std::string text;
};

class ItemRecordWriter final : public RecordWriter {
 public:
  ItemRecordWriter(const MachineHost& host, const formats::ItemWriter& write, const std::atomic<bool>* is_abandoned)
      : host_(host), write_(write), is_abandoned_(is_abandoned) {}

  void write(std::string_view record) override {
    if (record.size() > bytes_max) {
      return mistake.note(fmt::format("wrote a record of more than {} bytes", bytes_max));
    }
    item_.clear();
    formats::Packer(item_).write_sized(record);
    saved.bytes += item_.size();
    write_(item_);
  }

  // Links the file into a folder at once, because the user may remove it before the snapshot thread gets to it.
  void attach(const std::filesystem::path& file) override {
    if (!host_.has_files()) {
      return mistake.note("attached a file, which needs a factory that takes a directory");
    }
    if (saved.attached.files.size() == formats::attachments_max) {
      return mistake.note(fmt::format("attached more than {} files", formats::attachments_max));
    }
    try {
      if (!folder_) {
        saved.attached.owner = folder_ = host_.make_folder();
      }
      if (!std::filesystem::is_regular_file(std::filesystem::symlink_status(file))) {
        return mistake.note(fmt::format("attached {}, which is missing or is not a regular file", file.string()));
      }
      const std::filesystem::path link = folder_->path() / file.filename();
      std::filesystem::create_hard_link(file, link);
      saved.attached.files.push_back({.name = file.filename(), .path = link});
    } catch (const std::filesystem::filesystem_error& trouble) {
      mistake.note(trouble.code() == std::errc::file_exists
                       ? fmt::format("attached two files with the name {}", file.filename().string())
                       : fmt::format("attached {}, which cannot be linked into the member's directory: {}",
                                     file.string(), trouble.code().message()));
    }
  }

  [[nodiscard]] bool is_abandoned() const override { return is_abandoned_ != nullptr && *is_abandoned_; }

  SavedState saved;
  Mistake mistake;

 private:
  const MachineHost& host_;
  const formats::ItemWriter& write_;
  const std::atomic<bool>* is_abandoned_;
  std::shared_ptr<Folder> folder_;
  std::string item_;
};

// Reads records with one block in memory at a time. After a disk error, at_end() is true.
class BlockRecordReader final : public RecordReader {
 public:
  BlockRecordReader(const MachineHost& host, const formats::SnapshotContents& contents)
      : host_(host), contents_(contents) {
    fetch();
  }

  [[nodiscard]] bool at_end() const override { return block_.empty() || is_abandoned(); }
  [[nodiscard]] bool is_abandoned() const override { return host_.is_closing(); }
  std::string read() override {
    // A load() that asks at_end() may finish its item. Then the records end, as after a disk error.
    // An exception would end the process of a load() that does not expect one.
    constexpr int late_reads_max = 16;
    if (!block_.empty() && is_abandoned() && ++late_reads_ > late_reads_max) {
      block_.clear();
    }
    if (block_.empty()) {
      mistake.note("it reads more records than save() wrote");
      return {};
    }
    formats::Unpacker items(ByteView(block_).substr(position_));
    std::string record(items.read_sized());
    position_ += items.position();
    if (items.remaining() == 0) {
      fetch();
    }
    return record;
  }
  std::int64_t read_number() override {
    const std::optional<std::int64_t> number = parse_number<std::int64_t>(read());
    if (!number) {
      mistake.note("it reads a number from a record that holds none");
    }
    return number.value_or(0);
  }
  [[nodiscard]] std::filesystem::path attachments() const override { return folder; }

  std::filesystem::path folder;
  std::uint64_t bytes = 0;
  Mistake mistake;
  std::optional<quorate::Error> read_error;

 private:
  void fetch() {
    quorate::Result<std::string> next = contents_.next_block();
    if (!next) {
      read_error = next.error();
    }
    block_ = std::move(next).value_or(std::string());
    bytes += block_.size();
    position_ = 0;
  }

  const MachineHost& host_;
  const formats::SnapshotContents& contents_;
  int late_reads_ = 0;
  std::string block_;
  std::size_t position_ = 0;
};

quorate::Result<std::unique_ptr<Folder>> link_attachments(MachineHost& host,
                                                          const formats::SnapshotContents& contents) {
  try {
    std::unique_ptr<Folder> folder = host.make_folder();
    for (const formats::AttachedFile& file : contents.files) {
      if (const quorate::Result<void> linked = host.link_from_disk(file, folder->path() / file.name); !linked) {
        return std::unexpected(linked.error());
      }
    }
    return folder;
  } catch (const std::filesystem::filesystem_error& trouble) {
    return failure(ErrorCode::busy, trouble.what());
  }
}

}  // namespace

const formats::ContentFormat content_format{.check_term_start = check_term_start,
                                            .check_command = check_command,
                                            .check_header = check_header,
                                            .count_items = count_items,
                                            .read_time = read_time,
                                            .has_attachments = true};

std::string describe_exception() {
  try {
    throw;
  } catch (const std::bad_alloc&) {
    return "out of memory";  // It is short enough to need none.
  } catch (const std::exception& thrown) {
    return thrown.what();
  } catch (...) {
    return "an exception that is no std::exception";
  }
}

quorate::Result<SavedState> save_state(const MachineHost& host, const std::function<void(RecordWriter&)>& save,
                                       WallTime time, const formats::ItemWriter& write,
                                       const std::atomic<bool>* is_abandoned) {
  ItemRecordWriter records(host, write, is_abandoned);
  records.write_number(raw(time));
  try {
    save(records);
  } catch (...) {
    records.mistake.note("threw: " + describe_exception());
  }
  if (!records.mistake.text.empty()) {
    return failure(ErrorCode::invalid, "save() " + records.mistake.text);
  }
  return std::move(records.saved);
}

formats::SnapshotSink LoadedState::sink() {
  return {.reset =
              [this] {
                instance_.reset();
                time = {};
                bytes = 0;
              },
          .block = [this](ByteView block) { return host_.is_closing() ? abandoned_load() : count_items(block); },
          .pull = [this](const formats::SnapshotContents& contents) { return load(contents); }};
}

quorate::Result<void> LoadedState::load(const formats::SnapshotContents& contents) {
  auto attachments = host_.has_files() ? link_attachments(host_, contents) : quorate::Result<std::unique_ptr<Folder>>();
  if (!attachments) {
    return std::unexpected(attachments.error());
  }
  BlockRecordReader records(host_, contents);
  records.folder = *attachments ? (*attachments)->path() : std::filesystem::path();
  time = WallTime{records.read_number()};
  try {
    instance()->attachments = std::move(*attachments);
    if (!host_.has_files() && !contents.files.empty()) {
      records.mistake.note("the snapshot has attached files, which need a factory that takes a directory");
    } else if (const Result<void> loaded = machine().load(records); !loaded) {
      records.mistake.text = loaded.error().message.empty() ? "it returned an error" : loaded.error().message;
    }
  } catch (...) {
    records.mistake.note("it threw: " + describe_exception());
  }
  bytes = records.bytes;
  if (records.read_error) {
    return std::unexpected(*records.read_error);
  }
  if (!records.at_end()) {
    records.mistake.note("it leaves records unread that save() wrote");
  }
  // This comes after the last at_end(), so that a part of the records never passes for all of them.
  if (records.is_abandoned()) {
    return abandoned_load();
  }
  if (records.mistake.text.empty()) {
    return {};
  }
  const std::string why = "the state machine's load() failed: " + records.mistake.text;
  if (on_refusal_) {
    on_refusal_(why);
  }
  return failure(ErrorCode::unsupported, why);
}

const std::shared_ptr<Instance>& LoadedState::instance() {
  if (!instance_) {
    instance_ = host_.make_instance();
  }
  return instance_;
}

void LoadedState::swap(LoadedState& other) noexcept {
  std::swap(instance_, other.instance_);
  std::swap(time, other.time);
  std::swap(bytes, other.bytes);
}

}  // namespace quorate::rsm
