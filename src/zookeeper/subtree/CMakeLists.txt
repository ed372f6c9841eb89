quorate_module(subtree PURE USES base tree formats wire history client)

quorate_component(subtree_client COLD FILES context.cpp removal.cpp snapshot.cpp transaction.cpp walk.cpp)
quorate_component(subtree_operations COLD)

quorate_tests(PRELUDE member HELPERS client_testing)
