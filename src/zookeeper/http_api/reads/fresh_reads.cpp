#include "zookeeper/http_api/reads/fresh_reads.hpp"

namespace quorate::http_api {

void FreshReads::await(bool by_lease, Done done, MonoTime now) {
  reads_[++last_id_] = {.done = std::move(done), .deadline = after_ms(now, wait_ms_max)};
  ask_barrier_(last_id_, by_lease);
}

void FreshReads::end_barrier(std::uint64_t id, bool has_passed) {
  if (const auto read = reads_.extract(id)) {
    read.mapped().done(has_passed);
  }
}

void FreshReads::tick(MonoTime now) {
  while (!reads_.empty() && reads_.begin()->second.deadline <= now) {
    end_barrier(reads_.begin()->first, false);
  }
}

}  // namespace quorate::http_api
