# Older compilers lack std::expected.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 12) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19))
  message(FATAL_ERROR "Quorate needs GCC 12 or Clang 19, or newer; found ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
endif()

# Every compiler runs through this script, which keeps the build within the machine's memory.
set(QUORATE_LAUNCHER bash ${CMAKE_CURRENT_LIST_DIR}/compile.sh ${PROJECT_BINARY_DIR})
