#include "zookeeper/migrate/io/log_cursor.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "support/base/limits.hpp"
#include "zookeeper/migrate/source.hpp"

namespace quorate::migrate {
namespace {

constexpr std::size_t log_piece_bytes = 256U << 10;

// The files that may hold `zxid` or later transactions.
Result<std::vector<DataFile>> logs_from(const std::string& directory, std::int64_t zxid) {
  Result<std::vector<DataFile>> files = list_files(directory, "log.");
  if (files) {
    const auto later = std::ranges::upper_bound(*files, zxid, {}, &DataFile::zxid);
    files->erase(files->begin(), later == files->begin() ? later : later - 1);
  }
  return files;
}

// Checks the bytes after the last valid record, which ends at `offset`. A write that was torn by killing the server is
// harmless, because the server never acknowledged it. Any other damage is an error, because it may hide an acknowledged
// write.
Result<void> check_log_end(const DataFile& file, std::size_t offset) {
  constexpr std::size_t rest_bytes_max = 1U << 30;
  const Result<std::string> next = read_part(file.path, offset, record_prefix_bytes);
  if (!next || next->find_first_not_of('\0') == std::string::npos) {
    return next ? Result<void>() : std::unexpected(next.error());
  }
  const Result<std::string> header = read_part(file.path, 0, log_header_bytes);
  const Result<std::string> rest = header ? read_part(file.path, offset, rest_bytes_max) : header;
  if (!rest) {
    return std::unexpected(rest.error());
  }
  if (LogFile(*header + *rest).end() == LogEnd::damaged) {
    return failure(ErrorCode::corrupt, fmt::format("{} is damaged at offset {}", file.path, offset));
  }
  return {};
}

}  // namespace

Result<std::size_t> LogCursor::scan(const DataFile& file, std::size_t offset, const Visitor& visit) {
  for (std::size_t wanted = log_piece_bytes;;) {
    const Result<std::string> piece = read_part(file.path, offset, wanted);
    if (!piece) {
      return std::unexpected(piece.error());
    }
    std::size_t at = 0;
    while (const std::optional<LogRecord> record = record_at(*piece, at)) {
      const std::size_t bytes = bytes_of(*record);
      LogRecord placed = *record;
      placed.offset = offset + at;
      if (!visit(placed, ByteView(*piece).substr(at + record_prefix_bytes, bytes - record_prefix_bytes - 1))) {
        return offset + at;
      }
      at += bytes;
    }
    offset += at;
    // The buffer may have ended in the middle of a record. If so, read again from that record, with a larger buffer if
    // needed.
    wire::Reader prefix(ByteView(*piece).substr(at));
    (void)prefix.read_long();
    const std::size_t claimed = record_prefix_bytes + static_cast<std::size_t>(std::max(prefix.read_int(), 0)) + 1;
    if (piece->size() < wanted || at + claimed <= piece->size() || claimed > limits::frame_bytes_ceiling) {
      return offset;
    }
    wanted = std::max(claimed, log_piece_bytes);
  }
}

std::size_t LogCursor::start_in(const DataFile& file, std::int64_t zxid) const {
  bool is_there = false;
  if (file.path == path_ && stamp_.zxid <= zxid) {
    (void)scan(file, offset_, [&](const LogRecord& record, ByteView /*transaction*/) {
      is_there = record.stamp == stamp_;
      return false;
    });
  }
  return is_there ? offset_ : log_header_bytes;
}

Result<std::optional<VoterHost::LogMatch>> LogCursor::seek(wire::Stamp anchor) {
  using enum VoterHost::LogMatch;
  const Result<std::vector<DataFile>> files = logs_from(directory_, anchor.zxid);
  if (!files || files->empty()) {
    return files ? Result<std::optional<VoterHost::LogMatch>>(unknown) : std::unexpected(files.error());
  }
  const DataFile& file = files->front();
  std::optional<VoterHost::LogMatch> match;
  const auto pass = [&](const LogRecord& record, ByteView /*transaction*/) {
    if (record.stamp.zxid <= anchor.zxid) {
      offset_ = record.offset;
      stamp_ = record.stamp;
    }
    if (record.stamp.zxid >= anchor.zxid) {
      match = record.stamp.zxid > anchor.zxid ? unknown : record.stamp == anchor ? same : differs;
    }
    return !match;
  };
  const Result<std::size_t> end = scan(file, start_in(file, anchor.zxid), pass);
  path_ = file.path;
  // ZooKeeper may have purged the file since it was listed.
  if (!end && end.error().code != ErrorCode::not_found) {
    return std::unexpected(end.error());
  }
  return match || files->size() == 1 ? match : unknown;
}

// Under load, each new `anchor` may be slightly ahead of this server's log, so that none could ever be compared. An
// anchor that the log has not reached is therefore remembered, and tried again in the next call.
Result<VoterHost::LogMatch> LogCursor::follow(wire::Stamp anchor) {
  VoterHost::LogMatch found = VoterHost::LogMatch::unknown;
  for (const wire::Stamp stamp : {awaited_.value_or(anchor), anchor}) {
    const Result<std::optional<VoterHost::LogMatch>> match = seek(stamp);
    if (!match) {
      return std::unexpected(match.error());
    }
    awaited_ = *match ? std::nullopt : std::optional(stamp);
    if (awaited_) {
      break;
    }
    found = std::max(found, **match);
  }
  return found;
}

Result<LogPosition> LogCursor::measure_after(std::int64_t zxid) {
  const Result<std::vector<DataFile>> files = logs_from(directory_, zxid);
  if (!files) {
    return std::unexpected(files.error());
  }
  LogPosition position;
  const auto count = [&](const LogRecord& record, ByteView transaction) {
    position.zxid = record.stamp.zxid;
    if (record.stamp.zxid > zxid) {
      ++position.transactions_ahead;
      position.bytes_ahead += transaction.size();
    }
    return position.bytes_ahead <= tail_bytes_max;
  };
  for (const DataFile& file : *files) {
    const Result<std::size_t> end = scan(file, start_in(file, zxid), count);
    if (position.bytes_ahead > tail_bytes_max) {
      break;
    }
    // A record that is being written can look damaged for a moment, so damage is reported only if a rescan gets no
    // further.
    const auto stands_still = [&] {
      const Result<std::size_t> again = scan(file, *end, count);
      return again && *again == *end;
    };
    const Result<void> sound = !end             ? std::unexpected(end.error())
                               : stands_still() ? check_log_end(file, *end)
                                                : Result<void>();
    if (!sound && sound.error().code != ErrorCode::not_found && (!end || stands_still())) {
      return std::unexpected(sound.error());
    }
  }
  return position;
}

Result<std::string> LogCursor::read_after(std::int64_t zxid) {
  const Result<std::vector<DataFile>> files = logs_from(directory_, zxid);
  if (!files) {
    return std::unexpected(files.error());
  }
  std::string tail;
  for (const DataFile& file : *files) {
    const Result<std::size_t> end =
        scan(file, start_in(file, zxid), [&](const LogRecord& record, ByteView transaction) {
          if (record.stamp.zxid > zxid) {
            wire::Writer(tail).write_buffer(transaction);
          }
          return tail.size() <= tail_bytes_max;
        });
    if (tail.size() > tail_bytes_max) {
      return failure(ErrorCode::refused, "its log has more than 64 MiB that the copy lacks");
    }
    if (const Result<void> sound = end ? check_log_end(file, *end) : std::unexpected(end.error()); !sound) {
      return std::unexpected(sound.error());
    }
  }
  return tail;
}

}  // namespace quorate::migrate
