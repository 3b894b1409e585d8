# Profile-guided and link-time optimisation of the libraries that produce and fetch requests run through. `./dev package` builds with
# MOLDAU_PROFILE=generate, runs bench/train.py, and builds again with MOLDAU_PROFILE=use. The other libraries are compiled as in the
# release preset, so they come from the compiler cache.
set(MOLDAU_PROFILE "" CACHE STRING "generate, use, or empty")
if(MOLDAU_PROFILE STREQUAL "")
  return()
endif()

set(PROFILED_LIBRARIES base io protocol record log replication api net)
list(TRANSFORM PROFILED_LIBRARIES REPLACE "(.+)" "moldau_\\1_hot")
if(MOLDAU_PROFILE STREQUAL generate)
  set(PROFILE_FLAGS -fprofile-generate -g0)
  add_link_options(-fprofile-generate)
else()
  # Lanes update the counters without locks, hence the correction. Code that the training misses is still optimised for speed.
  set(PROFILE_FLAGS -fprofile-use -fprofile-correction -fprofile-partial-training -flto=auto)
  add_link_options(-flto=auto -Wno-stringop-overflow)
endif()
