cmake_minimum_required(VERSION 3.25)
file(STRINGS VERSION version)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS VERSION)
project(chasqui VERSION ${version} LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(chasqui)
include(build_version)

enable_testing()
if(CHASQUI_FUZZ)
  set(folders proto core fuzz)  # all that the fuzz targets need
else()
  # Ninja builds in this order. The runtime waits for web/app: later, that would leave cores idle at the end.
  set(folders proto web/app core storage net runtime cli sim fuzz bench tests web ci packaging)
endif()
foreach(folder ${folders})
  if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
chasqui_write_unity_files()
include(profile_guided)
include(precompiled_headers)
