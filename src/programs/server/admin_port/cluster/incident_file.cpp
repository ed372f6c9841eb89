#include "programs/server/admin_port/cluster/incident_file.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "programs/server/process/logging.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::server {

IncidentFile::IncidentFile(const storage::DataDirectory& directory)
    : directory_(directory), identity_(directory.identity()), path_(directory.paths().data + "/incidents") {}

void IncidentFile::start(std::move_only_function<Result<void>()> job) {
  ++jobs_;
  worker_.post([this, run = std::move(job)]() mutable {
    // If dataDir was moved or mounted over, the file at its path is not this server's.
    const Result<void> placed = directory_.check_in_place();
    const Result<void> done = placed ? run() : placed;
    has_failed_ = !done;
    if (!done && !std::exchange(has_warned_, true)) {
      log_warning("cannot keep the record of incidents, so a restart may lose leader changes and outages: " +
                  done.error().message);
    }
    --jobs_;
  });
}

Result<admin::IncidentRecord> IncidentFile::read() const {
  const auto file = directory_.disk().open(path_, storage::Disk::Open::existing);
  const Result<std::uint64_t> size = file ? (*file)->size() : std::unexpected(file.error());
  if (!size) {
    return std::unexpected(size.error());
  }
  std::string bytes(std::min<std::uint64_t>(*size, admin::incident_bytes_max), '\0');
  if (const Result<std::size_t> got = (*file)->read(0, bytes); !got) {
    return std::unexpected(got.error());
  }
  return admin::decode_incidents(bytes);
}

void IncidentFile::load() {
  start([this]() -> Result<void> {
    Result<admin::IncidentRecord> record = read();
    if (record && record->server == identity_.node && record->cluster_high == identity_.cluster_high &&
        record->cluster_low == identity_.cluster_low) {
      loaded_ = std::move(*record);
      return {};
    }
    if (record || record.error().code != ErrorCode::not_found) {
      if (!record && storage::is_environmental(record.error())) {
        return std::unexpected(record.error());  // The fault may pass, so the file must not be replaced.
      }
      log_info(fmt::format("starting a new record of incidents in {}: {}", path_,
                           record ? "it is from another server or cluster" : record.error().message));
    }
    loaded_ = admin::IncidentRecord{.server = identity_.node};
    return {};
  });
}

// The directory is not flushed. Either file will do after a crash, and a flush here could consume an error that the
// storage module has to see.
Result<void> IncidentFile::replace(const std::string& bytes) const {
  storage::Disk& disk = directory_.disk();
  const std::string temporary = path_ + ".new";
  if (disk.exists(temporary).value_or(false)) {
    (void)disk.remove(temporary);
  }
  const auto file = disk.open(temporary, storage::Disk::Open::create_new);
  const Result<void> written = file ? storage::write_durably(**file, 0, bytes) : std::unexpected(file.error());
  Result<void> done = written ? disk.rename(temporary, path_) : written;
  if (!done) {
    (void)disk.remove(temporary);  // The log may need the space.
  }
  return done;
}

void IncidentFile::save(admin::IncidentRecord record) {
  record.cluster_high = identity_.cluster_high;
  record.cluster_low = identity_.cluster_low;
  record.server = identity_.node;
  start([this, whole = std::move(record)] {
    const std::string bytes = admin::encode_incidents(whole);
    Result<void> done = replace(bytes);
    if (done) {
      head_ = bytes.substr(0, admin::incident_stamp_offset);
      has_warned_ = false;
    }
    return done;
  });
}

void IncidentFile::stamp(std::uint64_t time_ms) {
  start([this, time_ms]() -> Result<void> {
    if (head_.empty()) {
      return {};
    }
    const auto file = directory_.disk().open(path_, storage::Disk::Open::existing);
    return file ? (*file)->write(admin::incident_stamp_offset, admin::encode_incident_stamp(head_, time_ms))
                : std::unexpected(file.error());
  });
}

}  // namespace quorate::server
