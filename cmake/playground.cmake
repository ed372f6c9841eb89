# The lab as WebAssembly, for the static playground. packaging/build-playground configures this with Emscripten.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

# The headers of fmt and nlohmann/json are the host's. They are linked one by one, because the host's C library stands next to them.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/include)
foreach(header fmt/format.h nlohmann/json.hpp)
  cmake_path(GET header PARENT_PATH library)
  find_path(${library}_headers ${header} PATHS /usr/local/include /usr/include NO_CMAKE_FIND_ROOT_PATH)
  if(NOT ${library}_headers)
    message(FATAL_ERROR "${header} is missing. Install libfmt-dev and nlohmann-json3-dev, as ./run does.")
  endif()
  file(CREATE_LINK ${${library}_headers}/${library} ${CMAKE_BINARY_DIR}/include/${library} SYMBOLIC)
endforeach()

set(source_list ${CMAKE_SOURCE_DIR}/packaging/playground/sources.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source_list})
file(STRINGS ${source_list} wanted REGEX "^[^#!]")
file(STRINGS ${source_list} unwanted REGEX "^!")
list(TRANSFORM unwanted REPLACE "^!" "")
list(JOIN wanted "|" wanted)
list(JOIN unwanted "|" unwanted)
file(GLOB_RECURSE sources RELATIVE ${CMAKE_SOURCE_DIR} CONFIGURE_DEPENDS src/*.cpp packaging/playground/*.cpp)
list(FILTER sources INCLUDE REGEX "^(${wanted})$")
list(FILTER sources EXCLUDE REGEX "^(${unwanted})$")
include(cmake/compiler.cmake)
set(CMAKE_CXX_COMPILER_LAUNCHER ${QUORATE_LAUNCHER})
include(cmake/lab.cmake)
add_executable(quorate_lab ${sources} ${lab_built_in})

list(FILTER sources EXCLUDE REGEX "/testing/")
foreach(source ${sources})
  if(source MATCHES "/(raft|lab|play)")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${CMAKE_MATCH_1})
  endif()
endforeach()
set_target_properties(quorate_lab PROPERTIES OUTPUT_NAME lab UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
target_include_directories(quorate_lab PRIVATE src)
target_include_directories(quorate_lab SYSTEM PRIVATE ${CMAKE_BINARY_DIR}/include)
# This clang rejects the compile-time format checks of fmt 9. The native build makes them.
target_compile_definitions(quorate_lab PRIVATE FMT_HEADER_ONLY FMT_CONSTEVAL=)
target_compile_options(quorate_lab PRIVATE -Os -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
# Above -O1 the linker runs wasm-opt, with flags that the Binaryen of conda-forge's Emscripten 4.0.9 does not know.
target_link_options(quorate_lab PRIVATE -O1 -sASSERTIONS=0 --no-entry -sEXPORT_ES6 -sENVIRONMENT=worker -sFILESYSTEM=0 -sALLOW_MEMORY_GROWTH -sSTACK_SIZE=1MB
  -sDYNAMIC_EXECUTION=0 -sEXPORTED_FUNCTIONS=_quorate_call,_quorate_answer,_free -sEXPORTED_RUNTIME_METHODS=stringToNewUTF8,UTF8ToString)
