// GET access and access/check: what `quorate access list` and `check` show.

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "replica/common/access_reports.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/config/loop_config.hpp"
#include "tree/access/access_table.hpp"

namespace quorate::server {
namespace {

void answer_access_query(const ApiCall& call, const tree::Tree& tree, const replica::Owners& owners) {
  const wire::AccessQuery query{.target = call.parameter("path").value_or(""),
                                .identity = tree::parse_identity(call.parameter("identity").value_or(""))};
  if (auto report = replica::report_access(tree, call.caller().credentials(), query, owners)) {
    call.reply(*std::move(report));
  } else if (report.error() == tree::Status::no_auth) {
    call.fail(403, "NoAuth", "Only an operator can list the rules, or check another identity than its own.");
  } else {
    call.fail(400, "BadArguments", "An identity is x509:SUBJECT, sasl:NAME, digest:USER or anyone.");
  }
}

}  // namespace

void add_access_routes(ConsoleApi& api) {
  const auto owners = std::make_shared<const replica::Owners>(owners_of(api.router().config()));
  for (const std::string_view route : {"access", "access/check"}) {
    api.add(route, [&api, owners, route](const ApiCall& call) {
      if (route == "access" || call.path()) {
        api.on_loop(call, [call, owners](LoopView& loop) { answer_access_query(call, loop.replica.tree(), *owners); });
      }
    });
  }
}

}  // namespace quorate::server
