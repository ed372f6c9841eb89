#pragma once

// Filters the history down to what a caller may see (H-411 to H-414).

#include <quorate/changes.hpp>

#include "history/recorder.hpp"
#include "tree/tree.hpp"

namespace quorate::history {

// Makes the erased changes in a page from search() look like a gap. This is needed because deleting them from the files
// takes time and may fail (H-312).
void hide_erased(zk::ChangePage& page, bool is_backwards, const wire::Erasure& erasure);

// Removes from a page of search() the changes, data, ACLs, authors and password hashes that the credentials do not
// allow, and marks it as incomplete if a change or requested data is missing. `tree` is the present state.
//
// If a znode may have been deleted within a gap, its last ACL is unknown. A forward page with data then ends before its
// change, and the next one is not_kept, so that a feed tries another server.
void disclose(zk::ChangePage& page, const wire::ChangesRequest& request, tree::CredentialsView credentials,
              const tree::Tree& tree, const Recorder& recorder);

}  // namespace quorate::history
