# A prelude is a set of precompiled headers. A file still includes what it names, which `./check includes` verifies.

set(QUORATE_STANDARD_HEADERS
  <algorithm> <array> <atomic> <bit> <charconv> <chrono> <cstddef> <cstdint> <cstring> <deque> <expected> <filesystem> <functional>
  <future> <iterator> <limits> <map> <memory> <mutex> <optional> <ranges> <set> <span> <string> <string_view> <thread> <utility>
  <variant> <vector> <fmt/format.h> <fmt/ranges.h> <support/base/bytes.hpp> <support/base/ids.hpp> <support/base/result.hpp>)

# PRELUDE member: the layers that make up a cluster member, for the components above them.
set(QUORATE_member_HEADERS <replicated_log/host/member/member.hpp> <replicated_log/host/startup/open_data.hpp> <zookeeper/replica/front/front.hpp> <zookeeper/replica/replica.hpp>)

# quorate_prelude(RESULT LAYER trait...): the target that precompiles these headers with the flags of these traits
# (options.cmake). A compiler accepts a precompiled header only with the flags that it was made with.
function(quorate_prelude result layer)
  string(JOIN _ name quorate_prelude ${layer} ${ARGN})
  set(${result} ${name} PARENT_SCOPE)
  if(TARGET ${name})
    return()
  endif()
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/prelude/${name}.cpp CONTENT "// Holds the precompiled headers.\n")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/prelude/${name}.cpp)
  list(TRANSFORM ARGN REPLACE ".+" "quorate_\\0_flags" OUTPUT_VARIABLE flags)
  target_link_libraries(${name} PRIVATE quorate_flags ${flags})
  target_precompile_headers(${name} PRIVATE ${QUORATE_STANDARD_HEADERS} ${QUORATE_${layer}_HEADERS})
  if("test" IN_LIST ARGN)
    target_precompile_headers(${name} PRIVATE <gmock/gmock.h> <gtest/gtest.h>)
  endif()
endfunction()

# quorate_use_prelude(TARGET LAYER trait...): compiles TARGET with the flags of these traits, and with the matching prelude.
function(quorate_use_prelude target layer)
  quorate_prelude(prelude "${layer}" ${ARGN})
  list(TRANSFORM ARGN REPLACE ".+" "quorate_\\0_flags" OUTPUT_VARIABLE flags)
  target_link_libraries(${target} PRIVATE quorate_flags ${flags})
  target_precompile_headers(${target} REUSE_FROM ${prelude})
endfunction()

# Only the sanitizer trees use quorate_prelude_busy. The other trees declare it so that the released target name keeps working.
quorate_prelude(prelude "" busy)
