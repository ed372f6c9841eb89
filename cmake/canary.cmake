# The binary with mutants of test/mutants built in, each in files of its own: their broken sources, in front of the libraries
# that have the sound ones. A campaign of the simulator that passes has to show that it would not have passed with this one
# (I-504).

function(quorate_canary)
  set(folder ${CMAKE_BINARY_DIR}/canary)
  list(TRANSFORM ARGN PREPEND ${CMAKE_SOURCE_DIR}/test/mutants/ OUTPUT_VARIABLE patches)
  list(TRANSFORM patches APPEND .patch)
  foreach(patch ${patches})
    file(STRINGS ${patch} lines REGEX "^\\+\\+\\+ b/.*\\.cpp")
    list(APPEND files ${lines})
  endforeach()
  list(TRANSFORM files REPLACE "^\\+\\+\\+ b/([^ \t]+).*" "\\1")
  set(broken ${files})
  list(TRANSFORM broken PREPEND ${folder}/)
  list(TRANSFORM files PREPEND ${CMAKE_SOURCE_DIR}/)
  add_custom_command(OUTPUT ${broken}
    COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/tools/mutants.py --write ${folder} ${ARGN}
    COMMAND ${CMAKE_COMMAND} -E touch ${broken}
    DEPENDS ${patches} ${files} ${CMAKE_SOURCE_DIR}/tools/mutants.py)
  add_executable(quorate_canary $<TARGET_OBJECTS:quorate_main> ${broken})
  target_link_libraries(quorate_canary PRIVATE quorate_cli)
  set_target_properties(quorate_canary PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endfunction()
