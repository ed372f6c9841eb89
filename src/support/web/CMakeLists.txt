quorate_module(web USES base net)

quorate_component(web_site COLD)
include(${PROJECT_SOURCE_DIR}/cmake/console.cmake)
target_link_libraries(quorate_web PUBLIC quorate_assets)

quorate_tests()
