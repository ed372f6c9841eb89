quorate_module(paxos PURE UNFUZZED USES base)

quorate_component(paxos_founding FILES founding.cpp)  # cmake/test_programs.cmake replaces this file with a mutant.
# The models and searches that the tests, the simulator and the lab run.
quorate_component(paxos_models FILES decree_search.cpp founding_world.cpp)
quorate_component(paxos_core)

quorate_test_batch(founding_test.cpp)
quorate_tests(LONG DecreeSearch.* Founding.two_wipes* Founding.whoever_crashes* Decree.one_value_is_chosen_whatever*)
