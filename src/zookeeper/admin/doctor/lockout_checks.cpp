// The doctor's checks of what works today, but would fail at the next connection or the next restore.

#include <algorithm>
#include <fmt/format.h>
#include <set>

#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/doctor/checks.hpp"

namespace quorate::admin {
namespace {

using enum Diagnosis::Severity;

const LockoutReport& lockouts_in(const MemberAnswer& answer) {
  static const LockoutReport none;
  return answer.report.checkup ? answer.report.checkup->lockouts : none;
}

UploadReport upload_in(const MemberAnswer& answer) {
  return answer.report.checkup && answer.report.checkup->machine ? answer.report.checkup->machine->upload
                                                                 : UploadReport{};
}

// The clients of all members that have one problem with their certificates.
struct Holders {
  std::vector<NodeId> servers;
  std::string names;
};

Holders holders_in(const Survey& survey, ClientCertificates LockoutReport::* kind, bool shows_identities) {
  Holders holders;
  std::set<std::string_view> named;
  bool has_more = false;
  for (const MemberAnswer& answer : survey.members) {
    const ClientCertificates& found = lockouts_in(answer).*kind;
    if (found.count > 0) {
      holders.servers.push_back(answer.server);
    }
    has_more = has_more || found.count > found.examples.size();
    for (const std::string& client : found.examples) {
      if (named.insert(client).second) {
        append_item(holders.names, client, "; ");
      }
    }
  }
  holders.names =
      shows_identities ? holders.names + (has_more ? "; and others" : "") : "log in as an operator to see which";
  return holders;
}

void check_client_certificates(const Survey& survey, bool shows_identities, Diagnoses& findings) {
  constexpr const char* remedy =
      "Give these clients new certificates, and have them connect again. Do that before you restart a server.";
  if (const Holders refused = holders_in(survey, &LockoutReport::refused, shows_identities); !refused.servers.empty()) {
    findings.push_back({warning, "client_certificate", refused.servers,
                        "Connected clients could not connect again, because their certificates have expired or are no "
                        "longer trusted: " +
                            refused.names + ".",
                        remedy});
  }
  std::uint64_t left_ms = UINT64_MAX;
  for (const MemberAnswer& answer : survey.members) {
    if (const std::uint64_t end_ms = lockouts_in(answer).first_end_ms; end_ms != 0) {
      left_ms = std::min(left_ms, end_ms - std::min(end_ms, answer.report.time_ms));
    }
  }
  if (const Holders ending = holders_in(survey, &LockoutReport::ending, shows_identities); !ending.servers.empty()) {
    findings.push_back({warning, "client_certificate", ending.servers,
                        fmt::format("The certificates of connected clients expire soon, the first in {}: {}.",
                                    duration_text(left_ms), ending.names),
                        remedy});
  }
}

void check_rotations(const Survey& survey, bool shows_identities, Diagnoses& findings) {
  using Names = std::pair<std::string_view, std::string_view>;
  for (const auto& [flag, things] : {Names("authority", "certificate authorities"), Names("secret", "cluster secrets"),
                                     Names("password", "passwords of the super user")}) {
    std::vector<NodeId> servers;
    for (const MemberAnswer& answer : survey.members) {
      if (std::ranges::count(lockouts_in(answer).rotations, flag) > 0) {
        servers.push_back(answer.server);
      }
    }
    if (servers.empty()) {
      continue;
    }
    const Holders late =
        flag == "authority" ? holders_in(survey, &LockoutReport::outdated, shows_identities) : Holders{};
    findings.push_back(
        {warning, "unfinished_rotation", servers,
         fmt::format("A rotation is not finished: two {} are accepted by {}, so the old one still works.{}", things,
                     servers_text(servers),
                     late.servers.empty()
                         ? ""
                         : " Step 3 would lock out connected clients that still use the old one: " + late.names + "."),
         fmt::format("Go on with the steps of quorate init --rotate {} in docs/rotation.md. If you keep the files "
                     "yourself, remove the old one once nothing uses it.",
                     flag)});
  }
}

void check_tickets(const MemberAnswer& answer, Diagnoses& findings) {
  const std::vector<TicketReport>& tickets = lockouts_in(answer).tickets;
  const auto worst = std::ranges::min_element(tickets, {}, &TicketReport::seconds_left);
  if (worst == tickets.end()) {
    return;
  }
  findings.push_back(
      {worst->seconds_left == 0 ? critical : warning,
       "kerberos_ticket",
       {answer.server},
       fmt::format("The Kerberos ticket of server {} for {} {}, and cannot be renewed: {}. Without it, a broken "
                   "connection between the two stays down.",
                   raw(answer.server), worst->host,
                   worst->seconds_left == 0 ? "has expired" : "expires in " + duration_text(worst->seconds_left * 1000),
                   worst->trouble),
       "Check the KDC, the keytab and the clocks. Restart no server until the ticket is renewed."});
}

// A backup may ask another member each time, so a later success elsewhere means that nothing is missing.
void check_upload(const Survey& survey, const MemberAnswer& answer, Diagnoses& findings) {
  const UploadReport own = upload_in(answer);
  if (!own.has_failed) {
    return;
  }
  const bool is_covered = std::ranges::any_of(survey.members, [&own](const MemberAnswer& other) {
    return !upload_in(other).has_failed && upload_in(other).time_ms > own.time_ms;
  });
  findings.push_back({is_covered ? note : warning,
                      "failed_upload",
                      {answer.server},
                      fmt::format("The upload of the last backup from server {} failed {} ago.{}", raw(answer.server),
                                  duration_text(answer.report.time_ms - std::min(answer.report.time_ms, own.time_ms)),
                                  is_covered ? " A later one from another member has succeeded." : ""),
                      "Read the output of that backup, such as with journalctl -u quorate-backup. Remove the cause, "
                      "and repeat the backup with its upload."});
}

}  // namespace

void check_lockouts(const Survey& survey, bool shows_identities, Diagnoses& findings) {
  check_client_certificates(survey, shows_identities, findings);
  check_rotations(survey, shows_identities, findings);
  for (const MemberAnswer& answer : survey.members) {
    check_tickets(answer, findings);
    check_upload(survey, answer, findings);
  }
}

}  // namespace quorate::admin
