#pragma once

// The JSON record of a service instance (recipes 2.3): Curator's fields, with those of a serverset member added.

#include <cstdint>
#include <optional>
#include <quorate/registry.hpp>
#include <string>
#include <string_view>

namespace quorate::client::recipes {

// Errors: bad_arguments. `registered_ms` counts from 1970.
[[nodiscard]] zk::Result<std::string> encode_service_record(std::string_view service_path,
                                                            const zk::ServiceInstance& instance,
                                                            std::int64_t registered_ms);
// Reads either form. nullopt: it is neither, or the instance is disabled or not alive.
[[nodiscard]] std::optional<zk::ServiceInstance> decode_service_record(std::string_view id, std::string_view bytes);

}  // namespace quorate::client::recipes
