#include "zookeeper/history/login_text.hpp"

#include <algorithm>

#include "support/base/text.hpp"
#include "zookeeper/history/session.hpp"

namespace quorate::history {

std::string login_text(const zk::Identity& login, std::string_view fingerprint) {
  const auto is_control = [](char each) { return static_cast<unsigned char>(each) < ' ' || each == '\x7f'; };
  const auto is_plain = [](char each) {
    const bool is_letter = (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z');
    return is_letter || (each >= '0' && each <= '9') || std::string_view("._-+@/").contains(each);
  };
  if (login.scheme != "digest") {
    return login.id;
  }
  std::string text;
  for (const char each : login.id) {
    // Beyond ASCII there are characters that are invisible, or that reverse the text after them.
    const bool is_escaped = is_control(each) || static_cast<unsigned char>(each) > 0x7f || each == '"' || each == '\\';
    text += is_escaped ? "\\x" + bytes_to_hex({&each, 1}) : std::string(1, each);
  }
  if (login.id.empty() || !std::ranges::all_of(login.id, is_plain)) {
    text = '"' + text + '"';
  }
  return fingerprint.empty() ? text : text + "#" + std::string(fingerprint);
}

std::vector<std::optional<std::string>> fingerprints_of(const zk::Author& author) {
  std::vector<std::optional<std::string>> fingerprints(author.identities.size());
  for (std::size_t at = 0; at < std::min(fingerprints.size(), author.fingerprints.size()); ++at) {
    if (!author.fingerprints[at].empty()) {
      fingerprints[at] = author.fingerprints[at];
    }
  }
  return fingerprints;
}

std::string author_text(const zk::Change& change) {
  if (change.cause == zk::ChangeCause::cleanup || change.cause == zk::ChangeCause::membership) {
    return "the server";
  }
  const std::string session = change.author ? "session " + hex_id(change.author->session_id) : "a session";
  if (change.cause == zk::ChangeCause::session_expired) {
    return session + " expired";
  }
  std::string names;
  if (change.author) {
    const zk::Author& author = *change.author;
    for (std::size_t at = 0; at < author.identities.size(); ++at) {
      append_item(names,
                  login_text(author.identities[at], at < author.fingerprints.size() ? author.fingerprints[at] : ""));
    }
    names = (names.empty() ? "anonymous" : names) + " (" + change.author->address + ")";
  }
  if (change.cause == zk::ChangeCause::session_closed) {
    return session + " closed" + (names.empty() ? "" : " by " + names);
  }
  if (names.empty()) {
    return change.session_token == 0 ? "(author withheld)" : "session " + Session{.token = change.session_token}.text();
  }
  return names;
}

bool is_author_named(const zk::Author& author, std::string_view name) {
  for (std::size_t at = 0; at < author.identities.size(); ++at) {
    const zk::Identity& login = author.identities[at];
    if (name == login.id || (at < author.fingerprints.size() && name == login_text(login, author.fingerprints[at]))) {
      return true;
    }
  }
  if (author.session_id == 0) {
    return name == "the server";
  }
  return !author.address.empty() && (name == author.address || (name == "anonymous" && author.identities.empty()));
}

}  // namespace quorate::history
