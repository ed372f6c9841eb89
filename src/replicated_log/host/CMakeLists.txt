quorate_module(host USES base raft paxos formats node storage net TESTS_USE sim)

quorate_component(host_core)

quorate_tests(PRELUDE member)
quorate_tested_in(storage StartTable.*)
quorate_tested_in(sim FailedCalls.* OwnSnapshots.*)
