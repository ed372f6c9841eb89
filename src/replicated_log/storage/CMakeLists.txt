quorate_module(storage USES base raft paxos formats TESTS_USE sim)

quorate_component(storage_core BUSY)

# Most tests run on the simulator's disk.
file(GLOB simulated RELATIVE ${PROJECT_SOURCE_DIR}/src CONFIGURE_DEPENDS ../../simulation/sim/storage_tests/*_test.cpp)
list(APPEND module_tests ${simulated})
foreach(topic anew damage member repair snapshots space transfer)
  quorate_test_batch(../../simulation/sim/storage_tests/storage_${topic}_test.cpp)
endforeach()
quorate_tests(PRELUDE member LONG StorageMember.a_crash_at_any* StorageDamage.a_flipped_bit*)
