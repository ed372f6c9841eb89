#pragma once

// What the forms of `quorate init` do to a cluster's files. No I/O. Each returns the message for the operator. After an
// error, the files must be discarded. Errors: invalid for the arguments or the files, refused if it is not the time for
// that change, and io if OpenSSL fails.

#include <string>
#include <vector>

#include "programs/cli/init/authority.hpp"
#include "programs/cli/init/cluster_files.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::init {

// A cluster's directory in memory.
struct Cluster {
  std::string name;  // The directory as the operator has named it, for messages.
  std::string path;  // Its absolute path.
  Files files{};
};

Result<std::string> create_cluster(Cluster& cluster, const std::vector<std::string>& hosts);
Result<std::string> add_client(Cluster& cluster, const std::string& name);
Result<std::string> renew_host(Cluster& cluster, const std::string& host);
// Repeating a change that has been made changes nothing.
Result<std::string> change_hosts(Cluster& cluster, const std::vector<std::string>& added,
                                 const std::vector<std::string>& removed);
// Gives a directory of an earlier release the present scripts, and the settings that they need.
Result<std::string> upgrade_files(Cluster& cluster);

// ---- What these share with the rotations.

[[nodiscard]] std::string random_secret();
// Writes a new key and certificate to the file of that host or client.
Result<void> issue(Files& files, Authority::Holder holder, const std::string& name);
// Fails unless the directory has the present scripts, and a folder for each server line.
Result<void> check_changeable(const Cluster& cluster);
// Marks the hosts' files as changed. A host's file `revision` lists all changes, so that it can refuse an old copy.
void add_revision(Files& files);
// Returns the command that runs cluster.sh with this word.
[[nodiscard]] std::string script_command(const Cluster& cluster, const char* word);

}  // namespace quorate::cli::init
