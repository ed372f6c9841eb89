#pragma once

// The JSON record of a service instance (recipes 2.3): Curator's fields, with those of a serverset member added.

#include <cstdint>
#include <optional>
#include <quorate/registry.hpp>
#include <string>
#include <string_view>

namespace quorate::client::recipes {

// `registered_ms` is in milliseconds since the Unix epoch. Errors: bad_arguments.
[[nodiscard]] zk::Result<std::string> encode_service_record(std::string_view service_path,
                                                            const zk::ServiceInstance& instance,
                                                            std::int64_t registered_ms);
// Decodes a Curator or serverset record. Returns nullopt if it is neither, or if the instance is disabled or not alive.
[[nodiscard]] std::optional<zk::ServiceInstance> decode_service_record(std::string_view id, std::string_view bytes);

}  // namespace quorate::client::recipes
