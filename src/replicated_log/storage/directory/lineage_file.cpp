#include "replicated_log/storage/directory/lineage_file.hpp"

#include <string>
#include <utility>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::storage {
namespace {

std::uint64_t lineage_owner(const DataDirectory& directory) {
  return directory.identity().cluster_high ^ directory.identity().incarnation_high;
}

std::string read_lineage_bytes(const DataDirectory& directory, const char* name) {
  return read_small_file(directory.disk(), directory.paths().data + "/" + name, lineage_file_bytes_max)
      .value_or(std::nullopt)
      .value_or("");
}

}  // namespace

formats::Lineage read_lineage(const DataDirectory& directory) {
  const std::uint64_t owner = lineage_owner(directory);
  formats::Lineage lineage = formats::decode_lineage(read_lineage_bytes(directory, lineage_file_name), owner);
  if (!lineage.empty()) {
    add_times(lineage, formats::decode_ancestry(read_lineage_bytes(directory, lineage_times_file_name), owner).lineage);
  }
  return lineage;
}

Result<void> write_lineage(const DataDirectory& directory, const formats::Lineage& lineage) {
  const std::uint64_t owner = lineage_owner(directory);
  for (const auto& [name, bytes] :
       {std::pair(lineage_file_name, formats::encode_lineage(lineage, owner)),
        std::pair(lineage_times_file_name, formats::encode_ancestry({.lineage = lineage}, owner))}) {
    if (read_lineage_bytes(directory, name) == bytes) {
      continue;
    }
    if (const auto written = write_whole_file(directory.disk(), directory.paths().data, name, bytes); !written) {
      return std::unexpected(written.error());
    }
  }
  return {};
}

}  // namespace quorate::storage
