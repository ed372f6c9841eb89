quorate_module(cli UNFUZZED
  USES base raft paxos node tree formats wire history dump replica storage host journal recovery migrate net web
    auth client subtree subtree_blocking admin sim server lab)

# The command-line parser, the help and the terminal. It is BUSY because every command of a process test runs the parser.
quorate_component(cli_common COLD BUSY FILES
  command_line.cpp help_format.cpp mistakes.cpp manual input connect/progress.cpp connect/terminal.cpp connect/text.cpp)
quorate_component(cli_lab COLD FILES lab play)
quorate_component(cli_sim COLD PRELUDE member FILES check_history.cpp sim.cpp sim_options.cpp sim_words.cpp sim_workers.cpp)
# The commands that work on znodes, and those that work on a cluster.
quorate_component(cli_znodes COLD PRELUDE member FILES connect past znodes history shell edits)
quorate_component(cli_cluster COLD PRELUDE member FILES init up status admin_client backup migrate reports caps access)
target_compile_definitions(quorate_cli_cluster PRIVATE BOOST_DISABLE_ASSERTS)  # As for net_http.
include(${PROJECT_SOURCE_DIR}/cmake/init_scripts.cmake)
target_sources(quorate_cli_cluster PRIVATE ${init_scripts})
# It prints millions of znodes and transactions, so it is not COLD.
quorate_component(cli_inspect PRELUDE member FILES inspect)
# The flags of all those commands. They stay together, because CLI11 is slow to compile.
quorate_component(cli_definitions COLD PRELUDE member)

quorate_tests(PRELUDE member)
