quorate_module(http_api
  USES base raft node tree formats wire history dump replica net client subtree admin recovery migrate)

quorate_component(http_api_cluster COLD PRELUDE member FILES cluster)
quorate_component(http_api_core COLD PRELUDE member)

quorate_tests(PRELUDE member)
