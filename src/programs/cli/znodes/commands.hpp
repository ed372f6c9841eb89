#pragma once

// Implements the commands that read and write znodes. docs/command-line.md describes their output.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <quorate/client.hpp>
#include <string>
#include <string_view>

#include "programs/cli/connect/cluster_target.hpp"

namespace quorate::cli::znodes {

// The flags of all these commands. Each command reads those that it declares.
struct CommandOptions {
  ConnectionOptions connection{};
  ClusterTarget target{};  // Set by run_command().
  std::string path = "/";
  bool json = false;
  bool recursive = false;
  std::int32_t version = zk::any_version;
  std::string data{};  // "-" means standard input.
  std::optional<std::string> acl{};
  std::optional<std::int64_t> count{};
  std::optional<std::size_t> max_depth{};
  // Flags of `create`.
  bool ephemeral = false;  // Also used by `find`.
  bool sequential = false;
  bool parents = false;
  bool container = false;
  std::optional<std::int64_t> ttl_ms{};
  // Flags of `find`.
  std::optional<std::string> name{};
  std::optional<std::string> contains{};
  std::optional<std::string> owner{};
  // Flags of `dump` and `load`.
  std::string file = "-";
  bool no_acl = false;
  bool raw_acl = false;
  bool keep_stats = false;
  bool overwrite = false;
  bool no_counters = false;
  bool drop_protection = false;
  bool allow_inconsistent = false;
  std::string destination{};  // The new path for `cp` and `mv`.
  // Whether to lift the client's request size limit. Set for commands that size their requests by the server's
  // jute.maxbuffer.
  bool has_large_requests = false;
  // Flags of the history commands. `at`, `from` and `to` are in the syntax of past::parse_point().
  std::optional<std::string> at{};
  std::optional<std::string> backup{};
  std::optional<std::string> from{};
  std::optional<std::string> to{};
  std::optional<std::string> session{};
  std::optional<std::string> action{};
  std::optional<std::string> through{};
  std::optional<std::string> only{};
  std::optional<std::string> moved_to{};
  std::optional<std::string> plan{};
  std::optional<std::string> author{};
  bool opens_entries = false;
  bool skip_conflicts = false;
  bool with_data = false;
  bool yes = false;
  bool force = false;
};

using Arguments = CommandOptions;

class TreeSource;

using Command = zk::Result<void> (*)(zk::Client&, const Arguments&);
// A command that can also read a past state (--at), or a backup file without a server (--backup).
using ReadingCommand = zk::Result<void> (*)(const TreeSource&, const Arguments&);

// Checks the path, connects, runs the command, reports a failure on standard error, and returns the exit code.
[[nodiscard]] int run_command(std::string_view name, Command command, Arguments arguments);
[[nodiscard]] int run_command(std::string_view name, ReadingCommand command, Arguments arguments);

// Defined in commands.cpp.
zk::Result<void> run_get(const TreeSource& source, const Arguments& arguments);
zk::Result<void> run_set(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_create(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_stat(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_rm(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_acl(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_watch(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_id(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_resolve(zk::Client& client, const Arguments& arguments);

// Defined in listings.cpp.
zk::Result<void> run_ls(const TreeSource& source, const Arguments& arguments);
zk::Result<void> run_tree(const TreeSource& source, const Arguments& arguments);
zk::Result<void> run_find(zk::Client& client, const Arguments& arguments);
zk::Result<void> run_du(zk::Client& client, const Arguments& arguments);

// Defined in dump.cpp and load.cpp.
zk::Result<void> run_dump(const TreeSource& source, const Arguments& arguments);
zk::Result<void> run_load(zk::Client& client, const Arguments& arguments);

}  // namespace quorate::cli::znodes
