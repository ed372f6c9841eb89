quorate_module(subtree_api USES base tree history client subtree)

quorate_component(subtree_api_calls COLD)

quorate_tests()  # Its calls block on a real server, so test/CMakeLists.txt names process tests for it.
