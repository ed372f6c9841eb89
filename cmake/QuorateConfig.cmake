# Read by find_package(Quorate). Defines the target Quorate::client.

include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(OpenSSL 3.0)
find_dependency(PkgConfig)
pkg_check_modules(QUORATE_SASL REQUIRED QUIET IMPORTED_TARGET libsasl2 mit-krb5-gssapi mit-krb5)
include(${CMAKE_CURRENT_LIST_DIR}/QuorateTargets.cmake)
