#include "zookeeper/client/recipes/discovery/resolver.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/client/recipes/discovery/service_record.hpp"

namespace quorate::client::recipes {
namespace {

// The FNV-1a hash. It is implemented here because all client versions must compute the same value, and the installed
// library links no third-party code.
std::uint64_t fold_into(std::uint64_t hash, std::string_view bytes) {
  for (const char byte : bytes) {
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
  }
  return hash;
}

std::uint64_t rendezvous_score(std::uint64_t key_hash, const zk::ServiceInstance& instance) {
  // Seeding a Prng mixes the bits, which FNV alone does poorly for addresses that differ in their last digit.
  return Prng(fold_into(key_hash, instance.host) + instance.port).next_u64();
}

}  // namespace

Resolver::Resolver(Session& session, std::string path, Task on_change)
    : session_(session),
      path_(std::move(path)),
      on_change_(std::move(on_change)),
      turn_(session.prng().below(1U << 30U)),
      view_(session, path_, [this] { decode(); }) {}

void Resolver::decode() {
  std::vector<zk::ServiceInstance> found;
  for (const auto& [id, bytes] : view_.children()) {
    if (std::optional<zk::ServiceInstance> instance = decode_service_record(id, bytes)) {
      found.push_back(std::move(*instance));
    }
  }
  if (found != instances_ || !readiness().is_ready()) {
    instances_ = std::move(found);
    on_change_();
  }
}

zk::Result<zk::ServiceInstance> Resolver::round_robin() {
  return choose(turn_++);
}

zk::Result<zk::ServiceInstance> Resolver::random() {
  return choose(session_.prng().next_u64());
}

zk::Result<zk::ServiceInstance> Resolver::for_key(std::string_view key) const {
  const std::uint64_t key_hash = fold_into(0xcbf29ce484222325U, key);
  const auto best = std::ranges::max_element(
      instances_, {}, [key_hash](const zk::ServiceInstance& instance) { return rendezvous_score(key_hash, instance); });
  return choose(static_cast<std::uint64_t>(best - instances_.begin()));
}

zk::Result<zk::ServiceInstance> Resolver::choose(std::uint64_t number) const {
  if (instances_.empty()) {
    return zk::error(zk::Code::no_node, path_ + ": the service has no live instance");
  }
  return instances_[number % instances_.size()];
}

}  // namespace quorate::client::recipes
