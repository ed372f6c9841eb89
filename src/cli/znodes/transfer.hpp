#pragma once

// The two halves of a copy, which dump, load, cp and mv share.

#include <cstddef>
#include <functional>
#include <quorate/client.hpp>
#include <string_view>
#include <vector>

#include "cli/znodes/commands.hpp"
#include "dump/dump_format.hpp"

namespace quorate::cli::znodes {

using RecordVisitor = std::function<zk::Result<void>(dump::DumpedZnode record, const zk::Stat& stat)>;

// Visits the subtree at `arguments.path` as a dump lists it. Errors: those of TreeSource::walk(), and no_auth for a
// znode or an ACL that cannot be read whole.
[[nodiscard]] zk::Result<void> read_records(const TreeSource& source, const Arguments& arguments,
                                            const RecordVisitor& visit);

struct LoadCounts {
  std::size_t created = 0;
  std::size_t updated = 0;
  std::size_t skipped_ephemerals = 0;
};

// Writes the records below `arguments.path`, after it has checked them all. Warnings name `command`.
[[nodiscard]] zk::Result<LoadCounts> write_records(zk::Client& client, std::string_view command,
                                                   const Arguments& arguments, std::vector<dump::DumpedZnode> records);
// As JSON; without --json, only a note about skipped ephemerals.
void print_load_counts(std::string_view command, const Arguments& arguments, const LoadCounts& counts);

}  // namespace quorate::cli::znodes
