add_subdirectory(base)
add_subdirectory(host)
add_subdirectory(edit)
