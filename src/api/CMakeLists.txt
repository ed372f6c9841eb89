quorate_module(api USES base node tree formats wire history dump replica net client subtree)

quorate_component(api_core COLD PRELUDE member)

quorate_tests(PRELUDE member)
