# What `cmake --install` installs (docs/install.md). It needs only the target quorate to be built.

include(GNUInstallDirs)

install(TARGETS quorate RUNTIME)
install(FILES README.md packaging/zoo.cfg TYPE DOC)
install(FILES packaging/debian/copyright TYPE DOC)  # With the notices of the libraries that the web pages contain.
install(DIRECTORY docs TYPE DOC)
install(FILES packaging/monitoring/alerts.yml packaging/monitoring/grafana-dashboard.json
  DESTINATION ${CMAKE_INSTALL_DATADIR}/quorate/monitoring)
# systemd looks in lib/, whatever the platform calls its library directory.
install(FILES packaging/quorate.sysusers DESTINATION lib/sysusers.d RENAME quorate.conf)

configure_file(packaging/install_generated.cmake.in install_generated.cmake @ONLY)
install(SCRIPT ${CMAKE_BINARY_DIR}/install_generated.cmake)
