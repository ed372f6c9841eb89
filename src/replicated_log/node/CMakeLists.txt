quorate_module(node PURE USES base raft paxos formats)

quorate_component(node_changes FILES members/change_driver.cpp)  # cmake/test_programs.cmake plants two aborts in this file.
quorate_component(node_core)

quorate_tests(PRELUDE member HELPERS raft_testing)
quorate_tested_in(replica *)  # A whole node is tested with the replica as its application.
