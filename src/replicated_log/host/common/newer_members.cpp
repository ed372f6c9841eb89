#include "replicated_log/host/common/newer_members.hpp"

#include "replicated_log/host/common/history_comparison.hpp"

namespace quorate::host {

bool has_more_than_restored(const formats::ServerReport& other, const formats::ServerReport& restored) {
  return restored.is_restored() && other.directory >= formats::ServerReport::Directory::own && !other.is_restored() &&
         other.end.cluster == restored.end.cluster && !covers(restored.end, history_of(other));
}

void NewerMembers::update(const formats::ServerReport& own, const formats::ServerReports& reports) {
  for (const formats::ServerReport& report : reports) {
    if (has_more_than_restored(report, own)) {
      servers_.insert(report.server);
    } else if (report.directory != formats::ServerReport::Directory::unknown) {
      servers_.erase(report.server);
    }
  }
}

}  // namespace quorate::host
