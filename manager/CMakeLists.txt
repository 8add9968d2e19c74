add_subdirectory(core)
add_subdirectory(storage)
add_subdirectory(service)
