// GET access and access/check: what `quorate access list` and `check` show.

#include <functional>
#include <string_view>
#include <utility>

#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/replica/common/access_reports.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::http_api {
namespace {

void answer_access_query(const ApiCall& call, const replica::Owners& owners, MainLoop& loop) {
  const wire::AccessQuery query{.target = call.parameter("path").value_or(""),
                                .identity = tree::parse_identity(call.parameter("identity").value_or(""))};
  if (auto report = replica::report_access(loop.replica().tree(), call.caller().credentials(), query, owners)) {
    call.reply(*std::move(report));
  } else if (report.error() == tree::Status::no_auth) {
    call.fail(403, "NoAuth", "Only an operator can list the rules, or check another identity than its own.");
  } else {
    call.fail(400, "BadArguments", "An identity is x509:SUBJECT, sasl:NAME, digest:USER or anyone.");
  }
}

}  // namespace

void add_access_routes(Handlers& routes, ReadGate& gate) {
  for (const std::string_view route : {"access", "access/check"}) {
    routes.emplace(route, [&gate](const ApiCall& call) {
      gate.on_loop(call, std::bind_front(answer_access_query, call, std::cref(gate.host().settings().owners)));
    });
  }
}

}  // namespace quorate::http_api
