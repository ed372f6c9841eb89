#pragma once

// The groups of checks behind diagnose(). Each appends its findings.

#include <cstdint>
#include <string>
#include <vector>

#include "zookeeper/admin/doctor/findings.hpp"

namespace quorate::admin {

// Shared hosts and disks, flushes, clocks, disk space, memory, damage and the age of the last backup.
void check_machines(const Survey& survey, Diagnoses& findings);
// Certificates, ports, versions, settings and server lines.
void check_configuration(const Survey& survey, Diagnoses& findings);
// Servers and groups that every quorum needs.
void check_quorums(const Survey& survey, Diagnoses& findings);
// Clients' certificates, rotations, Kerberos tickets and uploads. Clients are named only with `shows_identities`.
void check_lockouts(const Survey& survey, bool shows_identities, Diagnoses& findings);
// Gaps in the members' journals.
void check_history(const Survey& survey, Diagnoses& findings);

// Says which losses the cluster survives when all of its voters are up, in whole sentences.
[[nodiscard]] std::string describe_tolerance(const QuorumSystem& quorums);
// Returns whether the absence of the other voters has left the cluster one failure away from losing its quorum.
[[nodiscard]] bool is_at_risk(const QuorumSystem& quorums, const std::vector<NodeId>& sound);
// Returns a text such as "server 1" or "servers 1, 2 and 3".
[[nodiscard]] std::string servers_text(const std::vector<NodeId>& servers);
// Returns a text such as "512 KiB" or "1.5 GiB".
[[nodiscard]] std::string bytes_text(std::uint64_t bytes);

}  // namespace quorate::admin
