#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <thread>

#include "support/base/result.hpp"

namespace quorate::server {

// Follows a file that holds a secret, so that the secret can be replaced while the server runs. A separate thread reads
// the file twice a second. A content counts once two reads in a row agree, because an editor may write in place.
class FollowedFile {
 public:
  // Runs on that thread, for the first content and for each change. It returns whether the secret has changed. After an
  // error, which is logged, the previous secret must still be in use.
  using Receiver = std::function<Result<bool>(const std::string& content)>;

  // `what` names the secret in the log.
  FollowedFile(std::string what, std::string path, Receiver take);

 private:
  void follow(const std::stop_token& stop);

  const std::string what_;
  const std::string path_;
  const Receiver take_;
  std::jthread thread_;  // It comes last, so that it ends before the members that it uses.
};

}  // namespace quorate::server
