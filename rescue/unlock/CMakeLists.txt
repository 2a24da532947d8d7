add_subdirectory(secret)
add_subdirectory(disk)
