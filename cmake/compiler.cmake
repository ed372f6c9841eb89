# Emscripten brings its own Clang, and builds only the lab.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22 AND NOT EMSCRIPTEN))
  message(FATAL_ERROR "Quorate needs GCC 16 or Clang 22, or newer; found ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
endif()

# Every compiler runs through this script, which keeps the build within the machine's memory.
set(QUORATE_LAUNCHER bash ${CMAKE_CURRENT_LIST_DIR}/compile.sh ${PROJECT_BINARY_DIR})

# Members on different processors must compute the same state, and a seed must give the same run. So char is signed and
# floating-point operations are not fused, as on x86-64. This also holds when another project builds the libraries.
set(QUORATE_PROCESSOR_FLAGS "")
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set(QUORATE_PROCESSOR_FLAGS -fsigned-char -ffp-contract=off)
endif()
