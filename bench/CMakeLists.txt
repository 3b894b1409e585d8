# The load generator, the floor server and the preloaded libraries of bench.py. They are built only when named.
add_library(moldau_bench STATIC EXCLUDE_FROM_ALL programs/batch.cc programs/latencies.cc programs/load_connection.cc
            programs/requests.cc programs/sockets.cc)
target_include_directories(moldau_bench PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(moldau_bench PUBLIC moldau_base ssl crypto)
foreach(program loadgen floor)
  add_executable(${program} EXCLUDE_FROM_ALL programs/${program}.cc)
  target_link_libraries(${program} PRIVATE moldau_bench)
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
endforeach()
target_sources(loadgen PRIVATE programs/tail.cc)
target_sources(floor PRIVATE programs/floor_file.cc)

add_library(call_counter MODULE EXCLUDE_FROM_ALL programs/call_counter.cc)
target_link_libraries(call_counter PRIVATE mimalloc)
add_library(slow_sync MODULE EXCLUDE_FROM_ALL programs/slow_sync.cc)
