#include "zookeeper/migrate/io/seal_files.hpp"

#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "replicated_log/storage/posix_disk.hpp"
#include "support/base/text.hpp"
#include "support/net/descriptor.hpp"
#include "zookeeper/migrate/source.hpp"

namespace quorate::migrate {
namespace {

constexpr std::size_t sentence_bytes_max = 1024;

std::string epoch_path(const std::string& directory) {
  return directory + "/acceptedEpoch";
}

std::string trace_path(const std::string& directory) {
  return fmt::format("{}/{}", directory, sealed_epoch_name);
}

std::string log_seal_path(const std::string& directory) {
  return directory + "/snapshot.sealed-by-quorate";
}

bool holds_sentence(const std::string& path) {
  return read_part(path, 0, seal_opening.size()).value_or("") == seal_opening;
}

Result<void> exchange_seal(const std::string& directory) {
  const std::string epoch = epoch_path(directory);
  if (::renameat2(AT_FDCWD, trace_path(directory).c_str(), AT_FDCWD, epoch.c_str(), RENAME_EXCHANGE) != 0) {
    return seal_failure("exchange", epoch);
  }
  return storage::PosixDisk().sync_directory(directory);
}

}  // namespace

// Never follows a symbolic link, because ZooKeeper's user controls the directory and the sealer may run as root.
Result<void> write_seal_file(const std::string& path, std::string_view text) {
  (void)::unlink(path.c_str());
  const net::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (!file.is_open() || ::fchmod(file.number(), 0644) != 0 ||
      ::write(file.number(), text.data(), text.size()) != std::ssize(text) || ::fsync(file.number()) != 0) {
    return seal_failure("write", path);
  }
  return {};
}

Result<VoterHost::SealState> read_seal_files(const std::string& directory) {
  const Result<std::string> text = read_whole(epoch_path(directory), sentence_bytes_max);
  if (!text) {
    return failure(ErrorCode::io, text.error().message + "; is this the dataDir of a member of an ensemble?");
  }
  if (::access(directory.c_str(), W_OK) != 0) {
    return seal_failure("write to", directory);
  }
  VoterHost::SealState state{.is_sealed = text->starts_with(seal_opening)};
  state.has_trace = state.is_sealed || ::access(trace_path(directory).c_str(), F_OK) == 0;
  // "Sealed by Quorate cluster ID in attempt N ..."
  const std::vector<std::string_view> words = split(*text, ' ');
  if (state.is_sealed && words.size() > 7 && words[3] == "cluster") {
    if (const std::optional<std::uint64_t> attempt = parse_number<std::uint64_t>(words[7])) {
      state.seal = Seal{.cluster_id = std::string(words[4]), .attempt = *attempt};
    }
  }
  return state;
}

Result<void> seal_directory(const std::string& directory, const Seal& seal) {
  if (holds_sentence(epoch_path(directory))) {
    return {};
  }
  const std::string whose = seal.cluster_id.empty()
                                ? "at an operator's request"
                                : fmt::format("cluster {} in attempt {}", seal.cluster_id, seal.attempt);
  const std::string sentence = fmt::format(
      "{} {} of a migration: this ZooKeeper server must not start, because Quorate may have taken over "
      "its data. See quorate migrate status.\n",
      seal_opening, whose);
  const Result<void> written = write_seal_file(trace_path(directory), sentence);
  return written ? exchange_seal(directory) : written;
}

Result<void> try_exchange(const std::string& directory) {
  const std::string first = trace_path(directory) + "-test1";
  const std::string second = trace_path(directory) + "-test2";
  const Result<void> written = write_seal_file(first, "1");
  Result<void> outcome = written ? write_seal_file(second, "2") : written;
  if (outcome && ::renameat2(AT_FDCWD, first.c_str(), AT_FDCWD, second.c_str(), RENAME_EXCHANGE) != 0) {
    outcome = seal_failure("exchange two files (RENAME_EXCHANGE) in", directory);
    outcome.error().message += "; a seal needs that, so move dataDir to a local file system, or use quorate import";
  }
  (void)::unlink(first.c_str());
  (void)::unlink(second.c_str());
  return outcome;
}

Result<void> unseal_directory(const std::string& directory) {
  if (!holds_sentence(epoch_path(directory))) {
    return {};
  }
  const Result<void> exchanged = exchange_seal(directory);
  // ZooKeeper may have held an election just before the swap, and overwritten the seal with a newer epoch. The swap has
  // then brought back the old epoch, so swap again.
  return !exchanged || holds_sentence(trace_path(directory)) ? exchanged : exchange_seal(directory);
}

Result<void> remove_seal_trace(const std::string& directory) {
  const std::string path = trace_path(directory);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
    return seal_failure("remove", path);
  }
  return storage::PosixDisk().sync_directory(directory);
}

Result<void> check_log_directory(const std::string& directory) {
  if (!list_files(directory, "snapshot.").value_or(std::vector<DataFile>()).empty()) {
    return failure(ErrorCode::refused,
                   fmt::format("{} has snapshots too, so it is not the log of another dataDir; correct dataDir in the "
                               "sealer's --config",
                               directory));
  }
  return ::access(directory.c_str(), W_OK) == 0 ? Result<void>() : seal_failure("write to", directory);
}

Result<void> seal_log_directory(const std::string& directory) {
  const Result<void> written = write_seal_file(log_seal_path(directory), "See quorate migrate status.\n");
  return written ? storage::PosixDisk().sync_directory(directory) : written;
}

Result<void> unseal_log_directory(const std::string& directory) {
  const std::string path = log_seal_path(directory);
  if (::access(path.c_str(), F_OK) != 0) {
    return {};
  }
  return ::unlink(path.c_str()) == 0 ? storage::PosixDisk().sync_directory(directory) : seal_failure("remove", path);
}

std::unexpected<Error> seal_failure(std::string_view verb, const std::string& path) {
  return failure(ErrorCode::io, fmt::format("cannot {} {}: {}", verb, path, std::generic_category().message(errno)));
}

}  // namespace quorate::migrate
