# The protocol lab. A protocol is one line here: NAME stands for the function `Protocol NAME_protocol()` in quorate::lab.
set(lab_protocols
  # Consensus
  raft
  paxos
  multi_paxos
  zab

  # Membership, transactions, replication and locks
  gossip
  two_phase_commit
  tcc
  reliable_message
  best_effort
  primary_backup
  redlock

  # What ZooKeeper offers to its clients
  zookeeper
)

# Sets `variable` to the C++ initializers of a table of BuiltInFile. `folder` is a regular expression for a file's folder, with
# one group around the part that belongs to the file's name.
function(lab_embed variable pattern folder)
  file(GLOB_RECURSE files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${pattern})
  set(table "")
  foreach(file ${files})
    if(file MATCHES "/${folder}(.+/)?([^/]+)\\.txt$")
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
      file(READ ${file} text)
      string(APPEND table "    {\"${CMAKE_MATCH_1}${CMAKE_MATCH_3}\", R\"scenario(${text})scenario\"},\n")
    endif()
  endforeach()
  set(${variable} "${table}" PARENT_SCOPE)
endfunction()

lab_embed(lab_scenarios src/simulation/lab/*.txt "testdata/()")
lab_embed(lab_raft_scripts src/replicated_log/raft/testdata/*.txt "testdata/([^/]+/)")
lab_embed(lab_challenges src/simulation/lab/challenges/data/*.txt "challenges/data/()")
list(TRANSFORM lab_protocols REPLACE ".+" "Protocol \\0_protocol()" OUTPUT_VARIABLE lab_declarations)
list(TRANSFORM lab_protocols APPEND "_protocol()" OUTPUT_VARIABLE lab_calls)
list(JOIN lab_declarations ";\n" lab_declarations)
list(JOIN lab_calls ", " lab_calls)
set(lab_built_in ${CMAKE_BINARY_DIR}/generated/lab_built_in.cpp)
configure_file(${CMAKE_SOURCE_DIR}/cmake/lab_built_in.cpp.in ${lab_built_in} @ONLY)
