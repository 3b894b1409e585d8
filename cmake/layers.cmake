# Makes one library a folder of src/ from layers.txt, and one test binary a library from its *_test.cc files.
# A folder that doesn't exist yet, or that has only headers, becomes an interface library.

# What each folder links beside the other folders.
set(EXTERNAL_base isal absl::hash absl::flat_hash_map fmt::fmt)
set(EXTERNAL_io_posix Threads::Threads Boost::headers spdlog::spdlog)
set(EXTERNAL_record isal z zstd lz4 snappy)

function(moldau_target_name folder out)
  string(REPLACE "/" "_" name ${folder})
  set(${out} ${name} PARENT_SCOPE)
endfunction()

# Most of a file's time goes into templates that its neighbours need, too: presets but `dev` compile so many as one.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 10)
set(TEST_OPTIONS $<$<CONFIG:Release>:-O1>)  # optimising a test further takes longer than running it
include(cmake/precompiled.cmake)

function(moldau_layer folder uses)
  moldau_target_name(${folder} name)
  set(target moldau_${name})
  if(folder STREQUAL "cmd")
    set(target moldau_cmd_layer)  # "moldau" is the program
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${folder}/*.cc)
  if(folder STREQUAL "api")  # the only folder with sub-folders: one per kind of request
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/api/*.cc ${CMAKE_SOURCE_DIR}/src/api/*/*.cc)
  endif()
  set(tests ${sources})
  set(fuzzers ${sources})
  set(benches ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  list(FILTER fuzzers INCLUDE REGEX "_fuzz\\.cc$")
  list(FILTER benches INCLUDE REGEX "_bench\\.cc$")
  list(FILTER sources EXCLUDE REGEX "(_test|_fuzz|_bench|/main)\\.cc$")
  if(DEFINED GENERATED_${name})
    list(APPEND sources ${GENERATED_${name}})
  endif()

  if(sources)
    add_library(${target} STATIC ${sources})
    set(scope PUBLIC)
  else()
    add_library(${target} INTERFACE)
    set(scope INTERFACE)
  endif()
  if(sources AND NOT folder MATCHES "^cli")  # -Os, see below, would need one of its own
    moldau_precompiled(${target} moldau_precompiled)
  endif()
  foreach(used ${uses})
    moldau_target_name(${used} used_name)
    target_link_libraries(${target} ${scope} moldau_${used_name})
  endforeach()
  target_link_libraries(${target} ${scope} ${EXTERNAL_${name}})

  if(MOLDAU_TESTS AND tests)
    add_executable(${name}_test ${tests})
    target_link_libraries(${name}_test PRIVATE ${target} ${TEST_USES_${name}} GTest::gtest_main)
    moldau_precompiled(${name}_test moldau_precompiled_gtest)
    target_compile_options(${name}_test PRIVATE ${TEST_OPTIONS})
    # Relative to the project, where tests are started: what is compiled is the same in every checkout, and cached.
    target_compile_definitions(${name}_test PRIVATE MOLDAU_TESTDATA="src/${folder}/testdata")
    add_test(NAME ${folder} COMMAND ${name}_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  endif()
  if(MOLDAU_TESTS)
    foreach(source ${benches})  # built only when named: ninja batch_bench
      get_filename_component(stem ${source} NAME_WE)
      add_executable(${stem} EXCLUDE_FROM_ALL ${source})
      target_link_libraries(${stem} PRIVATE ${target} benchmark)
    endforeach()
  endif()
  if(MOLDAU_FUZZ)
    foreach(source ${fuzzers})
      get_filename_component(stem ${source} NAME_WE)
      add_executable(${stem} ${source})
      target_link_libraries(${stem} PRIVATE ${target} ${TEST_USES_${name}})
      target_compile_definitions(${stem} PRIVATE MOLDAU_TESTDATA="${CMAKE_SOURCE_DIR}/src/${folder}/testdata")
      target_link_options(${stem} PRIVATE -fsanitize=fuzzer)
      set_property(GLOBAL APPEND PROPERTY MOLDAU_FUZZERS ${stem})
    endforeach()
  endif()
endfunction()

# Tests and fuzzers may use more than their folder may: the simulator's file system, for example.
set(TEST_USES_protocol zstd)
set(TEST_USES_record Boost::headers crypto)
set(TEST_USES_log moldau_sim)
set(TEST_USES_replication moldau_log_state)
set(TEST_USES_raft_driver moldau_sim)
set(TEST_USES_metadata_driver moldau_sim)
set(TEST_USES_controller_status moldau_controller)
set(TEST_USES_controller moldau_controller_admin)
set(TEST_USES_controller_driver moldau_sim)
set(TEST_USES_controller_client moldau_net_peers moldau_net moldau_sim)
set(TEST_USES_replication_driver moldau_sim)
set(TEST_USES_net moldau_sim)
set(TEST_USES_net_peers moldau_net moldau_sim moldau_io_posix)
set(TEST_USES_server moldau_sim)
set(TEST_USES_admin moldau_sim)
set(TEST_USES_cli moldau_sim_cluster)

file(GLOB config_schemas CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/schema/config/*.config
     ${CMAKE_SOURCE_DIR}/schema/config/*.effects)
set(GENERATED_config ${CMAKE_BINARY_DIR}/generated/config/key_tables.cc)
add_custom_command(OUTPUT ${GENERATED_config}
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tools/config_compiler.py ${CMAKE_SOURCE_DIR}/schema/config ${GENERATED_config}
  DEPENDS ${CMAKE_SOURCE_DIR}/tools/config_compiler.py ${config_schemas})

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/layers.txt)
file(STRINGS ${CMAKE_SOURCE_DIR}/layers.txt lines)
foreach(line ${lines})
  if(NOT line MATCHES "^#" AND line MATCHES "^([a-z/]+) +(pure|impure) +(.+)$")
    set(folder ${CMAKE_MATCH_1})
    string(REGEX REPLACE "[ -]+" ";" uses "${CMAKE_MATCH_3}")
    list(FILTER uses EXCLUDE REGEX "^$")
    moldau_layer(${folder} "${uses}")
  endif()
endforeach()

# Commands wait for brokers: small code serves them better than fast code.
target_compile_options(moldau_cli PRIVATE -Os)
target_compile_options(moldau_cli_client PRIVATE -Os)

if(MOLDAU_FUZZ)
  get_property(fuzzers GLOBAL PROPERTY MOLDAU_FUZZERS)
  add_custom_target(fuzzers DEPENDS ${fuzzers})
endif()
