# Example programs, built against an installed Quorate:
#   cmake -S examples -B build/examples -DCMAKE_PREFIX_PATH=PREFIX && cmake --build build/examples
cmake_minimum_required(VERSION 4.4)
project(quorate_examples LANGUAGES CXX)

# The oldest version that has what these programs use. Later versions are accepted.
find_package(Quorate 0.8 REQUIRED)

set(examples fenced_lock master_election configuration_reload two_services group_member worker_queue cache sharding
             last_ticket unique_ids two_phase_commit outbox)
foreach(example IN LISTS examples)
  add_executable(${example} ${example}.cpp)
  target_link_libraries(${example} PRIVATE Quorate::client)
  if(example STREQUAL "fenced_lock")
    target_precompile_headers(${example} PRIVATE <iostream> <quorate/client.hpp>)
  else()
    target_precompile_headers(${example} REUSE_FROM fenced_lock)
  endif()
endforeach()
