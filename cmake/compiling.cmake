# How a target is compiled: its flags, its precompiled header and its unity files. There are four kinds of code:
#   hot    the data path and the simulator: the preset's flags
#   warm   the rest of a running node: hot in the packaged program, and cold with MOLDAU_WARM_IS_COLD
#   cold   runs once, or waits for a broker: the preset's flags, then MOLDAU_COLD_FLAGS
#   test   the same flags as cold code, with GoogleTest in the precompiled header
set(MOLDAU_COLD_FLAGS "" CACHE STRING "a cheaper optimisation level for tests and cold code")
option(MOLDAU_WARM_IS_COLD "compile the controller, the coordinators and other code outside the data path as cold code" OFF)
set(MOLDAU_UNITY_SIZE 32 CACHE STRING "at most this many files of a library are compiled as one")
set(CMAKE_UNITY_BUILD OFF)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/empty.cc CONTENT "")

set(FLAGS_hot "")
set(FLAGS_cold ${MOLDAU_COLD_FLAGS})
set(FLAGS_test ${MOLDAU_COLD_FLAGS} $<$<CONFIG:Release>:-g0>)

# The headers of other projects that most files include: two fifths of a clean build's time with GCC. Clang gains nothing from
# them, so its builds also show whether each file includes what it uses.
set(PRECOMPILED <absl/container/btree_map.h> <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h> <algorithm>
    <array> <atomic> <chrono> <deque> <expected> <fmt/format.h> <functional> <list> <map> <memory> <mutex> <optional> <ranges>
    <set> <span> <string> <string_view> <thread> <tuple> <utility> <variant> <vector>)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  foreach(kind hot cold test)
    add_library(precompiled_${kind} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/generated/empty.cc)
    target_precompile_headers(precompiled_${kind} PRIVATE ${PRECOMPILED})
    target_link_libraries(precompiled_${kind} PRIVATE absl::flat_hash_map fmt::fmt)
    target_compile_options(precompiled_${kind} PRIVATE ${FLAGS_${kind}} -fpch-preprocess)  # ccache needs the latter
    # GCC writes other bytes each time that it precompiles a header. ccache hashes this file in their place, and so serves every checkout.
    set(header ${CMAKE_BINARY_DIR}/CMakeFiles/precompiled_${kind}.dir/cmake_pch.hxx)
    add_custom_command(OUTPUT ${header}.gch.sum DEPENDS precompiled_${kind} ${header}.gch VERBATIM
      COMMAND sh -c "\"$0\" -std=c++23 -w -E -P -dD -x c++ \"$1\" | sha256sum >\"$1.gch.sum\"" ${CMAKE_CXX_COMPILER} ${header})
    add_custom_target(precompiled_${kind}_sum DEPENDS ${header}.gch.sum)
  endforeach()
  target_precompile_headers(precompiled_test PRIVATE <gtest/gtest.h>)
  target_link_libraries(precompiled_test PRIVATE GTest::gtest)
endif()

# Most of a file's time goes into templates that its neighbours need, too. CMake's own unity files name their members by absolute
# paths, which end up in __FILE__: with them, the compiler cache would miss in every other checkout.
function(moldau_unity target kind)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.cc$")
  list(LENGTH sources count)
  if(MOLDAU_UNITY_SIZE LESS 2 OR count LESS 2)
    return()
  endif()
  set_source_files_properties(${sources} PROPERTIES HEADER_FILE_ONLY ON)
  string(REPLACE "${CMAKE_BINARY_DIR}/generated/" "" sources "${sources}")
  string(REPLACE "${CMAKE_SOURCE_DIR}/src/" "" sources "${sources}")
  if(kind STREQUAL test)  # a unit has the tests of several folders
    list(TRANSFORM sources REPLACE "(.+)/(.+)" "#undef MOLDAU_TESTDATA\n#define MOLDAU_TESTDATA \"src/\\1/testdata\"\n#include \"\\1/\\2\"\n")
  else()
    list(TRANSFORM sources REPLACE "(.+)" "#include \"\\1\"\n")
  endif()
  math(EXPR last "${count} - 1")
  math(EXPR size "${last} / (${last} / ${MOLDAU_UNITY_SIZE} + 1) + 1")  # units of equal size
  foreach(first RANGE 0 ${last} ${size})
    list(SUBLIST sources ${first} ${size} batch)
    list(JOIN batch "" text)
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/unity/${target}_${first}.cc CONTENT "${text}")
    target_sources(${target} PRIVATE ${CMAKE_BINARY_DIR}/unity/${target}_${first}.cc)
  endforeach()
endfunction()

function(moldau_compile target kind)
  moldau_unity(${target} ${kind})
  # GCC 12 warns about the unused half of a moved std::expected or absl::InlinedVector.
  if(target MATCHES "^moldau_(api|replication|share)_(hot|cold)$" AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_compile_options(${target} PRIVATE -Wno-maybe-uninitialized)
  endif()
  if(target IN_LIST PROFILED_LIBRARIES)
    target_compile_options(${target} PRIVATE ${PROFILE_FLAGS})  # the precompiled header is not valid with these
    set_property(TARGET ${target} PROPERTY CXX_COMPILER_LAUNCHER "")  # ccache changes paths, by which the profile names functions
    return()
  endif()
  target_compile_options(${target} PRIVATE ${FLAGS_${kind}})
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_precompile_headers(${target} REUSE_FROM precompiled_${kind})
    add_dependencies(${target} precompiled_${kind}_sum)
    target_compile_options(${target} PRIVATE -fpch-preprocess)
  endif()
endfunction()
