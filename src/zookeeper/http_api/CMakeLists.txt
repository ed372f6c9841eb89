quorate_module(http_api USES base node tree formats wire history dump replica net client subtree)

quorate_component(http_api_core COLD PRELUDE member)

quorate_tests(PRELUDE member)
