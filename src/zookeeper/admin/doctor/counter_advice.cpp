#include "zookeeper/admin/doctor/counter_advice.hpp"

#include <fmt/format.h>

namespace quorate::admin {
namespace {

std::string counter_state(const tree::HighCounter& counter) {
  if (counter.is_wide) {
    return fmt::format(
        "is at {}. From {} on its numbers have eleven digits, which clients that sort names as text, such as kazoo and "
        "Curator, do not expect. Their locks and elections there can then have two holders.",
        counter.creates, tree::HighCounter::eleven_digits_from);
  }
  if (counter.stage() == tree::HighCounter::Stage::passed) {
    return "has wrapped, so new sequential children get negative numbers. Locks, elections and queues there can have "
           "two holders or a wrong order.";
  }
  return fmt::format(
      "is at {} and wraps after {}. From then on, locks, elections and queues there can have two holders or a wrong "
      "order.",
      counter.creates, tree::HighCounter::wrapped_from - 1);
}

}  // namespace

std::string counter_problem(const tree::HighCounter& counter, std::size_t count) {
  constexpr std::size_t path_bytes_max = 512;
  return fmt::format("The sequence counter of {} {}{}",
                     counter.is_visible ? counter.path.substr(0, path_bytes_max) : "a znode that an ACL hides",
                     counter_state(counter),
                     count > 1 ? fmt::format(" It is one of {} znodes with high counters.", count) : "");
}

std::string counter_remedy(const tree::HighCounter& counter) {
  if (!counter.is_visible) {
    return "Log in as the super user, or read the server's log, to see its path and the remedy.";
  }
  const std::string widening = counter.is_wide
                                   ? ""
                                   : "Set wideSequenceCounters=true on all servers and restart them one at a time, so "
                                     "that the numbers go on. That cannot be taken back, and rules out a downgrade. It "
                                     "suits kazoo, Curator and ClickHouse. Solr, Hive's locks, Mesos and ZooKeeper's "
                                     "own lock recipe parse only 32 bits, and need a counter that starts again. ";
  if (counter.path == "/") {
    return widening +
           "The root cannot be created again, so make the applications keep their sequential znodes below another "
           "parent. Nothing is needed if they have none there.";
  }
  return widening +
         "While nobody uses that znode, you can delete it and create it again, which starts its counter at 0, or give "
         "the application a new path. Never do that if the application stores the numbers elsewhere, as ClickHouse "
         "does. Nothing is needed if it has no sequential children.";
}

}  // namespace quorate::admin
