# Installs the client library for find_package(baton CONFIG), as the target baton::client.
#
# All of Baton's code goes into one static library, so that the internal targets are not exported. Programs
# still link Protobuf, OpenSSL and threads. The headers include each other by their path from the repository root, so
# that layout is kept under <prefix>/include/baton.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

add_library(baton_client_installed STATIC
  $<TARGET_OBJECTS:baton_client> $<TARGET_OBJECTS:baton_net> $<TARGET_OBJECTS:baton_proto> $<TARGET_OBJECTS:baton_base>)
set_target_properties(baton_client_installed PROPERTIES OUTPUT_NAME baton-client EXPORT_NAME client LINKER_LANGUAGE CXX)
target_compile_features(baton_client_installed INTERFACE cxx_std_20)
target_include_directories(baton_client_installed INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/baton>)
# No installed header includes OpenSSL's, so a program must build without its development package.
set(openssl -l:libssl.so.3 -l:libcrypto.so.3)
target_link_libraries(baton_client_installed INTERFACE protobuf::libprotobuf ${openssl} Threads::Threads)
# `-lbaton -lprotobuf` must stay enough for a link line, so libbaton.a is a linker script that names the rest.
list(JOIN openssl " " openssl)
file(CONFIGURE OUTPUT script/libbaton.a CONTENT "INPUT(libbaton-client.a ${openssl})\n")
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/script/libbaton.a" DESTINATION "${CMAKE_INSTALL_LIBDIR}" COMPONENT client)

set(package "${CMAKE_INSTALL_LIBDIR}/cmake/baton")
set(include "${CMAKE_INSTALL_INCLUDEDIR}/baton")
install(TARGETS baton_client_installed EXPORT baton ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}" COMPONENT client)
install(EXPORT baton NAMESPACE baton:: DESTINATION "${package}" FILE baton-targets.cmake COMPONENT client)
install(FILES baton.h DESTINATION "${include}" COMPONENT client)
install(FILES admin.h admin_values.h client.h consumer.h events.h metrics.h producer.h schedules.h task_state.h topics.h
  DESTINATION "${include}/client" COMPONENT client)
foreach(header agent_values application_values check error_cause ids ledger_enums limits list_values log_values protocol_enums queue_settings schedule_values status status_macros task_options task_signal task_state time workflow_values)
  install(FILES "${PROJECT_SOURCE_DIR}/common/base/${header}.h" DESTINATION "${include}/common/base" COMPONENT client)
endforeach()

configure_package_config_file(baton-config.cmake.in "${CMAKE_CURRENT_BINARY_DIR}/baton-config.cmake"
  INSTALL_DESTINATION "${package}")
# Every version is compatible with all earlier ones. A version that breaks compatibility must change this.
write_basic_package_version_file("${CMAKE_CURRENT_BINARY_DIR}/baton-config-version.cmake"
  VERSION "${PROJECT_VERSION}" COMPATIBILITY AnyNewerVersion)
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/baton-config.cmake" "${CMAKE_CURRENT_BINARY_DIR}/baton-config-version.cmake"
  DESTINATION "${package}" COMPONENT client)
