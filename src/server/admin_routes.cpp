#include "server/admin_routes.hpp"

#include "server/http/commands.hpp"
#include "server/http/monitoring.hpp"

namespace quorate::server {

void add_all_routes(AdminRouter& router) {
  add_admin_commands(router);
  add_monitoring_routes(router);
}

}  // namespace quorate::server
