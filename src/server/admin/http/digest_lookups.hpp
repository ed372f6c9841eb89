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

#include "net/http/service.hpp"
#include "server/admin/http/loop_scans.hpp"
#include "server/admin/http/refusal.hpp"

namespace quorate::server {

// Finds out whether some ACL names a digest identity. Requests with the same password share one scan of the ACLs, and
// only a few scans run at a time, so that a crowd of callers is neither refused nor keeps listings out. HTTP thread
// only.
class DigestLookups {
 public:
  enum class Match : std::uint8_t { unknown_user, other_password, named };
  using Outcome = std::expected<Match, HttpRefusal>;
  // It is destroyed without a call if the main loop ends.
  using Receiver = std::function<void(const Outcome&)>;

  static constexpr std::size_t running_max = 4;
  static constexpr std::size_t queued_max = 2048;

  DigestLookups(net::http::Service& service, LoopScans& scans) : service_(service), scans_(scans) {}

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
  LoopScans& scans_;
  std::map<std::string, std::shared_ptr<Lookup>> queued_;
  std::deque<std::string> order_;                         // Of `queued_`.
  std::map<std::string, std::weak_ptr<Lookup>> running_;  // Each belongs to its scan.
};

}  // namespace quorate::server
