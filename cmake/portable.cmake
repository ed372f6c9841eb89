# The binary of the release tarball (docs/install.md), built with Debian 12's libraries. It takes only glibc 2.34, OpenSSL 3 and
# Kerberos from the host, which keeps their security updates and FIPS mode. The objects are those of an ordinary build.

# quorate_link_statically(TARGET NAME...): whatever uses the imported TARGET gets these archives.
function(quorate_link_statically target)
  set(archives "")
  foreach(name IN LISTS ARGN)
    find_library(QUORATE_ARCHIVE_${name} lib${name}.a REQUIRED)
    list(APPEND archives ${QUORATE_ARCHIVE_${name}})
  endforeach()
  set_target_properties(${target} PROPERTIES INTERFACE_LINK_LIBRARIES "${archives}")
endfunction()

add_library(Snappy::snappy INTERFACE IMPORTED)
quorate_link_statically(Snappy::snappy snappy)
quorate_link_statically(PkgConfig::QUORATE_RSM zstd xxhash)
quorate_link_statically(PkgConfig::ZLIB z)
quorate_link_statically(PkgConfig::PCRE2 pcre2-8)
quorate_link_statically(PkgConfig::LIBEDIT edit tinfo bsd md)

function(quorate_make_portable binary)
  target_sources(${binary} PRIVATE packaging/portable/formatting.cpp packaging/portable/sasl_plugins.cpp)
  # The shared fmt and spdlog define nothing that is still needed. The hosts' C++ library is older than the compiler's. One that
  # was built for glibc 2.36 would take arc4random from there, and this makes it take libbsd's.
  # A static libgcc would need glibc 2.35, and every system with glibc has the shared one.
  target_link_options(${binary} PRIVATE -static-libstdc++ -Wl,--as-needed -Wl,-u,arc4random)
  set_target_properties(${binary} PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/quorate" BUILD_WITH_INSTALL_RPATH ON)

  # Distributions disagree on the name of this library, so it is bundled.
  find_file(QUORATE_SASL_LIBRARY libsasl2.so.2 PATHS /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE} REQUIRED)
  cmake_path(GET QUORATE_SASL_LIBRARY PARENT_PATH folder)
  foreach(name libsasl2.so.2 sasl2/libdigestmd5.so sasl2/libgssapiv2.so)
    file(REAL_PATH ${folder}/${name} file)
    cmake_path(GET name PARENT_PATH subfolder)
    cmake_path(GET name FILENAME name)
    install(FILES ${file} DESTINATION lib/quorate/${subfolder} RENAME ${name})
  endforeach()

  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS packaging/portable/packages.txt)
  file(STRINGS packaging/portable/packages.txt packages REGEX "^[a-z]")
  list(TRANSFORM packages REPLACE " .*" "")
  foreach(package IN LISTS packages)
    file(REAL_PATH ${CMAKE_SYSROOT}/usr/share/doc/${package}/copyright file)
    install(FILES ${file} DESTINATION share/doc/quorate/licenses RENAME ${package})
  endforeach()
  install(FILES LICENSE DESTINATION share/doc/quorate)
endfunction()
