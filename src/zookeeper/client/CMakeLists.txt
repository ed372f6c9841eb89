quorate_module(client USES base net auth tree formats wire TESTS_USE node replica history)

quorate_component(client_names COLD FILES names.cpp)  # All commands print errors with these, also those of the lab.
quorate_component(client_load FILES load)  # The load generator of `quorate bench`.
# The recipes, and the public classes that wrap them.
quorate_component(client_recipes COLD FILES recipes
  public/barrier.cpp public/cache.cpp public/configuration.cpp public/counter.cpp public/election.cpp public/feed.cpp
  public/group.cpp public/holding.cpp public/lock.cpp public/queue.cpp public/registry.cpp)
quorate_component(client_core BUSY)

quorate_tests(PRELUDE member LONG CacheTest.jitter*)
