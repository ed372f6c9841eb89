#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// Stores one value for the subscribers of a znode, and creates the znode if no version is expected. It repeats no write
// whose outcome is unknown: that could overwrite a newer value (T-12).
class Publication {
 public:
  Publication(Session& session, std::string path) : path_(std::move(path)), scope_(session) {}

  // `done` gets the new version.
  void publish(std::string bytes, std::int32_t version, zk::Callback<std::int32_t> done);

 private:
  void set();
  void create();
  void on_error(const zk::Error& error);

  std::string path_;
  std::string bytes_;
  std::int32_t version_ = zk::any_version;
  zk::Callback<std::int32_t> done_;
  Retrying scope_;
};

}  // namespace quorate::client::recipes
