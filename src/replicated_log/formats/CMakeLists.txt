quorate_module(formats PURE USES base raft paxos)

quorate_component(formats_client FILES server_line.cpp)
quorate_component(formats_level FILES feature_level.cpp)  # cmake/test_programs.cmake replaces this file to test upgrades.
quorate_component(formats_core)

quorate_test_batch(entry/batch_test.cpp)
quorate_test_batch(peer)
quorate_tests()
quorate_tested_in(wire packing.* snapshot_*)
