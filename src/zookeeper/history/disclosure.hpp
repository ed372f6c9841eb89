#pragma once

// Filters the history down to what a caller may see (H-411 to H-414).

#include <quorate/changes.hpp>

#include "zookeeper/history/recorder.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::history {

// Removes the erased changes from a page that search() returned, and reports a gap in their place. The journal files
// may still contain such changes, because erasing them on disk takes time and may fail (H-312).
void hide_erased(zk::ChangePage& page, bool is_backwards, const wire::Erasure& erasure);

// Filters a page that search() returned. Removes the changes, data, ACLs, authors and password hashes that
// `credentials` may not see, and marks the page as incomplete if a change or requested data was removed. `tree` is the
// present state.
//
// If a znode may have been deleted within a gap of the history, its last ACL is unknown, so access cannot be checked.
// For a forward query with data, the page then ends before that znode's change, and the next page has the state
// not_kept. That makes a client that follows the changes try another server.
void disclose(zk::ChangePage& page, const wire::ChangesRequest& request, tree::CredentialsView credentials,
              const tree::Tree& tree, const Recorder& recorder);

}  // namespace quorate::history
