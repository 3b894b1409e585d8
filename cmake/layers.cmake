# Makes the libraries and the test binary of each top-level folder of src/, and links them as layers.txt says.

# Static where the distribution has such a build.
foreach(name boost_json boost_url ssl crypto re2 cjose jansson pugixml protobuf yaml)
  find_library(STATIC_${name} NAMES lib${name}.a ${name} REQUIRED)
endforeach()

# What each folder links beside the other folders.
set(EXTERNAL_base isal absl::strings absl::hash absl::flat_hash_map absl::time fmt::fmt ${STATIC_boost_json})
set(EXTERNAL_io Threads::Threads Boost::headers)
set(EXTERNAL_record isal z zstd lz4 snappy)
set(EXTERNAL_formats ${STATIC_protobuf} ${STATIC_re2})
set(EXTERNAL_http ${STATIC_boost_url})
set(EXTERNAL_mirror ${STATIC_re2})
# Static: a node without TLS then touches few of their pages. MIT Kerberos is loaded when it is needed.
set(EXTERNAL_security ${STATIC_ssl} ${STATIC_cjose} ${STATIC_jansson} ${STATIC_crypto} ${STATIC_re2} ${CMAKE_DL_LIBS})
set(EXTERNAL_object_store ${STATIC_pugixml} ${STATIC_crypto})
set(EXTERNAL_telemetry ${STATIC_re2})  # protozero has only headers
set(EXTERNAL_coordinator ${STATIC_re2})  # xxHash is used as a header
set(EXTERNAL_registry ${STATIC_crypto})
set(EXTERNAL_client ${STATIC_re2})
set(EXTERNAL_cli ${STATIC_yaml})
set(EXTERNAL_sim_io ${STATIC_crypto})

# With their subfolders.
set(COLD_FOLDERS http telemetry security/sasl/mechanisms security/sasl/driver net/login admin/health mirror_driver server client formats registry operations cli console cmd)
set(WARM_FOLDERS admin backup config controller coordinator mirror object_store raft tiered share/letters security/audit security/sasl security/tls
    api/admin api/audit api/cluster api/groups api/security api/share_state api/transactions
    log/load log/manifest log/node_state log/removed log/repair log/retention log/tier
    metadata/backup metadata/conflicts metadata/lifecycle metadata/replay metadata/security
    replication/logs replication/metrics replication/repair replication/scrub replication/start replication/synced)
# Beginnings of paths, in folders that are otherwise hot. The requests of the data path have generated codecs of their own.
set(WARM_FILES protocol/tables_ protocol/error_responses protocol/direct_coordinator protocol/direct_metadata protocol/json
    replication/driver/assignment replication/driver/directory_reports replication/driver/log_ replication/driver/start_verdicts)
# Beginnings of paths, in folders that are otherwise cold. They run for each record that is validated, or that a command reads or writes.
set(HOT_FILES formats/avro/checker formats/protobuf/checker formats/json/validator formats/json/assertions formats/json/value_types
    formats/codec/traversal formats/serde/schema_name registry/validation/batch_check client/sender client/reader client/record_text
    client/partitioners client/json_input client/text_search)
list(JOIN HOT_FILES "|" hot_pattern)
list(TRANSFORM COLD_FOLDERS APPEND / OUTPUT_VARIABLE cold_paths)
if(MOLDAU_WARM_IS_COLD)
  list(TRANSFORM WARM_FOLDERS APPEND /)
  list(APPEND cold_paths ${WARM_FOLDERS} ${WARM_FILES})
endif()
list(JOIN cold_paths "|" cold_pattern)
# UBSan's checks of each pointer double the compile time. Only the folders that parse raw bytes keep them; elsewhere ASan finds
# most of the same errors.
set(PARSING_FOLDERS http telemetry security/sasl/mechanisms base base/json protocol record log/state log/cleaner mirror backup formats/avro)
set(FEWER_POINTER_CHECKS $<$<BOOL:${MOLDAU_FUZZ}>:-fno-sanitize=alignment,function,null,object-size,pointer-overflow,vptr>)
include(cmake/compiling.cmake)
include(GoogleTest)

# Defines moldau_NAME, which others link. It stands for one library of each kind of code, so that a kind shares its unity files.
function(moldau_library name sources uses)
  set(target moldau_${name})
  list(TRANSFORM uses PREPEND moldau_)
  add_library(${target} INTERFACE)
  target_link_libraries(${target} INTERFACE ${uses} ${EXTERNAL_${name}})
  foreach(source ${sources})
    string(REPLACE "${CMAKE_BINARY_DIR}/generated/" "" path ${source})
    string(REPLACE "${CMAKE_SOURCE_DIR}/src/" "" path ${path})
    cmake_path(GET path PARENT_PATH folder)
    set(kind hot)
    if(path MATCHES "^(${cold_pattern})" AND NOT path MATCHES "^(${hot_pattern})")
      set(kind cold)
    endif()
    set(library ${target}_${kind})
    set(options ${FEWER_POINTER_CHECKS})
    if(MOLDAU_FUZZ AND folder IN_LIST PARSING_FOLDERS)
      set(library ${target}_parsing_${kind})
      set(options "")
    endif()
    if(NOT TARGET ${library})
      add_library(${library} STATIC)
      string(TOUPPER ${kind} upper)
      set_property(GLOBAL APPEND PROPERTY MOLDAU_${upper}_LIBRARIES ${library})
      set_property(GLOBAL APPEND PROPERTY MOLDAU_LIBRARIES_OF_${name} ${library})
      target_link_libraries(${target} INTERFACE ${library})
      target_link_libraries(${library} PUBLIC ${target})  # a folder's libraries call each other
      target_compile_options(${library} PRIVATE ${options})
      if(TARGET generate_${name})
        add_dependencies(${library} generate_${name})
      endif()
    endif()
    target_sources(${library} PRIVATE ${source})
  endforeach()
endfunction()

# The path is relative to the project, where tests are started: what is compiled is the same in every checkout, and cached.
function(moldau_name_testdata source)
  cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE path)
  cmake_path(GET path PARENT_PATH folder)
  set_source_files_properties(${source} PROPERTIES COMPILE_DEFINITIONS MOLDAU_TESTDATA="${folder}/testdata")
endfunction()

function(moldau_tests name sources links)
  add_executable(${name}_test ${sources})
  set_property(GLOBAL APPEND PROPERTY MOLDAU_TEST_BINARIES ${name}_test)
  target_compile_options(${name}_test PRIVATE ${FEWER_POINTER_CHECKS})
  target_link_libraries(${name}_test PRIVATE ${links} GTest::gtest_main)
  foreach(source ${sources})
    moldau_name_testdata(${source})
  endforeach()
  gtest_discover_tests(${name}_test TEST_PREFIX ${name}_test/ WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} NO_PRETTY_VALUES
                       DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 300)
endfunction()

function(moldau_layer name sources uses)
  foreach(kind test fuzz bench)
    set(${kind}_sources ${sources})
    list(FILTER ${kind}_sources INCLUDE REGEX "_${kind}\\.cc$")
  endforeach()
  list(FILTER sources EXCLUDE REGEX "(_test|_fuzz|_bench|/main)\\.cc$")
  list(REMOVE_ITEM sources ${TEST_SOURCES_raft})
  list(REMOVE_ITEM test_sources ${TEST_SOURCES_sim})
  list(APPEND test_sources ${TEST_SOURCES_${name}})
  moldau_library(${name} "${sources}" "${uses}")

  set(test_links moldau_${name} moldau_sim_io ${TEST_USES_${name}})
  if(MOLDAU_TESTS AND test_sources)
    moldau_tests(${name} "${test_sources}" "${test_links}")
  endif()
  if(MOLDAU_TESTS)
    foreach(source ${bench_sources})  # built only when named: ninja batch_bench
      get_filename_component(stem ${source} NAME_WE)
      add_executable(${stem} EXCLUDE_FROM_ALL ${source})
      target_link_libraries(${stem} PRIVATE moldau_${name} benchmark)
    endforeach()
  endif()
  if(MOLDAU_FUZZ AND fuzz_sources)
    get_property(libraries GLOBAL PROPERTY MOLDAU_LIBRARIES_OF_${name})
    foreach(library ${libraries})  # only folders with a fuzzer pay for coverage counters
      target_compile_options(${library} PRIVATE -fsanitize=fuzzer-no-link)
    endforeach()
    foreach(source ${fuzz_sources})
      get_filename_component(stem ${source} NAME_WE)
      add_executable(${stem} ${source})
      moldau_name_testdata(${source})
      target_link_libraries(${stem} PRIVATE ${test_links})
      target_compile_options(${stem} PRIVATE -fsanitize=fuzzer)
      target_link_options(${stem} PRIVATE -fsanitize=fuzzer)
      set_property(GLOBAL APPEND PROPERTY MOLDAU_FUZZERS ${stem})
    endforeach()
  endif()
endfunction()

# Goes into its folder's test binary, not into its library.
set(TEST_SOURCES_raft ${CMAKE_SOURCE_DIR}/src/raft/quorum_world.cc)
# These start simulated nodes. Only sim_test links those, so the other tests build without them.
set(TEST_SOURCES_sim ${CMAKE_SOURCE_DIR}/src/admin/admin_port_test.cc ${CMAKE_SOURCE_DIR}/src/cli/command_test.cc)

# Tests and fuzzers may use the simulated disk and network, and these.
set(TEST_USES_protocol zstd)
set(TEST_USES_record crypto)
set(TEST_USES_sim moldau_cli)
set(TEST_USES_replication moldau_raft)
set(TEST_USES_controller moldau_api moldau_net)
set(TEST_USES_tiered moldau_object_store)
set(TEST_USES_admin moldau_controller moldau_coordinator)

file(GLOB config_schemas CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/schema/config/*.config
     ${CMAKE_SOURCE_DIR}/schema/config/*.effects ${CMAKE_SOURCE_DIR}/schema/config/*.descriptions)
set(GENERATED_config ${CMAKE_BINARY_DIR}/generated/config/key_tables.cc)
add_custom_command(OUTPUT ${GENERATED_config}
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tools/config_compiler.py ${CMAKE_SOURCE_DIR}/schema/config ${GENERATED_config}
  DEPENDS ${CMAKE_SOURCE_DIR}/tools/config_compiler.py ${config_schemas})

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/layers.txt)
file(STRINGS ${CMAKE_SOURCE_DIR}/layers.txt lines REGEX "^[a-z]")
foreach(line ${lines})
  string(REGEX REPLACE " *pure:.*| uses" "" line "${line}")
  separate_arguments(uses UNIX_COMMAND "${line}")
  list(POP_FRONT uses name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${name}/*.cc)
  list(APPEND sources ${GENERATED_${name}})
  if(name STREQUAL console)  # the assets change with every edit of a page
    moldau_layer(console_assets ${GENERATED_console_assets} base)
    list(APPEND uses console_assets)
  elseif(name STREQUAL sim)  # the disk, the network and the bucket need no node
    set(io_sources ${sources})
    list(FILTER io_sources INCLUDE REGEX "/src/sim/(s3/)?[^/]+$")
    list(REMOVE_ITEM sources ${io_sources})
    moldau_layer(sim_io "${io_sources}" "base;io;http")
    list(APPEND uses sim_io)
  endif()
  moldau_layer(${name} "${sources}" "${uses}")
endforeach()
foreach(kind hot cold)
  string(TOUPPER ${kind} upper)
  get_property(libraries GLOBAL PROPERTY MOLDAU_${upper}_LIBRARIES)
  foreach(library ${libraries})
    moldau_compile(${library} ${kind})
  endforeach()
endforeach()
get_property(test_binaries GLOBAL PROPERTY MOLDAU_TEST_BINARIES)
foreach(binary ${test_binaries})
  moldau_compile(${binary} test)
endforeach()
if(MOLDAU_TESTS)
  list(REMOVE_ITEM test_binaries sim_test)
  add_custom_target(quick_tests DEPENDS ${test_binaries})
  add_custom_target(format_tests DEPENDS base_test formats_test log_test metadata_test protocol_test record_test)  # for ARM64
endif()

if(MOLDAU_FUZZ)
  get_property(fuzzers GLOBAL PROPERTY MOLDAU_FUZZERS)
  add_custom_target(fuzzers DEPENDS ${fuzzers})
endif()
