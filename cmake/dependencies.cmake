# Libraries, all from Debian's packages (docs/internals/architecture.md, chapter 12).

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(QUORATE_RSM REQUIRED IMPORTED_TARGET libzstd libxxhash>=0.8)
pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)
target_compile_definitions(PkgConfig::PCRE2 INTERFACE PCRE2_CODE_UNIT_WIDTH=8)
pkg_check_modules(LIBEDIT REQUIRED IMPORTED_TARGET libedit)
pkg_check_modules(QUORATE_SASL REQUIRED IMPORTED_TARGET libsasl2 mit-krb5-gssapi mit-krb5)
# FindPkgConfig rewrites Kerberos's -isystem only in its first run, so the second would change every command and rebuild all.
set_target_properties(PkgConfig::QUORATE_SASL PROPERTIES
  INTERFACE_INCLUDE_DIRECTORIES "$CACHE{QUORATE_SASL_INCLUDE_DIRS}" INTERFACE_COMPILE_OPTIONS "$CACHE{QUORATE_SASL_CFLAGS_OTHER}")
if(QUORATE_PORTABLE)
  include(cmake/portable.cmake)
else()
  find_package(Snappy REQUIRED)
endif()
if(BUILD_TESTING)
  find_package(GTest)
  find_package(benchmark)
  if(NOT GTest_FOUND OR NOT benchmark_FOUND)
    message(FATAL_ERROR "The tests need GoogleTest and Google Benchmark. Install them (Debian: libgtest-dev libgmock-dev "
                        "libbenchmark-dev), or configure with -DBUILD_TESTING=OFF.")
  endif()
  target_link_libraries(quorate_test_flags INTERFACE GTest::gmock GTest::gtest)
endif()

# All components are compiled with the same definitions, so that they can share precompiled headers.
target_link_libraries(quorate_flags INTERFACE
  Boost::headers CLI11::CLI11 nlohmann_json::nlohmann_json spdlog::spdlog fmt::fmt OpenSSL::SSL OpenSSL::Crypto PkgConfig::LIBEDIT
  PkgConfig::PCRE2 PkgConfig::QUORATE_RSM PkgConfig::QUORATE_SASL PkgConfig::ZLIB Snappy::snappy Threads::Threads)
