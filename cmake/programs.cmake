# The quorate binary, and the two parts of it that ./run starts with.

# Ninja deletes the output of an interrupted step that has a dependency file, which would remove the stand-in of ./run.
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)

# quorate_program(TARGET PATH component...): links the program PATH of the build tree.
function(quorate_program target path)
  quorate_objects(objects ${ARGN})
  add_executable(${target} EXCLUDE_FROM_ALL ${objects})
  target_link_libraries(${target} PRIVATE quorate_assets quorate_flags)
  cmake_path(GET path PARENT_PATH folder)
  cmake_path(GET path FILENAME name)
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/${folder}
    CXX_LINKER_LAUNCHER "bash;${PROJECT_SOURCE_DIR}/cmake/link.sh")
endfunction()

foreach(entry main service_main lab_main)
  add_library(quorate_${entry} OBJECT EXCLUDE_FROM_ALL src/programs/cli/entry_points/${entry}.cpp)
  quorate_use_prelude(quorate_${entry} "" cold)
  set_property(TARGET quorate_${entry} PROPERTY QUORATE_COLD ON)
endforeach()

quorate_program(quorate quorate ${quorate_components} main)
quorate_program(quorate_service_alone service/quorate ${service_components} service_main)
quorate_program(quorate_lab_alone lab/quorate ${lab_components} lab_main)
set_property(TARGET quorate PROPERTY EXCLUDE_FROM_ALL OFF)
if(QUORATE_PORTABLE)
  quorate_make_portable(quorate)
endif()
# The shared libgcc of older systems lacks the arithmetic of 16-bit floats, which the C++ library uses. So the arithmetic comes
# from the archive, and only the unwinder from the system.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_link_libraries(quorate PRIVATE $<$<BOOL:${QUORATE_PORTABLE}>:-l:libstdc++.a> -lgcc)
endif()

# The exhaustive search of the Raft core (docs/internals/raft.md).
add_executable(explore EXCLUDE_FROM_ALL src/simulation/sim/search/main.cpp)
target_link_libraries(explore PRIVATE quorate_sim)
