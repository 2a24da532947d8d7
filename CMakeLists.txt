# etcd-rescue: see README.md for what it is, rescue/README.md for the libraries.
cmake_minimum_required(VERSION 3.25)
project(etcd-rescue VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

option(RESCUE_STATIC "one file that needs no libraries, for data directories and backups only" OFF)
option(RESCUE_TESTS "unit tests and fuzz targets, under sanitizers (clang++; needs Catch2 v3)" OFF)

add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Werror)
add_compile_definitions(_FILE_OFFSET_BITS=64)
if(RESCUE_TESTS)
  add_compile_options(-fsanitize=address,undefined,fuzzer-no-link -fno-sanitize-recover=undefined
                      -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
else()
  # On arm64 without BTI: GCC 14's unwinder jumps to where clang puts no landing mark.
  add_compile_options(-fstack-protector-strong -fstack-clash-protection -ftrivial-auto-var-init=zero
                      $<IF:$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},aarch64>,-mbranch-protection=pac-ret,-fcf-protection>)
  add_compile_definitions(_FORTIFY_SOURCE=3 _GLIBCXX_ASSERTIONS)
  add_link_options($<$<NOT:$<BOOL:${RESCUE_STATIC}>>:-pie> -Wl,-z,relro,-z,now,-z,noexecstack)
endif()

if(RESCUE_STATIC)
  set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
  add_compile_definitions(RESCUE_STATIC)
  add_compile_options(-ffunction-sections -fdata-sections)
  add_link_options(-static-pie -Wl,--gc-sections,--icf=all,-O2,-z,pack-relative-relocs,-s)
endif()

find_package(PkgConfig REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(CLI11 REQUIRED)
find_package(ZLIB REQUIRED)
pkg_check_modules(ncursesw REQUIRED IMPORTED_TARGET ncursesw)
# It asks for macros of an older standard than the one that C++ has anyway.
set_target_properties(PkgConfig::ncursesw PROPERTIES INTERFACE_COMPILE_OPTIONS "")
pkg_check_modules(blkid REQUIRED IMPORTED_TARGET blkid)
if(RESCUE_STATIC)
  # What Debian's own static libcrypto is made with.
  set_property(TARGET OpenSSL::Crypto APPEND PROPERTY INTERFACE_LINK_LIBRARIES ZLIB::ZLIB zstd)
  # Debian has them only as shared libraries. Nothing that needs them is linked: NeedsFullProgram in rescue/base/base.h.
  foreach(shared cryptsetup mount devmapper tss2)
    add_library(PkgConfig::${shared} INTERFACE IMPORTED)
  endforeach()
else()
  pkg_check_modules(cryptsetup REQUIRED IMPORTED_TARGET libcryptsetup)
  pkg_check_modules(mount REQUIRED IMPORTED_TARGET mount)
  pkg_check_modules(devmapper REQUIRED IMPORTED_TARGET devmapper)
  pkg_check_modules(tss2 REQUIRED IMPORTED_TARGET tss2-esys tss2-mu tss2-rc)
endif()

if(RESCUE_TESTS)
  enable_testing()
  find_package(Catch2 3 REQUIRED)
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
  share_headers(lib_${name} lib_base <rescue/base/json.h> <filesystem> <fstream> <mutex>)
  if(RESCUE_TESTS AND tests)
    add_executable(test_${name} ${tests} $<TARGET_OBJECTS:test_main>)
    target_link_libraries(test_${name} PRIVATE lib_${name} ${LIB_TEST_DEPENDS} test_support Catch2::Catch2)
    share_headers(test_${name} test_base <rescue/base/json.h> <filesystem> <fstream> <catch2/catch_all.hpp>)
    # Optimizing the tests themselves takes longer than it saves. The library comes first: of a template that both
    # use, the linker takes the first copy, and that should be the optimized one.
    target_compile_options(test_${name} PRIVATE -O0 -fno-sanitize=fuzzer-no-link)
    target_link_options(test_${name} PRIVATE
                        "LINKER:--whole-archive,$<TARGET_FILE:lib_${name}>,--no-whole-archive")
    # One process for each file: starting one under AddressSanitizer takes longer than most cases do.
    foreach(test IN LISTS tests)
      # Cases further in exist only with the larger fixtures; a file without any helps others.
      file(STRINGS ${test} cases REGEX "^(  REGISTER_|[A-Z_]*)TEST_CASE" LIMIT_COUNT 1)
      file(STRINGS ${test} larger REGEX "^    REGISTER_TEST_CASE" LIMIT_COUNT 1)
      if(cases OR (larger AND EXISTS ${PROJECT_SOURCE_DIR}/../shared/fixtures))
        get_filename_component(file ${test} NAME_WE)
        add_test(NAME ${name}/${file} COMMAND test_${name} --filenames-as-tags "[#${file}]")
        set_tests_properties(${name}/${file} PROPERTIES LABELS unit TIMEOUT 1500)
      endif()
    endforeach()
  endif()
endfunction()

add_subdirectory(rescue)
add_subdirectory(tui)
add_subdirectory(tests)
