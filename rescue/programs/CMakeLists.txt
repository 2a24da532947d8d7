add_subdirectory(toolbox)
