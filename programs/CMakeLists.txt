# The three programs: only wiring and verbs.
add_subdirectory(node)
add_subdirectory(center)
add_subdirectory(manager)
add_subdirectory(baton)
