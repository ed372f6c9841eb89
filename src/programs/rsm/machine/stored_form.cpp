#include "programs/rsm/machine/stored_form.hpp"

#include <exception>
#include <fmt/format.h>
#include <new>
#include <optional>
#include <system_error>
#include <utility>

#include "replicated_log/formats/disk/attachment_list.hpp"
#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/formats/packing.hpp"
#include "support/base/text.hpp"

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

}  // namespace quorate::rsm
