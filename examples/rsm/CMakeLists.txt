# The programs of docs/library.md, built against an installed Quorate:
#   cmake -S examples/rsm -B build/rsm-examples -DCMAKE_PREFIX_PATH=PREFIX && cmake --build build/rsm-examples
cmake_minimum_required(VERSION 3.25)
project(quorate_rsm_examples LANGUAGES CXX)

find_package(QuorateRsm 0.4 REQUIRED)

add_executable(counter counter.cpp)
target_link_libraries(counter PRIVATE Quorate::rsm)

add_executable(store_test store_test.cpp)
target_link_libraries(store_test PRIVATE Quorate::rsm_simulate)
