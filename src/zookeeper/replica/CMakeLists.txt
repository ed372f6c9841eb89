quorate_module(replica PURE USES base raft paxos node tree formats wire)

quorate_component(replica_front FILES front)
quorate_component(replica_core)

quorate_test_batch(front tests/cluster_sessions_test.cpp tests/cluster_test.cpp)
quorate_tests(PRELUDE member LONG ClusterByChance.* Order.any_number_of_reads*)
