quorate_module(tree PURE USES base)

quorate_component(tree_client FILES common/path.cpp)
quorate_component(tree_core)

quorate_test_batch(quota_test.cpp tree_test.cpp watches)
quorate_tests(LONG TreeModelTest.* seeds/WatchModelTest.*/1?)
