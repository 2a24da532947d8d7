# support/: what several libraries' unit tests share. Temporary folders, fixtures, file systems that forget or fail.
file(GLOB sources CONFIGURE_DEPENDS support/*.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
add_library(test_support STATIC EXCLUDE_FROM_ALL ${sources})
target_link_libraries(test_support PUBLIC lib_base)
target_compile_definitions(test_support PRIVATE RESCUE_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")
share_headers(test_support hot)

if(RESCUE_TESTS OR RESCUE_MODEL_CHECKS)
  add_library(test_main OBJECT EXCLUDE_FROM_ALL support/main.cc)
  target_link_libraries(test_main PRIVATE Catch2::Catch2)
endif()

if(RESCUE_SANITIZE)
  # Every fuzz/NAME_fuzzer.cc is a fuzz target; suites/fuzz/README.md.
  file(GLOB fuzzers CONFIGURE_DEPENDS suites/fuzz/*_fuzzer.cc)
  add_custom_target(fuzzers)
  foreach(source IN LISTS fuzzers)
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} EXCLUDE_FROM_ALL ${source})
    add_dependencies(fuzzers ${name})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${name} PRIVATE lib_rpc lib_rejoin lib_undelete test_support)
    target_compile_options(${name} PRIVATE -fPIC ${RESCUE_COLD_OPTIMIZATION})  # as the headers of a library were compiled
    share_headers(${name} ${cold_level})
  endforeach()
endif()

add_subdirectory(checks/decisions)

# What the tiers and bench/ run beside the program itself.
add_executable(die-everywhere suites/peers/crash/die_everywhere.cc)
target_link_libraries(die-everywhere PRIVATE lib_local test_support)
add_executable(reshape-backend suites/peers/reshape_backend.cc)
target_link_libraries(reshape-backend PRIVATE lib_bolt)
add_executable(check-speed bench/check_speed.cc)
target_link_libraries(check-speed PRIVATE lib_bolt)
foreach(tool IN ITEMS die-everywhere reshape-backend check-speed)
  set_target_properties(${tool} PROPERTIES EXCLUDE_FROM_ALL ON)
  target_compile_options(${tool} PRIVATE -fPIC)  # as the headers of a library were compiled
  share_headers(${tool} hot)
endforeach()
