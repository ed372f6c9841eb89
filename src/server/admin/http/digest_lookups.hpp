#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/reads/loop_scans.hpp"
#include "api/routes/refusal.hpp"
#include "net/http/service.hpp"
#include "server/admin/http/loop_link.hpp"

namespace quorate::server {

// Finds out whether any ACL names a digest identity. Requests with the same password share one scan of the ACLs. Only a
// few scans run at a time and the rest are queued, so a burst of logins is not refused and does not crowd out other
// scans, such as listings. HTTP thread only.
class DigestLookups {
 public:
  enum class Match : std::uint8_t { unknown_user, other_password, named };
  using Outcome = std::expected<Match, HttpRefusal>;
  // It is never called if the main loop ends first.
  using Receiver = std::function<void(const Outcome&)>;

  static constexpr std::size_t running_max = 4;
  static constexpr std::size_t queued_max = 2048;

  DigestLookups(net::http::Service& service, api::LoopScans& scans) : service_(service), scans_(scans) {}

  // `id` is "user:hash".
  void find(const std::string& id, Receiver then);

 private:
  struct Lookup {
    std::string id;
    std::vector<Receiver> receivers;
  };

  void start_queued();
  void finish(Lookup& lookup, const Outcome& outcome);

  net::http::Service& service_;
  api::LoopScans& scans_;
  std::map<std::string, std::shared_ptr<Lookup>> queued_;
  std::deque<std::string> order_;                         // The keys of `queued_`, oldest first.
  std::map<std::string, std::weak_ptr<Lookup>> running_;  // Each lookup is owned by its scan.
};

}  // namespace quorate::server
