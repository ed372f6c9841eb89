#include "programs/server/startup/import_report.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <sys/stat.h>
#include <unistd.h>

#include "programs/server/startup/stored_state.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "zookeeper/migrate/conversion.hpp"
#include "zookeeper/migrate/io/import_seal.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::server {

namespace {

struct ZnodeCensus {
  std::size_t all = 0;
  std::size_t ephemerals = 0;
  std::size_t containers = 0;
  std::size_t ttls = 0;
  std::size_t data_bytes = 0;
  std::size_t largest = 0;
  std::set<tree::AclId> acls;
};

ZnodeCensus count_znodes(const migrate::DataTree& data) {
  ZnodeCensus census;
  for (const migrate::Znode& znode : data.znodes()) {
    if (!znode.is_deleted) {
      ++census.all;
      census.ephemerals += data.is_ephemeral(znode) ? 1U : 0U;
      census.containers += znode.stat.owner == tree::container_owner ? 1U : 0U;
      census.ttls += tree::is_ttl_owner(znode.stat.owner) && !data.is_ephemeral(znode) ? 1U : 0U;
      census.data_bytes += znode.data.size();
      census.largest = std::max(census.largest, znode.data.size());
      census.acls.insert(znode.acl);
    }
  }
  return census;
}

void warn_of_settings(const Config& config, const migrate::DataTree& data, const ZnodeCensus& census,
                      std::vector<std::string>& warnings) {
  // ZooKeeper reads jute.maxbuffer and extendedTypesEnabled from the JVM's options, so zoo.cfg often lacks them.
  if (census.largest > config.frame_bytes_max) {
    warnings.push_back(
        fmt::format("the largest znode has {} bytes, more than jute.maxbuffer allows clients to write "
                    "({}): raise it in zoo.cfg",
                    census.largest, config.frame_bytes_max));
  }
  if (census.ttls > 0 && !config.extended_types) {
    warnings.emplace_back("there are TTL znodes, but clients can create more only with extendedTypesEnabled=true");
  }
  std::set<std::string_view> schemes;
  for (const tree::AclId acl : census.acls) {
    for (const tree::AclEntry& entry : data.acls().entries(acl)) {
      schemes.insert(entry.identity.scheme);
    }
  }
  std::erase_if(schemes, [](std::string_view scheme) {
    return scheme == "world" || scheme == "digest" || scheme == "ip" || scheme == "sasl" || scheme == "x509";
  });
  if (!schemes.empty()) {
    warnings.push_back(fmt::format("ACL entries of scheme \"{}\"{} are kept, but no client can authenticate with it",
                                   migrate::printable(*schemes.begin()), schemes.size() > 1 ? " and others" : ""));
  }
  if (struct stat facts{}; ::stat(config.data_directory.c_str(), &facts) == 0 && facts.st_uid != ::geteuid()) {
    warnings.push_back(
        fmt::format("{} belongs to another user; the imported files are readable only by this one, so "
                    "run the server as this user or change their owner",
                    config.data_directory));
  }
}

void warn_of_voters(const migrate::Source& source, const migrate::Copy& copy, std::vector<std::string>& warnings) {
  if (copy.voters.empty()) {
    if (source.current_epoch) {
      warnings.emplace_back(
          "this data is from a member of an ensemble, but the configuration is standalone: it is not compared with "
          "the other members' data, so writes that this member missed are lost");
    }
    return;
  }
  if (!source.current_epoch) {
    warnings.emplace_back(
        "there is no currentEpoch file, as on a standalone ZooKeeper. The cluster starts only if a majority of the "
        "listed voters has imported data; to grow from one server, import without the server lines first");
  }
  if (!copy.recorded_voters.empty() && copy.recorded_voters != copy.voters) {
    warnings.emplace_back(
        "/zookeeper/config names other voters than the server lines, so a majority of both may be needed to start; if "
        "the znode is out of date, import with --trust-server-lines");
  } else if (!copy.recorded_voters.empty() && copy.recorded_groups != copy.groups) {
    warnings.push_back(
        fmt::format("ZooKeeper ran with {}, and the cluster will run with {}; to keep ZooKeeper's quorums, correct the "
                    "group and weight lines and import again",
                    formats::describe_groups(copy.recorded_groups), formats::describe_groups(copy.groups)));
  }
}

void warn_of_seal(const Config& config, const migrate::Copy& copy, std::vector<std::string>& warnings) {
  const storage::Paths paths = paths_of(config);
  const migrate::ImportSeal seal(paths.data, paths.log);
  const std::string epoch_path = paths.data + "/version-2/acceptedEpoch";
  if (migrate::read_part(epoch_path, 0, migrate::seal_opening.size()).value_or("") == migrate::seal_opening) {
    warnings.emplace_back(
        "a live migration has sealed these files. If Quorate took over then, they lack all writes since");
  }
  if (seal.is_present()) {
    warnings.push_back(fmt::format(
        "these files are sealed, because Quorate has served clients since an earlier import or switch. They lack all "
        "writes "
        "since then{}",
        copy.has_loss ? ", so this server's copy does not count. If no server has newer data, restore a backup, or "
                        "accept the loss with quorate import --replace on each server"
                      : ""));
  } else if (const Result<void> writable = seal.check_writable(); !writable) {
    warnings.push_back(describe_failed_seal(writable.error()));
  }
}

}  // namespace

std::string describe_failed_seal(const Error& error) {
  return fmt::format(
      "ZooKeeper's files cannot be sealed ({}). Once Quorate serves clients, nothing keeps ZooKeeper from starting on "
      "them and serving old data. Let the server write to version-2, or then move version-2 away and disable ZooKeeper",
      error.message);
}

ImportReport report_import(const Config& config, const migrate::Source& source, const migrate::Loaded& loaded,
                           const migrate::Copy& copy) {
  const ZnodeCensus census = count_znodes(*loaded.tree);
  ImportReport report{.summary = {}, .warnings = loaded.warnings};
  warn_of_settings(config, *loaded.tree, census, report.warnings);
  warn_of_voters(source, copy, report.warnings);
  warn_of_seal(config, copy, report.warnings);
  const char* digest = loaded.digest == migrate::DigestCheck::matches   ? "matches ZooKeeper's"
                       : loaded.digest == migrate::DigestCheck::differs ? "DIFFERS from ZooKeeper's"
                       : loaded.is_partial ? "not checked, the logs end before the snapshot"
                                           : "not checked, ZooKeeper recorded none";
  report.summary = fmt::format(
      "source: {} and {} transactions\n"
      "znodes: {} ({} ephemeral, {} container, {} TTL), with {} bytes of data\n"
      "sessions: {}\n"
      "last zxid: 0x{:x} in epoch {}; new zxids begin above 0x{:x}\n"
      "digest: {}\n",
      loaded.snapshot.empty() ? "no snapshot" : loaded.snapshot, loaded.transactions, census.all, census.ephemerals,
      census.containers, census.ttls, census.data_bytes, loaded.tree->sessions().size(), loaded.last_zxid,
      copy.current_epoch, raw(migrate::zxid_base_after(loaded, source.accepted_epoch)), digest);
  return report;
}

std::string describe_next_step(const migrate::Copy& copy) {
  if (copy.voters.empty()) {
    return "next: run quorate serve with the same configuration\n";
  }
  return fmt::format(
      "next: import on the other servers and run quorate serve on each; the cluster starts once {} of "
      "the {} voters have compared their data{}\n",
      (copy.recorded_groups.empty() ? copy.quorums() : copy.recorded_quorums()).quorum_text(), copy.voters.size(),
      migrate::counts(copy) ? "" : ", and this server's does not count");
}

}  // namespace quorate::server
