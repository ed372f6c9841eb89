quorate_module(server
  USES base raft paxos node tree formats wire history dump replica storage host journal recovery migrate net web
    auth client subtree http_api admin)

quorate_component(server_version COLD FILES process/version.cpp)  # It changes with every commit.
include(${PROJECT_SOURCE_DIR}/cmake/version.cmake)
target_include_directories(quorate_server_version PRIVATE ${PROJECT_BINARY_DIR}/generated)

quorate_component(server_setup COLD PRELUDE member FILES config secrets startup migration peers)
quorate_component(server_admin COLD PRELUDE member FILES admin_port)
quorate_component(server_core PRELUDE member)

quorate_tests(PRELUDE member PARTS 4)
