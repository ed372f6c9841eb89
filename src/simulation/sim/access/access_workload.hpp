#pragma once

#include <cstdint>
#include <deque>

#include "simulation/sim/access/tenant.hpp"
#include "simulation/sim/zookeeper/replica_workload.hpp"

namespace quorate::sim {

// The workload of the runs of `--program replica` that have grants. It adds Tenants to the usual clients.
class AccessWorkload final : public ReplicaWorkload {
 public:
  AccessWorkload(const Surroundings& around, std::uint64_t seed)
      : ReplicaWorkload(around, seed), seeds_(fork(seed, 103)) {}

  void begin() override {
    ReplicaWorkload::begin();
    for (unsigned number = 0; number < Tenant::count; ++number) {
      tenants_.emplace_back(society(), number, Prng(seeds_.next_u64()));
    }
  }

  void add_to(Report& report) const override {
    ReplicaWorkload::add_to(report);
    for (const Tenant& tenant : tenants_) {
      tenant.add_to(report);
    }
  }

 private:
  Prng seeds_;
  std::deque<Tenant> tenants_;
};

}  // namespace quorate::sim
