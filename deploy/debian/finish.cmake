# Applies Debian policy: compresses manual pages and the changelog, and strips static libraries.
set(root "${CPACK_TEMPORARY_DIRECTORY}")
set(documents "${root}/usr/share/doc/baton")
file(COPY "${CMAKE_CURRENT_LIST_DIR}/copyright" DESTINATION "${documents}")
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(WRITE "${documents}/changelog" "baton (${CPACK_DEBIAN_PACKAGE_VERSION}) unstable; urgency=medium

  * CHANGELOG.md in this folder tells what is new.

 -- ${CPACK_PACKAGE_CONTACT}  ${date}
")
file(GLOB texts "${root}/usr/share/man/man*/*" "${documents}/changelog")
execute_process(COMMAND gzip -9nf ${texts} COMMAND_ERROR_IS_FATAL ANY)
file(GLOB_RECURSE archives "${root}/usr/lib/libbaton-*.a")  # libbaton.a is a linker script.
execute_process(COMMAND strip --strip-debug ${archives} COMMAND_ERROR_IS_FATAL ANY)
