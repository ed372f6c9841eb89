#pragma once

// The file `imported` in a data directory, and the note that servers exchange about their imports
// (docs/internals/formats/import.md).

#include <optional>
#include <string>

#include "replicated_log/paxos/cluster.hpp"
#include "replicated_log/paxos/decree.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "zookeeper/migrate/copy.hpp"
#include "zookeeper/migrate/source.hpp"

namespace quorate::migrate {

inline constexpr const char* record_name = "imported";

struct ImportRecord {
  Copy copy;
  paxos::Incarnation incarnation;  // The incarnation that the imported snapshot lists as its only voter.
  Fingerprint source;
  paxos::Durable decree;  // The Paxos state. The value to agree on is the encoded Copy that the cluster starts from.

  // The copy that the cluster starts from, once that is decided.
  [[nodiscard]] std::optional<Copy> origin() const;
  // Returns whether the cluster starts from this server's copy.
  [[nodiscard]] bool is_origin() const;
};

// Returns nothing if `data_directory` holds no import. Errors: corrupt, unsupported, io.
Result<std::optional<ImportRecord>> read_record(storage::Disk& disk, const std::string& data_directory);
// The record is durable when this returns.
Result<void> write_record(storage::Disk& disk, const std::string& data_directory, const ImportRecord& record);

[[nodiscard]] Blob encode_copy(const Copy& copy);
[[nodiscard]] std::optional<Copy> decode_copy(ByteView bytes);

// What a server tells the others about the import.
struct Note {
  enum class Kind : std::uint8_t {
    offer = 1,     // The sender has imported `copy` and knows of no decision.
    decision = 2,  // The cluster starts from `copy`.
    member = 3,    // The sender belongs to a cluster and has no record of an import.
  };
  Kind kind = Kind::offer;
  Copy copy = {};
};
[[nodiscard]] Blob encode_note(const Note& note);
[[nodiscard]] std::optional<Note> decode_note(ByteView bytes);

}  // namespace quorate::migrate
