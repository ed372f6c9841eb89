quorate_module(raft PURE UNFUZZED USES base)

quorate_component(raft_election FILES basic/election.cpp)  # cmake/test_programs.cmake replaces this file with a mutant.
quorate_component(raft_core)
# The interpreter of the test scripts, which `quorate lab run raft` uses too.
quorate_component(raft_scripts FILES testing/cluster.cpp testing/notation.cpp testing/scenario.cpp testing/text_codec.cpp)

quorate_test_batch(roles_test.cpp)
quorate_test_batch(BUSY tests/reference_test.cpp)
quorate_tests(LONG Chance.ends_split_votes* Cluster.random_worlds*)
quorate_tested_in(sim explore*)
if(BUILD_TESTING)  # The tests use the same objects of the interpreter as the lab, so it is compiled once.
  target_sources(raft_testing PRIVATE $<TARGET_OBJECTS:quorate_raft_scripts>)
endif()
