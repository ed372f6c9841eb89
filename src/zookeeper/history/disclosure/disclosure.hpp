#pragma once

// Filters the history down to what a caller may see (H-411 to H-419).

#include <cstdint>
#include <quorate/changes.hpp>

#include "zookeeper/history/disclosure/audience.hpp"
#include "zookeeper/history/recorder.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::history {

// Returns ChangesRequest::concealed_through for a caller whose session or HTTP request began at `arrival` (H-418).
[[nodiscard]] std::int64_t concealed_through(Audience audience, bool is_local, Zxid arrival,
                                             tree::CredentialsView credentials, const tree::Tree& tree);

// Removes the erased changes from a page that search() returned, and reports a gap in their place. The journal files
// may still contain such changes, because erasing them on disk takes time and may fail (H-312).
void hide_erased(zk::ChangePage& page, bool is_backwards, const wire::Erasure& erasure);

// Filters a page that search() returned. Removes the changes, data, ACLs, authors and password hashes that
// `credentials` may not see, and marks the page as incomplete if a change or requested data was removed. `tree` is the
// present state.
//
// If a znode may have been deleted within a gap of the history, its last ACL is unknown, so access cannot be checked.
// For a forward query with data, the page then ends before that znode's change, and the next page has the state
// not_kept. That makes a client that follows the changes try another server. A change that is concealed
// because it predates the caller's session also ends a forward page, so that no reader misses it unnoticed (H-419).
void disclose(zk::ChangePage& page, const wire::ChangesRequest& request, tree::CredentialsView credentials,
              const tree::Tree& tree, const Recorder& recorder);

}  // namespace quorate::history
