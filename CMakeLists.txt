cmake_minimum_required(VERSION 3.25)
project(moldau VERSION 0.6.0 LANGUAGES CXX C)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
option(MOLDAU_TESTS "build unit tests and micro-benchmarks" ON)
option(MOLDAU_FUZZ "build the fuzzers (clang)" OFF)
option(MOLDAU_PLANTED_BUGS "plant the bugs of base/planted_bug.h, for the simulation to find; never in a product" OFF)

# GCC otherwise spends a tenth of its time on collecting its own garbage. The output is the same.
set(RARER_COLLECTIONS --param=ggc-min-heapsize=700000)

find_program(CCACHE ccache)
if(CCACHE)
  # With these settings, all checkouts share the cache's entries. The depend mode saves a run of the preprocessor for each miss.
  # With huge pages, the compiler's heap takes fewer page faults.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=pch_defines,time_macros
      CCACHE_PCH_EXTSUM=1 CCACHE_DEPEND=1 CCACHE_IGNOREOPTIONS=${RARER_COLLECTIONS} GLIBC_TUNABLES=glibc.malloc.hugetlb=1 ${CCACHE})
  add_compile_options(-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
endif()

find_program(MOLD mold)
if(MOLD)
  # As GNU ld does, keep startup code and unlikely code apart from the rest. An idle node then maps 0.5 MB less.
  add_link_options(-fuse-ld=mold LINKER:-z,keep-text-section-prefix)
endif()

find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(mimalloc REQUIRED)
find_package(GTest REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_compile_options(-Wall -Wextra -Wpedantic -Wno-missing-field-initializers -Wno-pedantic -fno-omit-frame-pointer)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_compile_options(-march=x86-64-v2)
else()
  # As on x86-64: char is signed, and a multiplication is rounded before an addition, as Java does.
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # libstdc++ 12 hides std::expected from clang 14, which lacks only the newest number of the concepts macro.
  add_compile_options(-D__cpp_concepts=202002L -Wno-builtin-macro-redefined -Wno-macro-redefined)
else()
  add_compile_options(-Werror=return-type -Wno-dangling-pointer -Wno-stringop-overflow -Wno-stringop-overread -Wno-array-bounds
                      -Wno-dangling-else ${RARER_COLLECTIONS})
endif()
if(MOLDAU_PLANTED_BUGS)
  add_compile_definitions(MOLDAU_PLANTED_BUGS)
endif()
include_directories(src ${CMAKE_BINARY_DIR}/generated)
enable_testing()
include(cmake/schema.cmake)
include(cmake/console.cmake)
include(cmake/profile.cmake)
include(cmake/layers.cmake)

# Of the copies of a template, the linker keeps the first. With the hot libraries first, the data path gets the optimised ones.
get_property(hot_libraries GLOBAL PROPERTY MOLDAU_HOT_LIBRARIES)
list(FILTER hot_libraries EXCLUDE REGEX "^moldau_sim")
list(PREPEND hot_libraries ${PROFILED_LIBRARIES})
list(REMOVE_DUPLICATES hot_libraries)

target_compile_definitions(moldau_cmd_cold PUBLIC MOLDAU_VERSION="${PROJECT_VERSION}")
add_library(moldau_main STATIC src/cmd/main.cc)  # a library, so that it can come after the hot ones
moldau_compile(moldau_main cold)
target_link_libraries(moldau_main PRIVATE moldau_cmd)
add_executable(moldau ${CMAKE_BINARY_DIR}/generated/empty.cc)
target_link_libraries(moldau PRIVATE ${hot_libraries} moldau_main)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_link_libraries(moldau PRIVATE mimalloc)  # in the place of the malloc of libc; sanitizers bring their own
endif()
set_target_properties(moldau PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${MOLDAU_BINARY_DIRECTORY})
include(cmake/version.cmake)
include(cmake/install.cmake)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  include(cmake/portable.cmake)
endif()

if(MOLDAU_TESTS)
  add_executable(moldau_sim_run src/sim/main/main.cc)
  target_link_libraries(moldau_sim_run PRIVATE moldau_sim)
  if(CMAKE_BUILD_TYPE STREQUAL "Release")
    target_link_libraries(moldau_sim_run PRIVATE mimalloc)
    target_link_libraries(sim_test PRIVATE mimalloc)
  endif()
endif()
add_subdirectory(bench)
