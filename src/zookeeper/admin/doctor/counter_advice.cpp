#include "zookeeper/admin/doctor/counter_advice.hpp"

#include <fmt/format.h>

namespace quorate::admin {
namespace {

bool is_about_to_widen(const tree::HighCounter& counter) {
  return counter.range == tree::SequenceRange::ten_digits && counter.creates < tree::HighCounter::wrapped_from;
}

std::string counter_state(const tree::HighCounter& counter) {
  if (counter.range == tree::SequenceRange::unlimited) {
    return fmt::format(
        "is at {}. From {} on its numbers have eleven digits, which clients that sort names as text, such as kazoo and "
        "Curator, do not expect. Their locks and elections there can then have two holders.",
        counter.creates, tree::HighCounter::eleven_digits_from);
  }
  if (is_about_to_widen(counter)) {
    return fmt::format(
        "is at {}, and its numbers will go on beyond {}. Solr, Hive's locks, Mesos and ZooKeeper's own lock recipe "
        "parse only 32 bits and then fail, and so does an export to ZooKeeper.",
        counter.creates, tree::HighCounter::wrapped_from - 1);
  }
  const bool is_narrow = counter.range == tree::SequenceRange::narrow;
  const char* const why = is_narrow ? "the cluster's feature level is too low for numbers beyond 31 bits"
                                    : "numbers with eleven digits would sort before the earlier ones";
  if (counter.stage() == tree::HighCounter::Stage::passed) {
    return fmt::format("has reached its end. Sequential creates there are refused, because {}.", why);
  }
  return fmt::format("is at {}. From {} on, sequential creates there are refused, because {}.", counter.creates,
                     is_narrow ? tree::HighCounter::narrow_refused_from : tree::HighCounter::eleven_digits_from, why);
}

// Says how the numbers can go on without a reset, if they can.
const char* counter_continuation(const tree::HighCounter& counter) {
  if (counter.range == tree::SequenceRange::narrow) {
    return "The numbers go on at feature level 14: run all members on this release, without maxFeatureLevel. To keep "
           "level 13, set wideSequenceCounters=true on all servers and restart them one at a time. Solr, Hive's locks, "
           "Mesos and ZooKeeper's own lock recipe parse only 32 bits, and need a counter that starts again. ";
  }
  if (is_about_to_widen(counter)) {
    return "kazoo, Curator and ClickHouse need nothing, and this warning ends once the counter has passed that number. "
           "The "
           "others need a counter that starts again. ";
  }
  return counter.range == tree::SequenceRange::ten_digits
             ? "If its clients compare the numbers by value, as ClickHouse does, set wideSequenceCounters=true on all "
               "servers and restart them one at a time. kazoo and Curator need a counter that starts again. "
             : "";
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
  const std::string widening = counter_continuation(counter);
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
