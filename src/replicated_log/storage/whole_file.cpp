#include "replicated_log/storage/whole_file.hpp"

#include <cstddef>
#include <cstdint>

#include "replicated_log/storage/disk_error.hpp"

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

Result<void> write_durably(File& file, std::uint64_t offset, ByteView bytes) {
  if (auto written = file.write(offset, bytes); !written) {
    return written;
  }
  return file.sync();
}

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
  if (const auto written = write_durably(**file, 0, bytes); !written) {
    return std::unexpected(written.error());
  }
  if (auto renamed = disk.rename(temporary, path); !renamed) {
    return std::unexpected(renamed.error());
  }
  if (auto synced = disk.sync_directory(directory); !synced) {
    // A crash could now leave the old file or the new one, so the error is fatal.
    return failure(ErrorCode::io, synced.error().message);
  }
  return file;
}

Result<std::optional<std::string>> read_small_file(Disk& disk, const std::string& path, std::size_t bytes_max) {
  return try_twice([&]() -> Result<std::optional<std::string>> {
    const auto file = disk.open(path, Disk::Open::existing);
    if (!file && file.error().code == ErrorCode::not_found) {
      return std::nullopt;
    }
    std::string bytes(bytes_max, '\0');
    const Result<std::size_t> got = file ? (*file)->read(0, bytes) : std::unexpected(file.error());
    if (!got) {
      return std::unexpected(got.error());
    }
    bytes.resize(*got);
    return bytes;
  });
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
    (void)disk.remove(to);  // Frees the space of the partial copy.
  }
  return copied;
}

Result<void> move_file(Disk& disk, const std::string& from, const std::string& to) {
  // A rename that reports an error may have taken effect, and then `to` is the only copy.
  if (auto renamed = disk.rename(from, to);
      renamed || is_environmental(renamed.error()) || !disk.exists(from).value_or(false)) {
    return renamed;
  }
  if (const auto begun = disk.exists(to); begun && *begun) {
    (void)disk.remove(to);  // This is a partial copy from before a crash.
  }
  if (auto copied = copy_file(disk, from, to); !copied) {
    return copied;
  }
  if (auto synced = disk.sync_directory(to.substr(0, to.find_last_of('/'))); !synced) {
    return synced;
  }
  return disk.remove(from);
}

Result<void> move_if_present(Disk& disk, const std::string& directory, const std::string& folder,
                             const std::string& name) {
  const Result<bool> exists = disk.exists(directory + "/" + name);
  if (!exists || !*exists) {
    return exists ? Result<void>{} : std::unexpected(exists.error());
  }
  if (auto made = disk.make_directory(folder); !made) {
    return made;
  }
  if (auto moved = disk.rename(directory + "/" + name, folder + "/" + name); !moved) {
    return moved;
  }
  if (auto synced = disk.sync_directory(folder); !synced) {
    return synced;
  }
  return disk.sync_directory(directory);
}

Result<std::vector<std::string>> list_if_present(Disk& disk, const std::string& folder) {
  const Result<bool> exists = disk.exists(folder);
  if (!exists) {
    return std::unexpected(exists.error());
  }
  return *exists ? disk.list(folder) : std::vector<std::string>();
}

Result<void> remove_durably(Disk& disk, const std::string& path) {
  if (auto removed = disk.remove(path); !removed) {
    return removed;
  }
  return disk.sync_directory(path.substr(0, path.find_last_of('/')));
}

Result<void> remove_files(Disk& disk, const std::string& folder, std::string_view prefix) {
  Result<std::vector<std::string>> names = list_if_present(disk, folder);
  if (!names) {
    return std::unexpected(names.error());
  }
  std::erase_if(*names, [prefix](const std::string& name) { return !name.starts_with(prefix); });
  for (const std::string& name : *names) {
    if (Result<void> removed = disk.remove((folder + "/").append(name)); !removed) {
      return removed;
    }
  }
  return names->empty() ? Result<void>() : disk.sync_directory(folder);
}

}  // namespace quorate::storage
