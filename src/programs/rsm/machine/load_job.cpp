#include "programs/rsm/machine/load_job.hpp"

#include <optional>
#include <string>

#include "replicated_log/formats/packing.hpp"
#include "support/base/text.hpp"

namespace quorate::rsm {

namespace {

// Reads records with one block in memory at a time. After a disk error, at_end() is true.
class BlockRecordReader final : public RecordReader {
 public:
  BlockRecordReader(const LoadJob& job, const formats::SnapshotContents& contents) : job_(job), contents_(contents) {
    fetch();
  }

  [[nodiscard]] bool at_end() const override { return block_.empty() || is_abandoned(); }
  [[nodiscard]] bool is_abandoned() const override { return job_.is_abandoned(); }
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
  Mistake mistake;
  std::optional<quorate::Error> read_error;

 private:
  void fetch() {
    quorate::Result<std::string> next = contents_.next_block();
    if (!next) {
      read_error = next.error();
    }
    block_ = std::move(next).value_or(std::string());
    position_ = 0;
  }

  const LoadJob& job_;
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

void LoadJob::run() {
  try {
    outcome_ = load();
  } catch (...) {
    outcome_ = failure(ErrorCode::busy, describe_exception());
  }
  contents_ = {};
  has_ended_ = true;
}

quorate::Result<std::shared_ptr<Instance>> LoadJob::load() {
  BlockRecordReader records(*this, contents_);
  records.folder = attachments_ ? attachments_->path() : std::filesystem::path();
  (void)records.read_number();  // The first record is the library's, and holds the time.
  std::shared_ptr<Instance> instance;
  try {
    instance = host_.make_instance();
    instance->attachments = std::move(attachments_);
    if (!host_.has_files() && !contents_.files.empty()) {
      records.mistake.note("the snapshot has attached files, which need a factory that takes a directory");
    } else if (const Result<void> loaded = instance->machine->load(records); !loaded) {
      records.mistake.text = loaded.error().message.empty() ? "it returned an error" : loaded.error().message;
    }
  } catch (...) {
    records.mistake.note("it threw: " + describe_exception());
  }
  if (records.read_error) {
    return failure(ErrorCode::busy, std::string(unreadable_snapshot) + records.read_error->message);
  }
  if (!records.at_end()) {
    records.mistake.note("it leaves records unread that save() wrote");
  }
  if (!records.mistake.text.empty()) {
    return failure(ErrorCode::unsupported, "the state machine's load() failed: " + records.mistake.text);
  }
  return instance;
}

formats::SnapshotSink StoredState::sink() {
  return {.reset =
              [this] {
                job.reset();
                time = {};
                bytes = 0;
              },
          .block = [this](ByteView block) { return take_block(block); },
          .pull = [this](const formats::SnapshotContents& contents) { return make_job(contents); }};
}

quorate::Result<std::uint64_t> StoredState::take_block(ByteView block) {
  if (host_.is_closing()) {
    return failure(ErrorCode::busy, "the member is being closed");
  }
  if (bytes == 0) {
    time = content_format.read_time(block).value_or(WallTime{});  // The job fails if this record is no number.
  }
  bytes += block.size();
  return content_format.count_items(block);
}

quorate::Result<void> StoredState::make_job(const formats::SnapshotContents& contents) {
  auto attachments = host_.has_files() ? link_attachments(host_, contents) : quorate::Result<std::unique_ptr<Folder>>();
  if (!attachments) {
    return std::unexpected(attachments.error());
  }
  job = std::make_shared<LoadJob>(host_, contents, std::move(*attachments));
  return {};
}

}  // namespace quorate::rsm
