#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/tree/common/types.hpp"

namespace quorate::replica {

// A connection's (scheme, id) pairs. They are never removed, and duplicates are stored once (protocol 6.5).
class Credentials {
 public:
  Credentials() = default;
  explicit Credentials(tree::CredentialsView view);
  // The views point into this object's strings, so a copy must rebuild them.
  Credentials(const Credentials& other) : owned_(other.owned_) { view_again(); }
  Credentials& operator=(Credentials other) noexcept {
    owned_.swap(other.owned_);
    views_.swap(other.views_);
    return *this;
  }

  // Returns false if the pair was already present.
  bool add(std::string_view scheme, std::string_view id);
  [[nodiscard]] tree::CredentialsView view() const { return views_; }
  [[nodiscard]] bool has_scheme(std::string_view scheme) const;

 private:
  struct Owned {
    std::string scheme;
    std::string id;
  };
  void view_again();

  std::vector<Owned> owned_;
  std::vector<tree::Identity> views_;
};

// The credentials with which a connection uses a session.
struct SessionLogin {
  SessionId session{};
  Credentials credentials;
};

}  // namespace quorate::replica
