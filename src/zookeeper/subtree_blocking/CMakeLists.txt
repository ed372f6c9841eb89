quorate_module(subtree_blocking USES base tree history client subtree)

quorate_component(subtree_blocking_calls COLD)

quorate_tests()  # Its calls block on a real server, so test/CMakeLists.txt names process tests for it.
