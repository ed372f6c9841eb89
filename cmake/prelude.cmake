# What nearly every file includes, parsed once a build tree instead of once a file: half of a small file's time. The files
# still include what they name: tools/std_names.py knows what, and tools/check_headers.sh compiles each header without it.

function(quorate_prelude name)
  file(WRITE ${CMAKE_BINARY_DIR}/prelude/${name}.cpp "// Holds the precompiled headers.\n")
  add_library(${name} OBJECT ${CMAKE_BINARY_DIR}/prelude/${name}.cpp)
  target_link_libraries(${name} PRIVATE quorate_flags)
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <cstddef> <cstdint> <cstring> <deque> <expected> <functional> <limits> <map> <memory> <optional>
    <set> <span> <string> <string_view> <utility> <variant> <vector>)
endfunction()

quorate_prelude(quorate_prelude)
quorate_prelude(quorate_prelude_pure)
target_compile_options(quorate_prelude_pure PRIVATE -fno-exceptions)
# Clang accepts a precompiled header only at the optimization level that it was made with.
quorate_prelude(quorate_prelude_busy)
set_target_properties(quorate_prelude_pure quorate_prelude_busy PROPERTIES QUORATE_BUSY ON)
if(BUILD_TESTING)
  quorate_prelude(quorate_prelude_test)
  target_link_libraries(quorate_prelude_test PRIVATE quorate_test_flags GTest::gtest)
  target_precompile_headers(quorate_prelude_test PRIVATE <gtest/gtest.h>)
endif()
