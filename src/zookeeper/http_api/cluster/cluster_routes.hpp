#pragma once

// The routes that show the whole cluster or act on it, each group in a file of its own.

#include "zookeeper/http_api/cluster/cluster_host.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {

// The routes cluster, leader/*, sessions, sessions/ended, session, session/end, time/correct, traffic and migration.
void add_cluster_routes(Handlers& routes, Host& host, ClusterHost& server);
// GET doctor.
void add_doctor_route(Handlers& routes, ReadGate& gate, ClusterHost& server);

// Writes the part of a migration's status that every user of the console may see. It names no znode.
void write_migration_summary(JsonWriter& json, const ClusterLoop& loop);

}  // namespace quorate::http_api
