# Language, warnings, sanitizers and fuzzing: the same for every room.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_OPTIMIZE_DEPENDENCIES ON)  # With Make too, a static library compiles without waiting for those that it uses.

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

set(QUORATE_SANITIZE "" CACHE STRING "Sanitizers, as for -fsanitize (address,undefined or thread)")
# Off for users: a newer compiler's new warning must not stop their build.
option(QUORATE_WERROR "Treat warnings as errors" OFF)
option(BUILD_TESTING "Build the tests and benchmarks, which need GoogleTest and Google Benchmark" ON)
option(QUORATE_PORTABLE "Link the binary of the release tarball; see packaging/build-tarball" OFF)
option(QUORATE_FUZZ "Instrument for libFuzzer and build the fuzz targets (clang only)" OFF)

# CTest's limit only ends a test that hangs. It is far beyond what a test needs on an overloaded machine.
set(QUORATE_TEST_SECONDS 3600)

find_program(CCACHE ccache)
if(CCACHE)
  # Otherwise it takes no file that has a precompiled header; nothing here depends on __DATE__ and its kind.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()
list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER sh ${CMAKE_SOURCE_DIR}/tools/compile.sh)

add_library(quorate_flags INTERFACE)
target_include_directories(quorate_flags INTERFACE ${CMAKE_SOURCE_DIR}/src)
target_compile_options(quorate_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wnon-virtual-dtor -Woverloaded-virtual
  -Wcast-align -Wunused -Wnull-dereference -Wimplicit-fallthrough $<$<BOOL:${QUORATE_WERROR}>:-Werror>
  -fno-omit-frame-pointer
  -fPIC -fno-semantic-interposition)  # The installed libraries hold the server's own objects, and link into shared objects.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC 12 reports impossible paths inside the standard library with these.
  target_compile_options(quorate_flags INTERFACE -Wno-null-dereference -Wno-restrict -Wno-array-bounds -Wno-stringop-overflow)
  # GCC 12 and 14 report this for std::optional and std::variant, depending on which files share a unity batch.
  target_compile_options(quorate_flags INTERFACE -Wno-maybe-uninitialized)
endif()
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # Servers on different processors must compute the same state, and a seed must give the same run.
  target_compile_options(quorate_flags INTERFACE -fsigned-char -ffp-contract=off)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(quorate_flags INTERFACE -O2 -g1 -D_FORTIFY_SOURCE=2 -fstack-protector-strong)
  target_link_options(quorate_flags INTERFACE -Wl,-z,relro,-z,now)
  # Results must not depend on it: NDEBUG is not used, assertions stay (R-007).
  set(CMAKE_CXX_FLAGS_RELEASE "")
endif()
if(QUORATE_SANITIZE)
  # Optimizing instrumented code takes three times as long as compiling it, so only the modules that the tests keep busy get it.
  target_compile_options(quorate_flags INTERFACE -fsanitize=${QUORATE_SANITIZE} -fno-sanitize-recover=all -g1
    $<IF:$<BOOL:$<TARGET_PROPERTY:QUORATE_BUSY>>,-O1,-O0>)
  target_link_options(quorate_flags INTERFACE -fsanitize=${QUORATE_SANITIZE})
endif()
# For the tests' own code, which is half of all: they look for faults of the product, not for their own, and most of it
# runs once.
add_library(quorate_test_flags INTERFACE)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(quorate_test_flags INTERFACE -O0 -U_FORTIFY_SOURCE -g0 -Wno-shadow)  # Several files share a name's scope.
endif()
if(QUORATE_FUZZ)
  target_compile_options(quorate_test_flags INTERFACE -fno-sanitize=undefined,fuzzer-no-link)
  target_compile_options(quorate_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_options(quorate_flags INTERFACE -Wno-shadow)  # g++ has it; here several files share a name's scope.
  target_link_options(quorate_flags INTERFACE -fuse-ld=lld)
endif()
