// quorate init: writes the files of a secured cluster, and issues further certificates.

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include "cli/commands.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/init/authority.hpp"
#include "cli/init/cluster_files.hpp"
#include "cli/input/input_file.hpp"
#include "host/posix/true_random.hpp"
#include "net/descriptor.hpp"

namespace quorate::cli::init {
namespace {

namespace fs = std::filesystem;

struct InitArguments {
  std::vector<std::string> hosts;
  std::string directory = "quorate-cluster";
  std::string client;
  std::string renewed_host;
};

std::string random_secret() {
  return fmt::format("{:016x}{:016x}{:016x}", host::true_random(), host::true_random(), host::true_random());
}

Result<void> checked(const fs::path& path, const std::error_code& error) {
  return error ? failure(ErrorCode::io, fmt::format("{}: {}", path.string(), error.message())) : Result<void>();
}

// Fails if the file exists. A failed write leaves no partial file.
Result<void> create_file(const fs::path& folder, const PlannedFile& file) {
  const fs::path path = folder / file.name;
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  const net::Descriptor opened(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file.is_secret ? 0600 : 0644));
  if (!opened.is_open()) {
    return checked(path, {errno, std::generic_category()});
  }
  errno = ENOSPC;  // A short write does not set errno, so preset the likely cause.
  if (!std::cmp_equal(::write(opened.number(), file.text.data(), file.text.size()), file.text.size()) ||
      ::fsync(opened.number()) != 0) {
    const std::error_code cause(errno, std::generic_category());
    fs::remove(path, error);
    return checked(path, cause);
  }
  return {};
}

// Returns the cluster's files, named relative to `directory`, which must be an absolute path.
Result<std::vector<PlannedFile>> plan_cluster(const std::vector<std::string>& hosts, const fs::path& directory) {
  const ClusterPlan plan{.hosts = hosts, .secret = random_secret(), .password = random_secret()};
  const Result<Authority> authority = Authority::create();
  const Result<std::string> own =
      authority ? authority->issue(Authority::Holder::client, "operator") : std::unexpected(authority.error());
  if (!own) {
    return std::unexpected(own.error());
  }
  std::vector<PlannedFile> files{
      {.name = "operator/ca.pem", .text = authority->certificate()},
      {.name = "operator/ca-key.pem", .text = authority->key(), .is_secret = true},
      {.name = "operator/clients/operator.pem", .text = *own, .is_secret = true},
      {.name = "operator/env", .text = operator_environment(plan, directory / operator_folder), .is_secret = true}};
  for (std::size_t position = 0; position < hosts.size(); ++position) {
    const std::string folder = hosts[position] + "/";
    const Result<std::string> store = authority->issue(Authority::Holder::host, hosts[position]);
    if (!store) {
      return std::unexpected(store.error());
    }
    files.push_back({.name = folder + "server.pem", .text = *store, .is_secret = true});
    files.push_back({.name = folder + "ca.pem", .text = authority->certificate()});
    for (PlannedFile& file : host_files(plan, position)) {
      file.name.insert(0, folder);
      files.push_back(std::move(file));
    }
  }
  return files;
}

// Writes the cluster's files to a temporary directory and renames it, so that a failure leaves no partial result. Only
// the owner can access the directory.
Result<std::string> create_cluster(const InitArguments& arguments) {
  if (const Result<void> usable = check_hosts(arguments.hosts); !usable) {
    return std::unexpected(usable.error());
  }
  std::error_code error;
  const fs::path directory = (fs::absolute(arguments.directory, error) / "").lexically_normal().parent_path();
  if (fs::exists(fs::symlink_status(directory, error))) {
    return failure(ErrorCode::refused, arguments.directory +
                                           " exists. For another cluster, name a new directory with --dir; to add a "
                                           "host to this one, see docs/production.md");
  }
  const Result<std::vector<PlannedFile>> files = plan_cluster(arguments.hosts, directory);
  if (!files) {
    return std::unexpected(files.error());
  }
  std::string partial = directory.string() + ".partial-XXXXXX";
  if (::mkdtemp(partial.data()) == nullptr) {
    return std::unexpected(checked(directory, {errno, std::generic_category()}).error());
  }
  Result<void> written;
  for (const PlannedFile& file : *files) {
    written = written ? create_file(partial, file) : written;
  }
  if (written) {
    fs::rename(partial, directory, error);
    written = checked(directory, error);
  }
  if (!written) {
    fs::remove_all(partial, error);
    return std::unexpected(written.error());
  }
  return fmt::format(
      "Wrote {0}, with a folder for each host and one for the operator.\n"
      "Copy each host's folder to that host, and run its install.sh as root.\n"
      "To use the cluster, source {0}/operator/env.\n"
      "Keep {0} private, because it holds the authority's key and the super user's password.",
      arguments.directory);
}

Result<std::string> issue_from(const fs::path& directory, Authority::Holder holder, const std::string& name) {
  constexpr std::size_t pem_bytes_max = 1U << 20;
  const Result<std::string> key = read_text_file(directory / operator_folder / "ca-key.pem", pem_bytes_max);
  const Result<std::string> certificate =
      key ? read_text_file(directory / operator_folder / "ca.pem", pem_bytes_max) : key;
  if (!certificate) {
    return failure(ErrorCode::invalid,
                   certificate.error().message + "; name the directory that quorate init wrote with --dir");
  }
  return Authority(*key, *certificate).issue(holder, name);
}

Result<std::string> add_client(const fs::path& directory, const std::string& name) {
  const Result<void> usable = check_client_name(name);
  Result<std::string> store =
      usable ? issue_from(directory, Authority::Holder::client, name) : std::unexpected(usable.error());
  if (!store) {
    return store;
  }
  const fs::path path = directory / operator_folder / "clients" / (name + ".pem");
  if (std::error_code error; fs::exists(path, error)) {
    return failure(ErrorCode::refused, path.string() + " exists; to issue a new certificate, move it away first");
  }
  if (const auto written = create_file({}, {.name = path, .text = *store, .is_secret = true}); !written) {
    return std::unexpected(written.error());
  }
  return fmt::format("Wrote {}, the key and certificate for the identity x509:CN={}.", path.string(), name);
}

Result<std::string> renew_host(const fs::path& directory, const std::string& name) {
  const Result<void> usable = check_hosts({name});
  Result<std::string> store =
      usable ? issue_from(directory, Authority::Holder::host, name) : std::unexpected(usable.error());
  if (!store) {
    return store;
  }
  const fs::path folder = directory / name;
  std::error_code error;
  if (!fs::exists(folder / "myid", error)) {
    return failure(ErrorCode::invalid, fmt::format("{} has no folder for the host {}", directory.string(), name));
  }
  fs::remove(folder / "server.pem.new", error);
  Result<void> written = create_file(folder, {.name = "server.pem.new", .text = *store, .is_secret = true});
  if (written) {
    fs::rename(folder / "server.pem.new", folder / "server.pem", error);
    written = checked(folder / "server.pem", error);
  }
  if (!written) {
    return std::unexpected(written.error());
  }
  return fmt::format("Renewed {}. Copy it to /etc/quorate on that host; the server needs no restart.",
                     (folder / "server.pem").string());
}

int run_init(const InitArguments& arguments, bool has_client, bool has_renewal) {
  const Result<std::string> done = has_client    ? add_client(arguments.directory, arguments.client)
                                   : has_renewal ? renew_host(arguments.directory, arguments.renewed_host)
                                                 : create_cluster(arguments);
  if (!done) {
    report("init", done.error().message);
    return done.error().code == ErrorCode::invalid ? 2 : 1;
  }
  print_line(*done, Lines::keep);
  return flush_stdout() ? 0 : 1;
}

}  // namespace
}  // namespace quorate::cli::init

namespace quorate::cli {

void add_init(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("init", "Write the configuration, secrets and certificates of a cluster");
  auto arguments = std::make_shared<init::InitArguments>();
  CLI::Option* hosts = command->add_option("hosts", arguments->hosts, "Names or IP addresses of the servers' hosts");
  command->add_option("--dir", arguments->directory, "Directory of the cluster's files")->capture_default_str();
  CLI::Option* client =
      command->add_option("--client", arguments->client, "Issue a certificate for the client with this name")
          ->excludes(hosts);
  CLI::Option* renewal = command->add_option("--renew", arguments->renewed_host, "Renew this host's certificate")
                             ->excludes(hosts)
                             ->excludes(client);
  command->callback([arguments, client, renewal, &exit_code] {
    exit_code = init::run_init(*arguments, client->count() > 0, renewal->count() > 0);
  });
}

}  // namespace quorate::cli
