# Whole processes: real servers, real clients, kill -9. Each test is also a program of its own, see README.md here.
# They need Debian's python3 with python3-kazoo, zookeeper, libzookeeper-mt-dev and a C compiler.

# The tests that also run against a binary with sanitizers (./check --long sanitize and threads), and their samples.
set(address_sample history top console_api console_cluster monitoring tls)
set(address_tests ${address_sample}
  commands everyday command_input connecting subtrees undo wrappers backups backup_restore doctor why migration import_files up rescue
  admin_http console_subtrees logins certificate_rules peer_security history_faults journal live_migration live_layouts client applications
  reconfig feed_waiters)
set(thread_sample client golden_loops console_api console_cluster leader_dies sasl history)
set(thread_tests ${thread_sample}
  commands wrappers backup_restore admin_http console_subtrees logins monitoring caps top tls peer_security links
  history_faults journal live_migration live_layouts applications reconfig names feed_waiters)
string(REGEX MATCH "^[a-z]+" sanitizer "${QUORATE_SANITIZE} ")

function(quorate_process_test name label timeout)
  set(runner "")
  set(labels process ${label})
  if(sanitizer)
    if(NOT label IN_LIST ${sanitizer}_tests)
      return()
    endif()
    set(runner ${CMAKE_CURRENT_SOURCE_DIR}/sanitized.py)
    math(EXPR timeout "${timeout} * 4")
    if(label IN_LIST ${sanitizer}_sample)
      list(APPEND labels sample)
    endif()
  elseif(label IN_LIST address_sample AND NOT label STREQUAL "console_api")  # The sanitizer trees lack the pages.
    list(APPEND labels covered)  # The strict tier runs it with sanitizers only.
  endif()
  add_test(NAME process_${label}
    COMMAND /usr/bin/python3 ${runner} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py --quorate $<TARGET_FILE:quorate> ${ARGN})
  # They mostly wait, so some may run at a time, but for those below.
  set_tests_properties(process_${label} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout})
endfunction()

# Machines with more than two processors serve clients on loops of their own. Most tests with faults therefore run that way.
set(loops --set clientLoops=2)

quorate_process_test(golden golden 120)
quorate_process_test(golden_cluster golden_cluster 120)
quorate_process_test(scenario scenario 400)
# A fixed number of steps, so that a faster machine does not play other scripts; the long check plays many more.
quorate_process_test(differential differential 400 --steps 8000)
# Connections go to the leader and to every follower.
quorate_process_test(differential differential_cluster 300 --servers 3 --steps 3000 --seed 9000)
quorate_process_test(deviations deviations 60)
quorate_process_test(golden golden_loops 120 ${loops})
quorate_process_test(differential differential_loops 200 --steps 6000 --seed 5000 ${loops} --set enforceQuota=true)
quorate_process_test(kill kill 300 --rounds 5 ${loops})
quorate_process_test(crash_points crash_points 240)
quorate_process_test(leader_dies leader_dies 240 ${loops})
quorate_process_test(backups backups 120)
quorate_process_test(history history 180 ${loops})
quorate_process_test(history history_zookeeper 180 --zookeeper)
quorate_process_test(subtrees subtrees 400)
quorate_process_test(undo undo 400)
quorate_process_test(history_faults history_faults 400 ${loops})
quorate_process_test(journal journal 400 ${loops})
quorate_process_test(backup_restore backup_restore 240)
quorate_process_test(restored_cluster restored_cluster 400 ${loops})
quorate_process_test(peer_security peer_security 400)
quorate_process_test(clones clones 240)
quorate_process_test(hostile hostile 240 ${loops})
quorate_process_test(conduct conduct 180)
quorate_process_test(applications applications 300)
quorate_process_test(messages messages 120)
quorate_process_test(getting_started getting_started 240)
quorate_process_test(languages languages_python 240 python)
quorate_process_test(languages languages_java 240 java)
quorate_process_test(sasl sasl 600)
quorate_process_test(protections protections 400)
quorate_process_test(wrappers wrappers 400 --curator)
quorate_process_test(wrappers wrappers_zookeeper 600 --zookeeper)
quorate_process_test(examples examples 900)
quorate_process_test(library library 400)
quorate_process_test(commands commands 240)
quorate_process_test(commands commands_zookeeper 300 --zookeeper)
quorate_process_test(everyday everyday 300)
quorate_process_test(everyday everyday_zookeeper 300 --zookeeper)
quorate_process_test(large_directories large_directories 400)
quorate_process_test(large_directories large_directories_zookeeper 400 --zookeeper)
quorate_process_test(top top 300)
quorate_process_test(connecting connecting 400)
quorate_process_test(command_input command_input 400)
quorate_process_test(up up 240 --servers 3)
quorate_process_test(cluster cluster 400 ${loops})
quorate_process_test(links links 300 ${loops})
quorate_process_test(far_clients far_clients 240 ${loops})
quorate_process_test(sites sites 400 ${loops})
quorate_process_test(resume resume 240 ${loops})
quorate_process_test(names names 240)
quorate_process_test(machines machines 240 ${loops})
quorate_process_test(clocks clocks 400 ${loops})
quorate_process_test(slow_disks slow_disks 300)
quorate_process_test(refusals refusals 300 ${loops})
quorate_process_test(members members 240 ${loops})
quorate_process_test(reconfig reconfig 120)
quorate_process_test(scaling scaling 240)
quorate_process_test(container container 400)
quorate_process_test(chart chart 300)
quorate_process_test(service service 240)
quorate_process_test(admin_http admin_http 400)
quorate_process_test(console_api console_api 240)
quorate_process_test(openapi openapi 240)
quorate_process_test(feed_waiters feed_waiters 400)
quorate_process_test(logins logins 400)
quorate_process_test(console_cluster console_cluster 400)
quorate_process_test(console_subtrees console_subtrees 240)
quorate_process_test(why why 600)
quorate_process_test(doctor doctor 400)
quorate_process_test(caps caps 400)
quorate_process_test(storm storm 240 ${loops})
quorate_process_test(overload overload 120)
quorate_process_test(startup startup 240)
quorate_process_test(tls tls 400)
quorate_process_test(certificate_rules certificate_rules 600)
quorate_process_test(accepted_loss accepted_loss 400)
quorate_process_test(rescue rescue 240)
quorate_process_test(damage damage 600)
quorate_process_test(passing_faults passing_faults 400)
quorate_process_test(migration migration 600)
quorate_process_test(live_migration live_migration 900 ${loops})
quorate_process_test(live_layouts live_layouts 900)
quorate_process_test(incomplete incomplete 240)
quorate_process_test(import_files import_files 400)
quorate_process_test(monitoring monitoring 240)
quorate_process_test(bench_smoke bench 240)
quorate_process_test(landings landings 120)
quorate_process_test(lab lab 400)
quorate_process_test(keeper keeper 400)
quorate_process_test(keeper_move keeper_move 400)
quorate_process_test(size_limits size_limits 240)
quorate_process_test(ensemble_auth ensemble_auth 120)
quorate_process_test(ensemble_auth ensemble_auth_zookeeper 240 --zookeeper)
quorate_process_test(clickhouse clickhouse 900)

# The client library as it is installed, against Quorate and against ZooKeeper.
quorate_process_test(client client 400 --tests $<TARGET_FILE:client_live_test>)
quorate_process_test(client client_zookeeper 600 --tests $<TARGET_FILE:client_live_test> --zookeeper)

if(sanitizer STREQUAL "thread")  # ThreadSanitizer does not support threads after a fork.
  set_property(TEST process_client PROPERTY ENVIRONMENT "GTEST_FILTER=-Live.AForkedChild*")
endif()
foreach(label IN LISTS ${sanitizer}_tests)
  if(NOT TEST process_${label})
    message(FATAL_ERROR "${sanitizer}_tests names ${label}, which is no test")
  endif()
endforeach()
if(sanitizer)
  return()
endif()

# The next version, as far as a rolling upgrade goes: this one, which knows one more feature level (R-121).
if(TARGET quorate)
  add_executable(quorate_next $<TARGET_OBJECTS:quorate_main> next/feature_level.cpp)
  target_link_libraries(quorate_next PRIVATE quorate_cli)
  quorate_process_test(upgrade upgrade 300 --next $<TARGET_FILE:quorate_next> ${loops})
endif()

# For ./check: the same binary with a server that votes for more than one candidate when it was restarted in between, and with a
# founder that forgets then what it promised. A founding meets only the latter, and a log only the former.
if(TARGET quorate)
  quorate_canary(durable_vote_not_stored founding_restart_forgets)
  quorate_process_test(simulate simulate 300 --canary $<TARGET_FILE:quorate_canary>)
endif()

# The quick tier (./check) runs these. They need kazoo and a C compiler, but neither a JVM nor ZooKeeper's C library.
set(quick lab commands everyday history golden golden_cluster deviations landings backups leader_dies members reconfig startup up simulate upgrade
  getting_started languages_python)
foreach(label IN LISTS quick)
  set_property(TEST process_${label} APPEND PROPERTY LABELS quick)
endforeach()

# These keep ZooKeeper, a compiler or several clusters busy for minutes, and most of them repeat a test of the strict tier in another setting.
# ./check --long differential runs them.
set(long everyday_zookeeper wrappers_zookeeper large_directories_zookeeper ensemble_auth_zookeeper history_zookeeper
  commands_zookeeper differential_loops differential_cluster certificate_rules live_layouts scaling examples connecting
  large_directories client_zookeeper)
foreach(label IN LISTS long)
  set_property(TEST process_${label} APPEND PROPERTY LABELS long)
endforeach()

# They load the machine themselves, and their deadlines mean one that does nothing else.
foreach(label IN ITEMS bench cluster kill overload)
  if(TEST process_${label})
    set_property(TEST process_${label} APPEND PROPERTY LABELS alone)
    set_property(TEST process_${label} PROPERTY RUN_SERIAL ON)
  endif()
endforeach()
