quorate_module(migrate USES base raft paxos node tree formats wire replica storage net auth)

quorate_component(migrate_core PRELUDE member)

quorate_tests(PRELUDE member)
