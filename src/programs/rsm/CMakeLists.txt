quorate_module(rsm USES base raft paxos formats node storage net host sim)

quorate_component(rsm_simulation PRELUDE member FILES simulation)
quorate_component(rsm_member PRELUDE member)

quorate_tests(PRELUDE member LONG SimulateFiles.* SimulateClocks.* SimulateTasks.*)
