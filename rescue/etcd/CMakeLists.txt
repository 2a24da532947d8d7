add_subdirectory(mvcc)
add_subdirectory(inspect)
add_subdirectory(plan)
