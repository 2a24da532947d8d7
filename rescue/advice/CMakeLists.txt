add_subdirectory(node)
add_subdirectory(causes)
add_subdirectory(procedures)
