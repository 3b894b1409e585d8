# moldau_portable: the objects of `moldau`, linked so that the program needs only glibc 2.34. `./dev package` ships it.
# A library that is added here needs its notice in tools/packager/notices.py.

# Debian has no static build of these three, so they are built from its source packages.
set(static_folder ${CMAKE_BINARY_DIR}/static)
set(built_from_source ${static_folder}/mimalloc.o ${static_folder}/libisal.a ${static_folder}/libfmt.a)
add_custom_command(OUTPUT ${built_from_source}
  COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tools/static_libraries.py ${CMAKE_SYSTEM_PROCESSOR} ${static_folder}
  DEPENDS ${CMAKE_SOURCE_DIR}/tools/static_libraries.py $<TARGET_FILE:mimalloc> $<TARGET_FILE:fmt::fmt>)

get_target_property(absl_location absl::hash LOCATION)
cmake_path(GET absl_location PARENT_PATH absl_folder)
file(GLOB absl_archives ${absl_folder}/libabsl_*.a)

# By file, not by target: the targets would bring their shared libraries. The hot libraries come first, as for `moldau`.
get_property(cold_libraries GLOBAL PROPERTY MOLDAU_COLD_LIBRARIES)
set(own_libraries ${hot_libraries} moldau_main ${cold_libraries})
list(TRANSFORM own_libraries REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE own_archives)

add_executable(moldau_portable EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/packaging/older_glibc.cc ${built_from_source})
add_dependencies(moldau_portable ${own_libraries})
target_link_libraries(moldau_portable PRIVATE -Wl,--start-group ${own_archives} ${static_folder}/libisal.a ${static_folder}/libfmt.a
                      ${absl_archives} -l:libboost_json.a -l:libboost_url.a -l:libz.a -l:libzstd.a -l:liblz4.a -l:libsnappy.a -l:libre2.a
                      -l:libcjose.a -l:libjansson.a -l:libpugixml.a -l:libyaml.a -l:libprotobuf.a -l:libssl.a -l:libcrypto.a -Wl,--end-group)
target_link_options(moldau_portable PRIVATE -static-libstdc++ -static-libgcc LINKER:--build-id,--gc-sections,-z,relro,-z,now,-z,noexecstack)
target_link_options(moldau_portable PRIVATE LINKER:--wrap=arc4random,--wrap=_dl_find_object)
