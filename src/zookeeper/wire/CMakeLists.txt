quorate_module(wire PURE USES base raft paxos formats tree)

quorate_component(wire_client FILES zookeeper/client zookeeper/errors.cpp zookeeper/jute.cpp zookeeper/opcodes.cpp)
quorate_component(wire_server)

quorate_test_batch(entry)
quorate_tests()
