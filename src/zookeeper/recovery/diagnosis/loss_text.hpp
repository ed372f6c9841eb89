#pragma once

// Says what a step of the doctor loses, and why it does not use the backup. It promises nothing that the
// comparison of the histories has not shown. In the texts, a line that begins with a blank must not be wrapped.

#include <string>
#include <vector>

#include "zookeeper/recovery/diagnosis/advice.hpp"
#include "zookeeper/recovery/diagnosis/given_up.hpp"

namespace quorate::recovery {

// Returns the data on the servers that the step gives up.
[[nodiscard]] std::vector<GivenUp> given_up_by(const ServerReports& reports, const Step& step);

// Whether the step starts a new cluster from data that is shown to have every acknowledged write. That cluster need not
// hold locks back.
[[nodiscard]] bool keeps_every_write(const ServerReports& reports, const Step& step, const Invocation& call);

// Returns an empty text if the step loses nothing.
[[nodiscard]] std::string describe_loss(const ServerReports& reports, const Step& step, const Invocation& call);

// Returns an empty text if no backup was named, or if the step goes on from it.
[[nodiscard]] std::string describe_unused_backup(const ServerReports& reports, const Step& step,
                                                 const Invocation& call);

// Names the servers that have a newer data directory than their reports show, or returns an empty text.
[[nodiscard]] std::string describe_outdated(const ServerReports& reports);

}  // namespace quorate::recovery
