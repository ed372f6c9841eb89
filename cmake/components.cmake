# The functions with which src/GROUP/MODULE/CMakeLists.txt declares a module and its components.

set(QUORATE_TOGETHER 100 CACHE STRING "The largest number of files in a unity batch; 1 turns unity builds off")

# quorate_module(NAME [PURE] [UNFUZZED] [USES module...] [TESTS_USE module...])
#
# Declares the static library quorate_NAME, which holds the module's components for its tests.
#   PURE       The module has no I/O, clock or thread, and is built without exceptions.
#   UNFUZZED   No fuzz target is guided by its code, so the fuzzing tree does not count its coverage.
#   USES       The modules whose headers it may include. tools/tidy.py reads this list and enforces it.
#   TESTS_USE  Further modules, for its tests only.
macro(quorate_module name)
  set(module ${name})
  file(RELATIVE_PATH module_folder ${PROJECT_SOURCE_DIR}/src ${CMAKE_CURRENT_SOURCE_DIR})
  cmake_parse_arguments(module "PURE;UNFUZZED" "" "USES;TESTS_USE" ${ARGN})
  list(TRANSFORM module_USES PREPEND quorate_)
  list(TRANSFORM module_TESTS_USE PREPEND quorate_)
  add_library(quorate_${module} STATIC EXCLUDE_FROM_ALL)
  target_link_libraries(quorate_${module} PUBLIC ${module_USES} quorate_flags)

  # Components take their files out of module_sources, and test batches out of module_tests.
  file(GLOB_RECURSE module_files RELATIVE ${PROJECT_SOURCE_DIR}/src CONFIGURE_DEPENDS *.cpp)
  set(module_sources ${module_files})
  list(FILTER module_sources EXCLUDE REGEX "(_test|_fuzz|_bench|[/_]main)[.]cpp$|/testing/")
  set(module_tests ${module_files})
  list(FILTER module_tests INCLUDE REGEX "_test[.]cpp$")
endmacro()

# quorate_component(NAME [COLD] [BUSY] [PRELUDE layer] [FILES path...])
#
# Declares the object library quorate_NAME, whose files are compiled as one unity batch.
#   FILES    Files and folders of the module. A file belongs to the first component that names it or its folder.
#            Without FILES, the component takes all that remain.
#   COLD     It is on no hot path, so the release build optimizes it less.
#   BUSY     The tests spend their time in it, so the sanitizer trees optimize it, as they do the PURE modules.
#   PRELUDE  The precompiled headers that it begins with, if not the standard ones (prelude.cmake).
function(quorate_component name)
  cmake_parse_arguments(arg "COLD;BUSY" "PRELUDE" "FILES" ${ARGN})
  quorate_take(files module_sources ${arg_FILES})
  list(REMOVE_ITEM module_files ${files})
  set(module_files ${module_files} PARENT_SCOPE)
  set(module_sources ${module_sources} PARENT_SCOPE)
  quorate_batch(sources ${name} "" ${files})
  add_library(quorate_${name} OBJECT EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(quorate_${name} PRIVATE quorate_flags)
  if(NOT files MATCHES "/testing/")  # Test helpers stay out of the module's library, because they do not link by themselves.
    target_sources(quorate_${module} PRIVATE $<TARGET_OBJECTS:quorate_${name}>)
  endif()
  set_property(TARGET quorate_${name} PROPERTY QUORATE_COLD ${arg_COLD})
  if(NOT PROJECT_IS_TOP_LEVEL)  # The other project chooses the flags.
    return()
  endif()

  if(module_UNFUZZED)  # The options of a source come last on the command line.
    set_source_files_properties(${sources} PROPERTIES COMPILE_FLAGS "${QUORATE_NO_COVERAGE}")
  endif()
  set(traits "")
  if(module_PURE)
    list(APPEND traits pure)
  elseif(arg_BUSY AND QUORATE_SANITIZE)
    list(APPEND traits busy)
  endif()
  if(arg_COLD AND NOT "busy" IN_LIST traits)
    list(APPEND traits cold)
  endif()
  quorate_use_prelude(quorate_${name} "${arg_PRELUDE}" ${traits})
endfunction()

# quorate_objects(RESULT component...): the object files of these components.
# The linker keeps the first copy of each inline function and template, so the less optimized components come last.
function(quorate_objects result)
  set(hot "")
  set(cold "")
  list(REMOVE_DUPLICATES ARGN)
  foreach(component IN LISTS ARGN)
    get_target_property(is_cold quorate_${component} QUORATE_COLD)
    if(is_cold)
      list(APPEND cold $<TARGET_OBJECTS:quorate_${component}>)
    else()
      list(APPEND hot $<TARGET_OBJECTS:quorate_${component}>)
    endif()
  endforeach()
  set(${result} ${hot} ${cold} PARENT_SCOPE)
endfunction()

# quorate_take(RESULT POOL [path...]): moves files from the list POOL to RESULT. It takes the named files and those in the
# named folders, or all if there is no path. The paths start at the module, and the lists hold paths that start at src/.
function(quorate_take result pool)
  set(taken "")
  if(NOT ARGN)
    set(taken ${${pool}})
  endif()
  foreach(name IN LISTS ARGN)
    cmake_path(SET path NORMALIZE ${module_folder}/${name})
    set(found ${${pool}})
    list(FILTER found INCLUDE REGEX "^${path}/")
    if(name MATCHES "[.]cpp$" AND EXISTS ${PROJECT_SOURCE_DIR}/src/${path})
      set(found ${path})
    elseif(NOT found)
      message(FATAL_ERROR "src/${path} does not exist, or earlier lines have taken all of its files")
    endif()
    list(APPEND taken ${found})
  endforeach()
  list(SORT taken)
  list(REMOVE_ITEM ${pool} ${taken})
  set(${pool} "${${pool}}" PARENT_SCOPE)
  set(${result} "${taken}" PARENT_SCOPE)
endfunction()

# quorate_batch(RESULT NAME PREFIX file...): the sources that compile these files, which is usually one generated file that
# includes them all. CMake's own unity files name the checkout's path, so two checkouts could not share the compiler cache.
function(quorate_batch result name prefix)
  set(files ${ARGN})
  set(sources "")
  while(files)
    list(SUBLIST files 0 ${QUORATE_TOGETHER} part)
    list(REMOVE_ITEM files ${part})
    if(QUORATE_TOGETHER GREATER 1)
      list(LENGTH sources number)
      list(TRANSFORM part REPLACE ".+" "#include \"${prefix}\\0\"\n")
      string(JOIN "" text ${part})
      set(source ${CMAKE_CURRENT_BINARY_DIR}/unity/${name}_${number}.cpp)
      file(CONFIGURE OUTPUT ${source} CONTENT "${text}" @ONLY)
    else()
      set(source ${PROJECT_SOURCE_DIR}/src/${part})
    endif()
    list(APPEND sources ${source})
  endwhile()
  set(${result} "${sources}" PARENT_SCOPE)
endfunction()
