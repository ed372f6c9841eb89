#include "replicated_log/host/common/cluster_options.hpp"

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/listings.hpp"

namespace quorate::host {

const formats::ServerLine* ClusterOptions::find(NodeId id) const {
  return node::find_line(servers, id);
}

bool ClusterOptions::has_new_lines() const {
  return watcher != nullptr &&
         (node::listed_ids(watcher->lines_for_start()) != node::listed_ids(servers) || watcher->groups() != groups);
}

}  // namespace quorate::host
