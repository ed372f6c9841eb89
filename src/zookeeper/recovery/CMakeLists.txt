quorate_module(recovery USES base net raft paxos formats node tree wire history replica storage host journal)

quorate_component(recovery_core COLD PRELUDE member)

quorate_tests(PRELUDE member)
quorate_tested_in(sim WayOn.* ObedientOperator.*)
