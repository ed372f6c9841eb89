#include "server/admin/http/digest_lookups.hpp"

#include <optional>
#include <string_view>
#include <utility>

#include "api/routes/caller.hpp"
#include "net/clock.hpp"
#include "tree/access/access_table.hpp"

namespace quorate::server {
namespace {

class DigestScan {
 public:
  explicit DigestScan(std::string id) : id_(std::move(id)) {}

  // Returns nullopt if `until` has passed before the scan is finished. Call it again to continue.
  std::optional<DigestLookups::Match> proceed(const tree::Tree& tree, MonoTime until) {
    const tree::Identity wanted{.scheme = "digest", .id = id_};
    for (const tree::AccessRule& rule : tree.access().rules_of({.scheme = "digest", .id = tree::public_id(wanted)})) {
      if (rule.identity == wanted) {
        return DigestLookups::Match::named;
      }
      knows_user_ = true;
    }
    const tree::AclTable& acls = tree.acls();
    while (next_ < acls.id_end()) {
      const tree::AclId acl{next_++};
      for (const tree::AclEntry& entry : acls.contains(acl) ? acls.entries(acl) : tree::AclView()) {
        if (entry.identity == wanted) {
          return DigestLookups::Match::named;
        }
        knows_user_ = knows_user_ ||
                      (entry.identity.scheme == "digest" && tree::public_id(entry.identity) == tree::public_id(wanted));
      }
      if (net::monotonic_now() >= until) {
        return std::nullopt;
      }
    }
    return knows_user_ ? DigestLookups::Match::other_password : DigestLookups::Match::unknown_user;
  }

 private:
  std::string id_;
  std::uint32_t next_ = 0;
  bool knows_user_ = false;
};

}  // namespace

void DigestLookups::find(const std::string& id, Receiver then) {
  const auto running = running_.find(id);
  if (const std::shared_ptr<Lookup> lookup = running == running_.end() ? nullptr : running->second.lock()) {
    lookup->receivers.push_back(std::move(then));
  } else if (const auto queued = queued_.find(id); queued != queued_.end()) {
    queued->second->receivers.push_back(std::move(then));
  } else if (queued_.size() < queued_max) {
    queued_[id] = std::make_shared<Lookup>(Lookup{.id = id, .receivers = {std::move(then)}});
    order_.push_back(id);
  } else {
    then(std::unexpected(HttpRefusal{503, "Busy", "Too many logins are being checked. Try again."}));
  }
  start_queued();
}

void DigestLookups::start_queued() {
  std::erase_if(running_, [](const auto& each) { return each.second.expired(); });
  while (!order_.empty() && running_.size() < running_max) {
    const std::shared_ptr<Lookup> lookup = std::move(queued_.extract(order_.front()).mapped());
    order_.pop_front();
    running_[lookup->id] = lookup;
    const auto conclude = [this, lookup](const Outcome& outcome) {
      service_.post([this, lookup, outcome] { finish(*lookup, outcome); });
    };
    scans_.start(
        [conclude, scan = DigestScan(lookup->id)](api::MainLoop& loop, MonoTime until) mutable {
          if (!loop.replica().is_complete()) {
            // An incomplete tree's ACLs may still name a replaced password.
            conclude(std::unexpected(api::incomplete_tree));
            return false;
          }
          const std::optional<Match> finding = scan.proceed(loop.replica().tree(), until);
          if (finding) {
            conclude(*finding);
          }
          return !finding;
        },
        [conclude](const HttpRefusal& refusal) { conclude(std::unexpected(refusal)); });
  }
}

void DigestLookups::finish(Lookup& lookup, const Outcome& outcome) {
  running_.erase(lookup.id);
  for (const Receiver& receiver : std::exchange(lookup.receivers, {})) {
    receiver(outcome);
  }
  start_queued();
}

}  // namespace quorate::server
