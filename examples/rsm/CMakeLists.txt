# The programs of docs/library.md and docs/course/snapshots.md, built against an installed Quorate:
#   cmake -S examples/rsm -B build/rsm-examples -DCMAKE_PREFIX_PATH=PREFIX && cmake --build build/rsm-examples
cmake_minimum_required(VERSION 4.4)
project(quorate_rsm_examples LANGUAGES CXX)

find_package(QuorateRsm 0.8 REQUIRED)

add_executable(counter counter.cpp)
target_link_libraries(counter PRIVATE Quorate::rsm)

add_executable(store_test store_test.cpp)
target_link_libraries(store_test PRIVATE Quorate::rsm_simulate)

add_executable(segments segments.cpp)
target_link_libraries(segments PRIVATE Quorate::rsm)

add_executable(segments_test segments_test.cpp)
target_link_libraries(segments_test PRIVATE Quorate::rsm_simulate)

find_package(PkgConfig REQUIRED)
pkg_check_modules(ROCKSDB IMPORTED_TARGET rocksdb)  # Debian: librocksdb-dev
if(ROCKSDB_FOUND)
  add_executable(rocks rocks.cpp)
  target_link_libraries(rocks PRIVATE Quorate::rsm PkgConfig::ROCKSDB)

  add_executable(rocks_test rocks_test.cpp)
  target_link_libraries(rocks_test PRIVATE Quorate::rsm_simulate PkgConfig::ROCKSDB)
endif()
