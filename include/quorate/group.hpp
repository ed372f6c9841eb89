#pragma once

// Group membership: each member is an ephemeral child of the group's znode, as in Curator's GroupMember.
//
// Set Options::renew_session, so that members and views carry on after their session has expired. The objects may be
// used from any thread. Their callbacks run on the client's callback thread, and never after the destructor.

#include <functional>
#include <memory>
#include <quorate/client.hpp>
#include <quorate/freshness.hpp>
#include <string>
#include <vector>

namespace quorate::zk {

// Receives success each time the member's znode is in place, and an error each time it no longer is. Code::lost means
// that the znode was deleted, that the session expired, or that no server was reached for a session timeout; the member
// then joins again by itself. Any other error is final.
using MembershipListener = std::function<void(const Result<void>&)>;

// Keeps the ephemeral znode `group`/`id` in place for as long as the object lives. If another session owns that znode,
// such as an earlier run of the same program, it waits until that one is gone.
class GroupMember {
 public:
  GroupMember(const Client& client, const std::string& group, const std::string& id, std::string data = {},
              MembershipListener listener = {});
  GroupMember(GroupMember&&) noexcept;
  GroupMember& operator=(GroupMember&&) noexcept;
  ~GroupMember();  // Leaves without waiting.

  // Waits until the znode is in place. Errors: deadline_exceeded (it keeps trying), or the final error.
  Result<void> wait(Duration timeout = {}) const;
  // Replaces the member's data in the background.
  void set_data(std::string data);
  // Deletes the znode for good. After deadline_exceeded the client keeps trying until the session ends.
  Result<void> leave(Duration timeout = {});

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

struct Member {
  std::string id{};
  std::string data{};  // Empty if the ACL forbids reading it.

  friend bool operator==(const Member&, const Member&) = default;
};

struct Members {
  std::vector<Member> members{};  // Sorted by id.
  StaleSince stale_since{};
};

// Follows the members of a group, at most 100,000. A group that does not exist is empty.
class GroupView {
 public:
  // `on_change` gets the first list and each different one, or a final error. Lists that it has no time for are
  // skipped.
  GroupView(const Client& client, std::string group, std::function<void(const Result<Members>&)> on_change = {});
  GroupView(GroupView&&) noexcept;
  GroupView& operator=(GroupView&&) noexcept;
  ~GroupView();

  // The members, from memory. Only the first load is waited for.
  // Errors: deadline_exceeded, no_auth, limit_reached, reply_too_large, and those of a client that has ended.
  Result<Members> get(Duration timeout = {}) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk
