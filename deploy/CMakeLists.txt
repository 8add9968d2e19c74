# Installs systemd units, default flags, docs and examples. Their paths depend on the prefix, which is
# known only at install time.
configure_file(install.cmake.in install.cmake @ONLY)
install(SCRIPT "${CMAKE_CURRENT_BINARY_DIR}/install.cmake" COMPONENT service)
install(PROGRAMS "${PROJECT_SOURCE_DIR}/scripts/lib/main_job.py" DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples"
  COMPONENT service)
# The modules that main_job.py imports.
foreach(module harness/__init__ harness/background harness/cluster harness/daemon harness/group harness/network harness/paths
    harness/ports harness/processes harness/rest harness/security harness/shards harness/topics harness/waiting harness/watched
    rig/disk rig/netns)
  cmake_path(GET module PARENT_PATH folder)
  install(FILES "${PROJECT_SOURCE_DIR}/tests/${module}.py" DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples/tests/${folder}"
    COMPONENT service)
endforeach()
install(FILES "${PROJECT_SOURCE_DIR}/client/example/count_letters.cc" "${PROJECT_SOURCE_DIR}/client/example/CMakeLists.txt"
  DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples/client" COMPONENT client)
install(DIRECTORY "${PROJECT_SOURCE_DIR}/docs" DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT service
  PATTERN __pycache__ EXCLUDE)
# The README, and the files outside docs and deploy that links lead to.
foreach(file README.md CHANGELOG.md ARCHITECTURE.md CONTRIBUTING.md center/README.md center/core/README.md client/README.md
    manager/README.md gateway/http/openapi.json scripts/releases.txt tests/integration/topics/ratings_test.py
    packages/python/README.md packages/js/README.md)
  cmake_path(GET file PARENT_PATH folder)
  install(FILES "${PROJECT_SOURCE_DIR}/${file}" DESTINATION "${CMAKE_INSTALL_DOCDIR}/${folder}" COMPONENT service)
endforeach()
install(DIRECTORY "${PROJECT_SOURCE_DIR}/examples/shop" DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples" COMPONENT service
  REGEX "/shop/(data|node_modules|\\.gitignore)$" EXCLUDE PATTERN __pycache__ EXCLUDE
  REGEX "/(run|load)\\.py$" PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(DIRECTORY ./ DESTINATION "${CMAKE_INSTALL_DOCDIR}/deploy" COMPONENT service  # The docs link to these.
  REGEX "/(debian|systemd|CMakeLists.txt|install.cmake.in)$" EXCLUDE
  PATTERN "*.sh" PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(DIRECTORY prometheus grafana DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples" COMPONENT service)
install(FILES haproxy.cfg haproxy-tls.cfg DESTINATION "${CMAKE_INSTALL_DOCDIR}/examples" COMPONENT service)
