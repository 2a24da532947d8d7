# etcd-rescue: see README.md for what it is, rescue/README.md for the libraries.
cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release or Debug")
set(CMAKE_CXX_FLAGS_RELEASE -O2 CACHE STRING "compiler flags of a release build")
project(etcd-rescue VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

option(RESCUE_STATIC "a static binary, for data directories and backups only" OFF)
option(RESCUE_TESTS "unit tests and fuzz targets, under sanitizers (clang++; needs Catch2 v3)" OFF)
option(CMAKE_UNITY_BUILD "compile each library as one file, which takes a third of the time" ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

include(rescue/dependencies.cmake)

add_compile_options(-Wall -Wextra -Wconversion -Wshadow)
add_compile_definitions(_FILE_OFFSET_BITS=64)
if(RESCUE_TESTS)
  enable_testing()
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  # Edge counters guide the fuzz targets. Tracing comparisons as well slows every unit test down, so
  # only the preset "fuzz" does that.
  add_compile_options(-fsanitize-coverage=inline-8bit-counters,pc-table)
  add_link_options(-fsanitize=address,undefined)
else()
  # On arm64 without BTI: GCC 14's unwinder jumps to where clang puts no landing mark.
  add_compile_options(-fstack-protector-strong -fstack-clash-protection -ftrivial-auto-var-init=zero
                      $<IF:$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},aarch64>,-mbranch-protection=pac-ret,-fcf-protection>)
  add_compile_definitions(_FORTIFY_SOURCE=3 _GLIBCXX_ASSERTIONS)
  add_link_options($<$<NOT:$<BOOL:${RESCUE_STATIC}>>:-pie> -Wl,-z,relro,-z,now,-z,noexecstack)
endif()

if(RESCUE_STATIC)
  add_compile_definitions(RESCUE_STATIC)
  add_compile_options(-ffunction-sections -fdata-sections)
  add_link_options(-static-pie -Wl,--gc-sections,--icf=all,-O2,-z,pack-relative-relocs,-s)
endif()

# share_headers(TARGET FIRST header...): headers that all such targets use are parsed once, for the first one: a third of
# the time that compiling takes. To build without: -D CMAKE_DISABLE_PRECOMPILE_HEADERS=ON.
function(share_headers target first)
  if(target STREQUAL first)
    target_precompile_headers(${target} PRIVATE ${ARGN})
  else()
    target_precompile_headers(${target} REUSE_FROM ${first})
  endif()
endfunction()

# Optimizing a library for speed takes twice as long as compiling it, and four times as long under sanitizers. That pays
# only for the libraries that loop over every page, key or WAL entry. The presets give all others a lower level.
set(RESCUE_COLD_OPTIMIZATION "" CACHE STRING "optimization flag for the libraries whose speed does not matter")
set(hot_libraries base edit bolt raftlog mvcc inspect backup)
if(NOT RESCUE_TESTS)
  list(APPEND hot_libraries plan kubernetes undelete)
endif()

# rescue_library(NAME DEPENDS library... [TEST_DEPENDS library...]): everything in this folder is one static library, lib_NAME.
# Files named *_test.cc are its unit tests. They may also use tests/support and the libraries after TEST_DEPENDS.
function(rescue_library name)
  cmake_parse_arguments(LIB "" "" "DEPENDS;TEST_DEPENDS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS *.cc)
  set(tests ${sources})
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  add_library(lib_${name} STATIC ${sources})
  target_include_directories(lib_${name} PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(lib_${name} PUBLIC ${LIB_DEPENDS})
  # A precompiled header only fits code with the same optimization level.
  set(first lib_base)
  if(RESCUE_COLD_OPTIMIZATION AND NOT name IN_LIST hot_libraries)
    target_compile_options(lib_${name} PRIVATE ${RESCUE_COLD_OPTIMIZATION})
    set(first lib_host)
  elseif(RESCUE_COLD_OPTIMIZATION)
    # Of a template that several objects instantiate, the linker takes the first copy. That should be an optimized one.
    target_link_options(lib_${name} INTERFACE "LINKER:--whole-archive,$<TARGET_FILE:lib_${name}>,--no-whole-archive")
  endif()
  share_headers(lib_${name} ${first} <rescue/base/json.h> <filesystem> <fstream> <mutex>)
  if(RESCUE_TESTS AND tests)
    add_executable(test_${name} ${tests} $<TARGET_OBJECTS:test_main>)
    target_link_libraries(test_${name} PRIVATE lib_${name} ${LIB_TEST_DEPENDS} test_support Catch2::Catch2)
    share_headers(test_${name} test_base <rescue/base/json.h> <filesystem> <fstream> <catch2/catch_all.hpp>)
    # Optimizing the tests themselves takes longer than it saves.
    target_compile_options(test_${name} PRIVATE -O0 -fno-sanitize-coverage=inline-8bit-counters,pc-table)
    # One process for each file: starting one under AddressSanitizer takes longer than most cases do.
    foreach(test IN LISTS tests)
      # A file without test cases only helps the others.
      file(STRINGS ${test} cases REGEX "^(  REGISTER_|[A-Z_]*)TEST_CASE" LIMIT_COUNT 1)
      if(cases)
        get_filename_component(file ${test} NAME_WE)
        add_test(NAME ${name}/${file} COMMAND test_${name} --filenames-as-tags "[#${file}]")
        set_tests_properties(${name}/${file} PROPERTIES LABELS unit TIMEOUT 1500 SKIP_RETURN_CODE 77)
      endif()
    endforeach()
  endif()
endfunction()

add_subdirectory(rescue)
add_subdirectory(tui)
add_subdirectory(tests)
