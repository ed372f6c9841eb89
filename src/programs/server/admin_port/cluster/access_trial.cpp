#include "programs/server/admin_port/cluster/access_trial.hpp"

#include "zookeeper/admin/cluster/effect_survey.hpp"
#include "zookeeper/replica/common/access_reports.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::server {

void try_access_change(const replica::HistoryRequest& request, replica::Replica& replica, const replica::Owners& owners,
                       ClusterMonitor& cluster, const std::function<void(replica::HistoryAnswer)>& reply) {
  using enum tree::Status;
  const tree::AccessChange change = wire::decode_access_change(request.body).value_or(tree::AccessChange{});
  const tree::AccessTable& rules = replica.tree().access();
  const std::vector<tree::Identity> caller = request.credentials();
  tree::Status status =
      rules.is_operator(caller) ? replica::admit_access_change(replica.tree(), caller, change, owners) : no_auth;
  status = status == ok ? rules.check(change) : status;
  status = status == ok && !replica.node().levels().admit(wire::level_needed_by(wire::Request(change))) ? unimplemented
                                                                                                        : status;
  status = status == ok && !cluster.has_room() ? operation_timeout : status;
  if (status != ok) {
    reply({.status = status});
    return;
  }
  const std::string body = wire::encode_access_change(change);
  cluster.survey({.access_change = body}, [&replica, body, reply](const admin::Survey& survey) {
    replica::HistoryAnswer answer;
    wire::Writer(answer.body)
        .write_string(admin::effect_json(survey, replica.tree().access(), *wire::decode_access_change(body),
                                         replica.node().state().feature_level()));
    reply(std::move(answer));
  });
}

}  // namespace quorate::server
