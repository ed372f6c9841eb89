#include "storage/whole_file.hpp"

#include <cstddef>
#include <cstdint>

namespace quorate::storage {
namespace {

constexpr std::size_t copy_bytes = 1U << 20;

Result<void> copy_contents(File& source, File& copy) {
  std::string buffer(copy_bytes, '\0');
  for (std::uint64_t offset = 0;;) {
    const auto got = source.read(offset, buffer);
    if (!got) {
      return std::unexpected(got.error());
    }
    if (*got == 0) {
      break;
    }
    if (auto written = copy.write(offset, ByteView{buffer}.substr(0, *got)); !written) {
      return written;
    }
    offset += *got;
  }
  return copy.sync();
}

}  // namespace

Result<std::unique_ptr<File>> write_whole_file(Disk& disk, const std::string& directory, const std::string& name,
                                               ByteView bytes) {
  const std::string path = directory + "/" + name;
  const std::string temporary = path + ".tmp";
  if (const auto left = disk.exists(temporary); left && *left) {
    if (auto removed = disk.remove(temporary); !removed) {
      return std::unexpected(removed.error());
    }
  }
  auto file = disk.open(temporary, Disk::Open::create_new);
  if (!file) {
    return file;
  }
  if (auto written = (*file)->write(0, bytes); !written) {
    return std::unexpected(written.error());
  }
  if (auto synced = (*file)->sync(); !synced) {
    return std::unexpected(synced.error());
  }
  if (auto renamed = disk.rename(temporary, path); !renamed) {
    return std::unexpected(renamed.error());
  }
  if (auto synced = disk.sync_directory(directory); !synced) {
    return std::unexpected(synced.error());
  }
  return file;
}

bool holds_text(Disk& disk, const std::string& path, const std::string& text) {
  const auto file = disk.open(path, Disk::Open::existing);
  std::string bytes(text.size() + 1, '\0');
  return file && bytes.substr(0, (*file)->read(0, bytes).value_or(0)) == text;
}

Result<void> copy_file(Disk& disk, const std::string& from, const std::string& to) {
  auto source = disk.open(from, Disk::Open::existing);
  if (!source) {
    return std::unexpected(source.error());
  }
  auto copy = disk.open(to, Disk::Open::create_new);
  if (!copy) {
    return std::unexpected(copy.error());
  }
  auto copied = copy_contents(**source, **copy);
  copy->reset();
  if (!copied) {
    (void)disk.remove(to);  // Whatever took the space must not stay.
  }
  return copied;
}

Result<void> move_file(Disk& disk, const std::string& from, const std::string& to) {
  if (disk.rename(from, to)) {
    return {};
  }
  if (const auto begun = disk.exists(to); begun && *begun) {
    (void)disk.remove(to);  // A crash has cut a copy short.
  }
  if (auto copied = copy_file(disk, from, to); !copied) {
    return copied;
  }
  if (auto synced = disk.sync_directory(to.substr(0, to.find_last_of('/'))); !synced) {
    return synced;
  }
  return disk.remove(from);
}

}  // namespace quorate::storage
