#include "programs/cli/backup/partial_file.hpp"

#include <atomic>
#include <fmt/format.h>
#include <unistd.h>

namespace quorate::cli::backup {

namespace {

constexpr std::string_view partial_suffix = ".quorate-partial";

std::atomic<const char*>& path_to_remove() {
  static constinit std::atomic<const char*> path = nullptr;
  return path;
}

extern "C" void remove_partial_file(int number) {
  (void)::unlink(path_to_remove());
  (void)::signal(number, SIG_DFL);
  (void)::raise(number);
  ::_exit(128 + number);  // The first process of a container survives its own signals.
}

}  // namespace

PartialFile::PartialFile(storage::Disk& disk, const std::string& target)
    : disk_(disk), path_(fmt::format("{}.{}{}", target, ::getpid(), partial_suffix)) {
  path_to_remove() = path_.c_str();
  struct sigaction action{};
  action.sa_handler = remove_partial_file;
  action.sa_flags = SA_NODEFER;
  for (auto& [number, before] : signals_) {
    if (::sigaction(number, nullptr, &before) == 0 && before.sa_handler != SIG_IGN) {
      (void)::sigaction(number, &action, nullptr);
    }
  }
}

PartialFile::~PartialFile() {
  (void)disk_.remove(path_);
  for (const auto& [number, before] : signals_) {
    (void)::sigaction(number, &before, nullptr);
  }
}

Result<std::unique_ptr<storage::File>> PartialFile::open() {
  remove_abandoned();
  Result<std::unique_ptr<storage::File>> file = disk_.lock(path_);
  // Some network file systems have no locks. Then no other backup removes the file either.
  return file || file.error().code == ErrorCode::busy ? std::move(file)
                                                      : disk_.open(path_, storage::Disk::Open::create_or_open);
}

void PartialFile::remove_abandoned() const {
  const std::string folder = path_.substr(0, path_.rfind('/') + 1);
  for (const std::string& name : disk_.list(folder).value_or(std::vector<std::string>())) {
    if (name.ends_with(partial_suffix) && disk_.lock(folder + name)) {
      (void)disk_.remove(folder + name);
    }
  }
}

}  // namespace quorate::cli::backup
