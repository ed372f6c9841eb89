#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/zookeeper/chronicle.hpp"

namespace quorate::sim {

// Checks the answers of the HTTP API against the committed log. Violations carry the rule ids of
// docs/internals/spec/applications.md. The RecipeChecker checks the grants, together with those of the library's
// clients.
class HttpChecker {
 public:
  enum class Outcome : std::uint8_t { done, refused, unknown };

  HttpChecker(const Surroundings& around, Chronicle& chronicle) : around_(around), chronicle_(chronicle) {}

  // Must be called for each log entry when that entry is committed.
  void committed(const Written& written);

  void opened(std::int64_t session) { chronicle_.restart_xids_on_resume(SessionId{session}); }
  // An answer has promised that the session lives until `end`.
  void leased(std::int64_t session, std::int64_t timeout_ms, MonoTime end);
  // An answer has said that the session is gone.
  void told_of_end(std::int64_t session);
  void released(const std::string& key);
  // When a znode has last left the queue of this lock.
  [[nodiscard]] MonoTime last_departure(const std::string& lock) { return departures_[lock]; }

  // Returns the path of a znode that only this write creates. `holder` is 0 unless the write demands that this session
  // holds `lock`. `fence` is 0 unless it does so by a key that was granted.
  [[nodiscard]] std::string begin_write(const std::string& lock, std::int64_t holder, std::int64_t fence);
  void end_write(const std::string& path, Outcome outcome);

 private:
  struct Write {
    std::string lock;
    std::int64_t holder = 0;
    std::int64_t fence = 0;
    bool is_committed = false;
    bool is_refused = false;
  };

  void created(const std::string& path, std::int64_t session);
  void executed(const std::string& path, Write& write);
  void violate(std::string_view rule, const std::string& words) const;

  Surroundings around_;
  Chronicle& chronicle_;
  std::map<std::int64_t, MonoTime> leases_;  // The end of the latest lease of each contender's session.
  std::map<std::pair<std::int64_t, std::string>, std::string> places_;  // The newest key, by session and lock.
  std::map<std::string, MonoTime> departures_;
  std::map<std::string, Write> writes_;
  std::map<std::string, std::int64_t> fences_;  // The fence of the latest guarded write, by lock.
};

}  // namespace quorate::sim
