#include "replicated_log/host/startup/abort_record.hpp"

#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"

namespace quorate::host {

AbortBytes encode_abort_record(const AbortRecord& record) {
  AbortBytes bytes{};
  char* at = bytes.data();
  for (const std::uint64_t field : {raw(record.abort.entry), std::uint64_t{std::to_underlying(record.abort.work)},
                                    record.abort.count, record.incarnation, record.start, record.release}) {
    at = formats::put_little(at, field);
  }
  formats::put_little(at, checksum(ByteView(bytes.data(), at)));
  return bytes;
}

std::optional<AbortRecord> read_abort_record(storage::Disk& disk, const std::string& data_directory) {
  using Work = formats::Abort::Work;
  const std::string bytes = storage::read_small_file(disk, data_directory + "/" + abort_file_name, sizeof(AbortBytes))
                                .value_or(std::nullopt)
                                .value_or("");
  formats::Unpacker unpacker(bytes);
  AbortRecord record;
  record.abort.entry = Index{unpacker.read_fixed64()};
  record.abort.work = unpacker.read_fixed64() == 0 ? Work::applying : Work::changing_members;
  record.abort.count = unpacker.read_fixed64();
  record.incarnation = unpacker.read_fixed64();
  record.start = unpacker.read_fixed64();
  record.release = unpacker.read_fixed64();
  const AbortBytes expected = encode_abort_record(record);
  return bytes == ByteView(expected.data(), expected.size()) ? std::optional(record) : std::nullopt;
}

}  // namespace quorate::host
