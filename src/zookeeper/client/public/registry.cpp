#include <quorate/registry.hpp>
#include <utility>

#include "zookeeper/client/public/hosting.hpp"
#include "zookeeper/client/recipes/discovery/resolver.hpp"
#include "zookeeper/client/recipes/discovery/service_record.hpp"

namespace quorate::zk {
namespace {

ServiceInstances instances_of(const client::recipes::Resolver& resolver) {
  return {.instances = resolver.instances(), .stale_since = client::by_wall_clock(resolver.stale_since())};
}

}  // namespace

std::string ServiceInstance::address() const {
  return client::describe({.host = host, .port = port});
}

Result<GroupMember> register_service(const Client& client, const std::string& service, ServiceInstance instance,
                                     MembershipListener listener) {
  if (instance.id.empty()) {
    const Result<void> drawn = client::Runtime::of(client)->run(
        [&](client::Session& session) { instance.id = client::recipes::draw_uuid(session.prng()); });
    if (!drawn) {
      return std::unexpected(drawn.error());
    }
  }
  Result<std::string> record = client::recipes::encode_service_record(service, instance, raw(net::wall_now()));
  if (!record) {
    return std::unexpected(record.error());
  }
  return GroupMember(client, service, instance.id, std::move(*record), std::move(listener));
}

struct Resolver::Impl : client::Hosted<client::recipes::Resolver> {
  using Hosted::Hosted;
};

Resolver::Resolver(const Client& client, std::string service,
                   std::function<void(const Result<ServiceInstances>&)> on_change)
    : impl_(std::make_unique<Impl>(client, [&](client::Session& session, client::Deliverer deliver) {
        return client::make_reporting_view(session, std::move(service), {std::move(deliver), std::move(on_change)},
                                           instances_of);
      })) {}
Resolver::Resolver(Resolver&&) noexcept = default;
Resolver& Resolver::operator=(Resolver&&) noexcept = default;
Resolver::~Resolver() = default;

Result<ServiceInstances> Resolver::instances(Duration timeout) const {
  return client::when_ready<ServiceInstances>(
      *impl_, timeout, [](auto& resolver, const auto& finish) { finish(instances_of(resolver)); });
}

Result<ServiceInstance> Resolver::round_robin(Duration timeout) const {
  return client::when_ready<ServiceInstance>(
      *impl_, timeout, [](auto& resolver, const auto& finish) { finish(resolver.round_robin()); });
}

Result<ServiceInstance> Resolver::random(Duration timeout) const {
  return client::when_ready<ServiceInstance>(*impl_, timeout,
                                             [](auto& resolver, const auto& finish) { finish(resolver.random()); });
}

Result<ServiceInstance> Resolver::for_key(std::string_view key, Duration timeout) const {
  return client::when_ready<ServiceInstance>(
      *impl_, timeout, [key = std::string(key)](auto& resolver, const auto& finish) { finish(resolver.for_key(key)); });
}

}  // namespace quorate::zk
