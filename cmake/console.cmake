# The target quorate_assets: the web console, the playground (console/) and the course, bundled and embedded as src/support/web/assets.hpp describes.

option(QUORATE_CONSOLE "Embed the web console and the playground, which needs Node.js 26 and npm" ON)

set(folder ${CMAKE_BINARY_DIR}/console)
if(QUORATE_CONSOLE)
  find_program(NODE NAMES node nodejs)
  find_program(NPM npm)
  if(NOT NODE OR NOT NPM)
    message(FATAL_ERROR "The web console needs Node.js 26 or newer and npm. Install them, or configure with -DQUORATE_CONSOLE=OFF.")
  endif()
  execute_process(COMMAND ${NODE} --print process.versions.node
    OUTPUT_VARIABLE node_version OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  if(node_version VERSION_LESS 26)
    message(FATAL_ERROR "The web console needs Node.js 26 or newer, but ${NODE} is ${node_version}. Put a newer one on PATH and "
                        "configure with -UNODE -UNPM, or configure with -DQUORATE_CONSOLE=OFF.")
  endif()
  set(source ${CMAKE_SOURCE_DIR}/console)
  set(manifests ${source}/package.json ${source}/package-lock.json ${source}/.npmrc)
  # The packages go into the build tree, so that the sources may be read-only.
  add_custom_command(OUTPUT ${folder}/installed
    COMMAND ${CMAKE_COMMAND} -E make_directory ${folder}
    COMMAND ${CMAKE_COMMAND} -E copy ${manifests} ${folder}
    COMMAND ${CMAKE_COMMAND} -E chdir ${folder} ${NPM} ci --omit=dev --ignore-scripts --prefer-offline --loglevel=error
    COMMAND ${CMAKE_COMMAND} -E touch ${folder}/installed
    DEPENDS ${manifests} COMMENT "Installing the console's npm packages")
  file(GLOB_RECURSE pages CONFIGURE_DEPENDS ${source}/src/* ${CMAKE_SOURCE_DIR}/docs/course/* ${CMAKE_SOURCE_DIR}/docs/lab/*)
  add_custom_command(OUTPUT ${folder}/assets.cpp
    COMMAND ${NODE} ${source}/build.js ${folder}/assets.cpp ${folder}
    DEPENDS ${folder}/installed ${source}/build.js ${source}/bundle.js ${source}/course.js ${source}/tsconfig.json ${pages}
    COMMENT "Bundling the console")
  add_library(quorate_assets STATIC ${folder}/assets.cpp)
else()
  file(CONFIGURE OUTPUT ${folder}/no_assets.cpp CONTENT
    "#include \"support/web/assets.hpp\"\nstd::span<const quorate::web::Asset> quorate::web::assets() { return {}; }\n")
  add_library(quorate_assets STATIC ${folder}/no_assets.cpp)
endif()
target_include_directories(quorate_assets PUBLIC ${CMAKE_SOURCE_DIR}/src)
