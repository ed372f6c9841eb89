#pragma once

// A key-value store on RocksDB, whose snapshots attach its table files. A command is "put KEY VALUE" or "delete KEY".

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <optional>
#include <quorate/rsm/state_machine.hpp>
#include <rocksdb/db.h>
#include <rocksdb/utilities/checkpoint.h>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>

namespace rsm = quorate::rsm;

class RocksStore : public rsm::StateMachine {
 public:
  RocksStore(const std::filesystem::path& directory, std::size_t write_buffer_bytes) {
    options_.create_if_missing = true;
    options_.write_buffer_size = write_buffer_bytes;
    options_.target_file_size_base = write_buffer_bytes;
    options_.max_manifest_file_size = rsm::bytes_max / 4;  // It is saved as one record.
    options_.avoid_flush_during_shutdown = true;
    options_.max_open_files = 128;  // By default all table files stay open, however many there are.
    // A stalled write would hold up all calls of the member.
    options_.max_write_buffer_number = 6;
    options_.level0_slowdown_writes_trigger = options_.level0_stop_writes_trigger = 1000;
    without_log_.disableWAL = true;  // The member's log has every command.
    open(directory);
  }

  std::string apply(const rsm::Command& command) override {
    std::string_view rest = command.bytes;
    const std::string verb = take_word(rest);
    const std::string key = take_word(rest);
    if (key.empty() || (verb != "put" && verb != "delete")) {
      return "bad command";
    }
    if (const std::shared_ptr<Changes> changes = changes_.lock()) {
      const std::scoped_lock lock(changes->mutex);
      changes->keys.insert(key);
    }
    check(verb == "put" ? db_->Put(without_log_, key, rest) : db_->Delete(without_log_, key));
    return "ok";
  }

  [[nodiscard]] std::optional<std::string> get(const std::string& key, const rocksdb::Snapshot* at = nullptr) const {
    rocksdb::ReadOptions options;
    options.snapshot = at;
    std::string value;
    const rocksdb::Status status = db_->Get(options, key, &value);
    return status.IsNotFound() ? std::nullopt : (check(status), std::optional(value));
  }

  [[nodiscard]] std::unique_ptr<rsm::FrozenState> freeze() const override { return std::make_unique<View>(*this); }
  void save(rsm::RecordWriter& out) const override { freeze()->save(out); }

  rsm::Result<void> load(rsm::RecordReader& in) override {
    for (std::string name = in.read(); !name.empty(); name = in.read()) {
      std::ofstream file(in.attachments() / name, std::ios::binary);
      file.exceptions(std::ios::failbit | std::ios::badbit);
      file << in.read() << std::flush;
    }
    open(in.attachments());
    while (!in.at_end()) {
      apply({.bytes = in.read()});
    }
    return {};
  }

 private:
  // The keys that have been written since a view was made.
  struct Changes {
    std::mutex mutex;
    std::set<std::string> keys;
  };

  // A checkpoint waits for the disk, so it is made in the background, and may include later commands. The snapshot
  // therefore also has the commands that take those back.
  class View : public rsm::FrozenState {
   public:
    explicit View(const RocksStore& store) : store_(store), frozen_(store.db_.get()) { store.changes_ = changes_; }

    void save(rsm::RecordWriter& out) const override {
      const std::filesystem::path checkpoint = store_.checkpoint();
      for (const std::filesystem::path& file : std::filesystem::directory_iterator(checkpoint)) {
        if (file.extension() == ".sst") {
          out.attach(file);
        } else {  // RocksDB may write to its other files again, so they are copied.
          out.write(file.filename().string());
          out.write(contents_of(file));
        }
      }
      out.write("");
      std::filesystem::remove_all(checkpoint);
      for (const std::string& key : changed_keys()) {
        const std::optional<std::string> value = store_.get(key, frozen_.snapshot());
        out.write(value ? "put " + key + " " + *value : "delete " + key);
      }
    }

   private:
    [[nodiscard]] std::set<std::string> changed_keys() const {
      const std::scoped_lock lock(changes_->mutex);
      return changes_->keys;
    }

    const RocksStore& store_;
    mutable rocksdb::ManagedSnapshot frozen_;
    std::shared_ptr<Changes> changes_ = std::make_shared<Changes>();
  };

  // A member that cannot write must stop, or its state would differ from the others'.
  static void check(const rocksdb::Status& status) {
    if (!status.ok()) {
      throw std::runtime_error(status.ToString());
    }
  }

  static std::string take_word(std::string_view& text) {
    const std::string word(text.substr(0, text.find(' ')));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    return word;
  }

  static std::string contents_of(const std::filesystem::path& path) {
    std::string bytes(std::filesystem::file_size(path), '\0');
    std::ifstream file(path, std::ios::binary);
    file.exceptions(std::ios::failbit);
    file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    return bytes;
  }

  // RocksDB 11 returns the database in a smart pointer only, and older versions in a plain one.
  template <class Database = rocksdb::DB>
  void open(const std::filesystem::path& directory) {
    std::unique_ptr<Database> opened;
    if constexpr (requires { Database::Open(options_, directory, &opened); }) {
      check(Database::Open(options_, directory, &opened));
    } else {
      Database* plain = nullptr;
      check(Database::Open(options_, directory, &plain));
      opened.reset(plain);
    }
    db_ = std::move(opened);
  }

  [[nodiscard]] std::filesystem::path checkpoint() const {
    const std::string path = db_->GetName() + "/checkpoint";
    std::filesystem::remove_all(path);  // A save that has failed may have left it.
    rocksdb::Checkpoint* maker = nullptr;
    check(rocksdb::Checkpoint::Create(db_.get(), &maker));
    check(std::unique_ptr<rocksdb::Checkpoint>(maker)->CreateCheckpoint(path));
    return path;
  }

  rocksdb::Options options_;
  rocksdb::WriteOptions without_log_;
  std::unique_ptr<rocksdb::DB> db_;
  mutable std::weak_ptr<Changes> changes_;  // Of the view, while there is one.
};
