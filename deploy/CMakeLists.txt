# Installs systemd units, default flags, docs and examples. Their paths depend on the prefix, which is
# known only at install time.
configure_file(install.cmake.in install.cmake @ONLY)
install(SCRIPT "${CMAKE_CURRENT_BINARY_DIR}/install.cmake" COMPONENT service)
install(PROGRAMS "${PROJECT_SOURCE_DIR}/scripts/lib/main_job.py" DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples"
  COMPONENT service)
install(FILES "${PROJECT_SOURCE_DIR}/client/example/count_letters.cc" "${PROJECT_SOURCE_DIR}/client/example/CMakeLists.txt"
  DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples/client" COMPONENT client)
install(DIRECTORY "${PROJECT_SOURCE_DIR}/docs" DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT service
  PATTERN __pycache__ EXCLUDE)
install(FILES "${PROJECT_SOURCE_DIR}/README.md" "${PROJECT_SOURCE_DIR}/CHANGELOG.md" DESTINATION "${CMAKE_INSTALL_DOCDIR}"
  COMPONENT service)
install(DIRECTORY ./ DESTINATION "${CMAKE_INSTALL_DOCDIR}/deploy" COMPONENT service  # The docs link to these.
  REGEX "/(debian|systemd|CMakeLists.txt|install.cmake.in)$" EXCLUDE)
install(DIRECTORY prometheus grafana DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples" COMPONENT service)
install(FILES haproxy.cfg haproxy-tls.cfg DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples" COMPONENT service)
