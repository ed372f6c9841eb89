#include "programs/cli/init/rotation.hpp"

#include <array>
#include <fmt/format.h>
#include <string_view>
#include <vector>

#include "support/base/text.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::cli::init {
namespace {

constexpr int last_step = 3;

Result<void> rotate_secret(Files& files, int step) {
  std::string& fresh = files["operator/rotation/secret.new"];
  std::string& old = files["operator/rotation/secret.old"];
  const std::vector<std::string> hosts = hosts_in(files);
  if (step == 1) {
    fresh = random_secret() + "\n";
    old = word_in(files, hosts.front() + "/cluster-secret") + "\n";
  }
  for (const std::string& host : hosts) {
    files[host + "/cluster-secret"] = step == 1 ? old + fresh : step == 2 ? fresh + old : fresh;
  }
  return {};
}

Result<void> rotate_password(Files& files, int step) {
  if (step == 1) {
    files["operator/rotation/password.new"] = random_secret() + "\n";
  }
  const std::string password = word_in(files, "operator/rotation/password.new");
  if (step == 2) {
    use_password(files, password);
    return {};
  }
  for (const std::string& host : hosts_in(files)) {
    std::string& config = files[host + "/zoo.cfg"];
    const std::string algorithm = line_value(config, "DigestAuthenticationProvider.digestAlg");
    if (!algorithm.empty() && !replica::is_digest_algorithm(algorithm)) {
      return failure(ErrorCode::invalid, host + "/zoo.cfg names an unknown digestAlg");
    }
    std::string digests = step == 1 ? line_value(config, super_digest_key) : "";
    append_item(digests, replica::digest_id("super:" + password, algorithm.empty() ? "SHA1" : algorithm), ",");
    set_line(config, super_digest_key, digests);
  }
  return {};
}

Result<void> prepare_authority(Files& files) {
  for (const std::string& host : hosts_in(files)) {
    if (files[host + "/ca.pem"].contains("BEGIN X509 CRL")) {
      return failure(ErrorCode::refused,
                     host +
                         "/ca.pem holds a revocation list, and a new authority would have none. Revoke those "
                         "certificates with quorate access revoke, and remove the list and ssl.crl");
    }
  }
  constexpr std::string_view end_line = "-----END CERTIFICATE-----";
  const std::string& trusted = files["operator/ca.pem"];
  const std::size_t begin = trusted.find("-----BEGIN CERTIFICATE-----");
  const std::size_t end = trusted.find(end_line, begin);
  const Result<Authority> fresh = end != std::string::npos
                                      ? Authority::create()
                                      : failure(ErrorCode::invalid, "operator/ca.pem holds no certificate");
  if (!fresh) {
    return std::unexpected(fresh.error());
  }
  files["operator/rotation/authority.old"] = trusted.substr(begin, end + end_line.size() - begin) + "\n";
  files["operator/rotation/authority.new"] = fresh->certificate();
  files["operator/rotation/authority.key"] = fresh->key();
  return {};
}

// Other authorities that the operator has added to a ca.pem stay. The one that issues comes first.
Result<void> rotate_authority(Files& files, int step) {
  if (auto prepared = step == 1 ? prepare_authority(files) : Result<void>(); !prepared) {
    return prepared;
  }
  const std::string fresh = files["operator/rotation/authority.new"];
  std::vector<std::string> folders = hosts_in(files);
  folders.emplace_back("operator");
  for (const std::string& folder : folders) {
    std::string trusted = word_in(files, folder + "/ca.pem") + "\n";
    const std::string& dropped = step == 2 ? fresh : files["operator/rotation/authority.old"];
    const std::size_t at = trusted.find(dropped);
    if (dropped.empty() || at == std::string::npos) {
      return failure(ErrorCode::invalid, folder + "/ca.pem lacks the certificate of the cluster's authority");
    }
    trusted.erase(at, step == 1 ? 0 : dropped.size());
    files[folder + "/ca.pem"] = step == 1 ? trusted + fresh : step == 2 ? fresh + trusted : trusted;
  }
  if (step == 2) {
    files["operator/ca-key.pem"] = files["operator/rotation/authority.key"];
    for (const std::string& host : hosts_in(files)) {
      if (auto issued = issue(files, Authority::Holder::host, host); !issued) {
        return issued;
      }
    }
    for (const std::string& name : names_between(files, "operator/clients/", ".pem")) {
      if (auto issued = issue(files, Authority::Holder::client, name); !issued) {
        return issued;
      }
    }
  }
  return {};
}

std::string_view duty_after(const std::string& what, int step) {
  constexpr auto of_authority = std::to_array<std::string_view>(
      {"\nBefore step 2, give every client the new operator/ca.pem.",
       "\nBefore step 3, give every client its new file from operator/clients. quorate doctor names the connected "
       "clients that still use the old one.",
       "\nThen give every client operator/ca.pem again, so that it stops trusting the old authority."});
  if (what == "authority") {
    return of_authority.at(static_cast<std::size_t>(step - 1));
  }
  return what == "password" && step == 2
             ? "\nSource operator/env again. Before step 3, give its password to whatever else logs in as super."
             : "";
}

Result<void> check_deployed(const Cluster& cluster) {
  std::string behind;
  for (const std::string& host : hosts_in(cluster.files)) {
    if (word_in(cluster.files, host + "/deployed") != word_in(cluster.files, host + "/revision")) {
      append_item(behind, host);
    }
  }
  // A host that is leaving may still vote, and gets no new secrets.
  for (const std::string& id : names_between(cluster.files, "operator/leaving/", "")) {
    append_item(behind, word_in(cluster.files, "operator/leaving/" + id));
  }
  return behind.empty()
             ? Result<void>()
             : failure(ErrorCode::refused, fmt::format("the last change is not in use on {} yet; first run: {}", behind,
                                                       script_command(cluster, "deploy")));
}

}  // namespace

Result<std::string> rotate(Cluster& cluster, const std::string& what, int step) {
  if (const Result<void> usable = check_changeable(cluster); !usable) {
    return std::unexpected(usable.error());
  }
  Files& files = cluster.files;
  const std::string stem = "operator/rotation/" + what + ".";
  const Result<void> deployed = check_deployed(cluster);
  int written = parse_number<int>(word_in(files, stem + "step")).value_or(0);
  if (written == last_step && step == 1) {
    written = 0;  // This begins the next rotation.
  }
  const std::string next = fmt::format("Next, run: {}{}", script_command(cluster, "deploy"), duty_after(what, step));
  if (step <= written) {
    return fmt::format("Step {} for the {} is written already, so nothing was changed.\n{}", step, what, next);
  }
  if (step > written + 1) {
    return failure(ErrorCode::refused, fmt::format("the next step for the {} is {}", what, written + 1));
  }
  if (step > 1 && word_in(files, stem + "new").empty()) {
    return failure(ErrorCode::invalid, stem + "new is missing; take it from your copy of the directory");
  }
  const auto write = what == "authority" ? rotate_authority : what == "secret" ? rotate_secret : rotate_password;
  if (const Result<void> done = deployed ? write(files, step) : deployed; !done) {
    return std::unexpected(done.error());
  }
  if (step == last_step) {
    std::erase_if(files, [&stem](const auto& file) { return file.first.starts_with(stem); });
  }
  files[stem + "step"] = fmt::format("{}\n", step);
  add_revision(files);
  return fmt::format("Wrote step {} of 3, with which the {} {} is {}.\n{}", step, step == last_step ? "old" : "new",
                     what,
                     step == 1   ? "accepted too"
                     : step == 2 ? "used"
                                 : "refused",
                     next);
}

}  // namespace quorate::cli::init
