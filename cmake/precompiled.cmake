# The headers of other projects that most files include, compiled once: two fifths of a clean build's time. Each file includes
# what it uses all the same; the fuzzers' build, with clang, does without this and would tell.
set(precompiled <absl/container/btree_map.h> <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h> <algorithm>
    <array> <atomic> <chrono> <deque> <expected> <fmt/format.h> <functional> <list> <map> <memory> <mutex> <optional> <ranges>
    <set> <span> <string> <string_view> <thread> <tuple> <utility> <variant> <vector>)

# Two, since programs and libraries are compiled with different flags.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/precompiled.cc CONTENT "int main() {}\n")
  add_library(moldau_precompiled STATIC EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/generated/precompiled.cc)
  target_precompile_headers(moldau_precompiled PRIVATE ${precompiled})
  add_executable(moldau_precompiled_gtest EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/generated/precompiled.cc)
  target_precompile_headers(moldau_precompiled_gtest PRIVATE ${precompiled} <gtest/gtest.h>)
  foreach(target moldau_precompiled moldau_precompiled_gtest)
    target_link_libraries(${target} PRIVATE absl::flat_hash_map fmt::fmt)
    target_compile_options(${target} PRIVATE -fpch-preprocess)  # ccache needs it
  endforeach()
  target_link_libraries(moldau_precompiled_gtest PRIVATE GTest::gtest)
  target_compile_options(moldau_precompiled_gtest PRIVATE ${TEST_OPTIONS})
endif()

function(moldau_precompiled target from)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_precompile_headers(${target} REUSE_FROM ${from})
    target_compile_options(${target} PRIVATE -fpch-preprocess)
  endif()
endfunction()
